import Coordinator
import NodeCore
import Ring
import StateMachines
import WireFormat

/// Packs the reads by hash of one batch into one frame, and likewise the answers "the same". Any other answer has its
/// own frame. A frame ends when the next read is for another node, which is rare among three (`ReadPartner`).
///
///     request   for each read: its ID 8 · length 2 · a PeerRequest
///     reply     for each read whose copy is the same: its ID 8
struct ReadBundles {
    /// The size from which a frame takes nothing further.
    private static let byteTarget: Int = 16 << 10

    /// Whether all members read such frames.
    var isUnderstood: Bool = false
    private var reads: (node: NodeID, bytes: ByteBuffer, calls: [CallID]) = (.zero, ByteBuffer(), [])
    private var answers: (connection: UInt32, bytes: ByteBuffer) = (0, ByteBuffer())

    var hasReads: Bool { !reads.calls.isEmpty }

    mutating func adopt(_ view: ClusterView) {
        isUnderstood = view.ring.members.allSatisfy { $0.supports(.readBundles) }
    }

    func hasRoom(forReadOf node: NodeID) -> Bool { reads.node == node && reads.bytes.readableBytes < Self.byteTarget }

    func hasRoom(forAnswerOver connection: UInt32) -> Bool {
        answers.connection == connection && answers.bytes.readableBytes < Self.byteTarget
    }

    /// Adds a read. If there is no room for it, the earlier ones have to be sent first.
    mutating func add(_ read: PeerRequest, to node: NodeID, call: CallID) {
        reads.node = node
        reads.calls.append(call)
        reads.bytes.writeMultipleIntegers(call.rawValue, UInt16(0))
        let start: Int = reads.bytes.writerIndex
        read.encode(into: &reads.bytes)
        reads.bytes.setInteger(UInt16(reads.bytes.writerIndex - start), at: start - 2)
    }

    /// Adds an answer, on the same condition.
    mutating func add(answerTo requestID: UInt64, over connection: UInt32) {
        if answers.bytes.readableBytes == 0 { answers.bytes.clear() }
        answers.connection = connection
        answers.bytes.writeInteger(requestID)
    }

    /// Passes the frame of the reads to `send`. If that returns false, each read gets its event.
    mutating func sendReads(reportingTo events: inout Effects<RequestEvent>, by send: (NodeID, ByteBuffer) -> Bool) {
        guard hasReads else { return }
        if !send(reads.node, reads.bytes) {
            for call in reads.calls { events.emit(.notSent(call)) }
        }
        reads.bytes.clear()
        reads.calls.removeAll(keepingCapacity: true)
    }

    mutating func takeAnswers() -> (connection: UInt32, bytes: ByteBuffer)? {
        guard answers.bytes.readableBytes > 0 else { return nil }
        defer { answers.bytes.moveReaderIndex(to: answers.bytes.writerIndex) }
        return answers
    }

    /// Returns the reads of a frame.
    static func unpack(reads payload: ByteBuffer) throws(DecodingFailure) -> [(id: UInt64, read: PeerRequest)] {
        var (rest, reads): (ByteBuffer, [(id: UInt64, read: PeerRequest)]) = (payload, [])
        reads.reserveCapacity(payload.readableBytes / 48 + 1)
        repeat {
            guard let id: UInt64 = rest.readInteger(), var read = rest.readLengthPrefixedSlice(as: UInt16.self) else {
                throw .truncated("bundle of reads")
            }
            reads.append((id, try PeerRequest(decoding: &read)))
        } while rest.readableBytes > 0
        return reads
    }
}
