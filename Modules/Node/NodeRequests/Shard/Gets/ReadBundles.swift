import Coordinator
import Hashing
import Ring
import StateMachines
import Storage

/// Packs the reads by hash of one batch into one frame, and likewise the answers "the same". Any other answer has its
/// own frame. A frame ends when the next read is for another node, which is rare among three (`ReadPartner`).
///
///     request   for each read: its ID 8 · length 2 · a PeerRequest
///     reply     for each read whose copy is the same: its ID 8
package final class ReadBundles {
    /// The size from which a frame takes nothing further.
    private static let byteTarget: Int = 16 << 10

    private var reads: (node: NodeID, bytes: ByteBuffer, calls: [CallID]) = (.zero, ByteBuffer(), [])
    private var answers: (connection: UInt32, bytes: ByteBuffer) = (0, ByteBuffer())

    package init() {}

    package var hasReads: Bool { !reads.calls.isEmpty }

    /// Returns whether a request belongs in a frame.
    package func takes(_ request: PeerRequest) -> Bool {
        if case .read(_, _, _, _?) = request { true } else { false }
    }

    /// Returns whether an answer belongs in a frame.
    package func takes(_ response: PeerResponse) -> Bool {
        if case .same = response { true } else { false }
    }

    package func hasRoom(forReadOf node: NodeID) -> Bool {
        reads.node == node && reads.bytes.readableBytes < Self.byteTarget
    }

    package func hasRoom(forAnswerOver connection: UInt32) -> Bool {
        answers.connection == connection && answers.bytes.readableBytes < Self.byteTarget
    }

    /// Adds a read. If there is no room for it, the earlier ones have to be sent first.
    package func add(_ read: PeerRequest, to node: NodeID, call: CallID) {
        reads.node = node
        reads.calls.append(call)
        reads.bytes.writeFields(byteLimit: 10 + read.encodedByteLimit) { writer in
            writer.writeInteger(call.rawValue)
            writer.writeWithLength { read.encode(into: &$0, trace: nil) }
        }
    }

    /// Adds an answer, on the same condition.
    package func add(answerTo requestID: UInt64, over connection: UInt32) {
        if answers.bytes.readableBytes == 0 { answers.bytes.clear() }
        answers.connection = connection
        answers.bytes.writeInteger(requestID)
    }

    /// Passes the frame of the reads to `send`. If that returns false, returns their calls, which were not sent.
    package func sendReads(by send: (NodeID, ByteBuffer) -> Bool) -> [CallID] {
        guard hasReads else { return [] }
        let unsent: [CallID] = send(reads.node, reads.bytes) ? [] : reads.calls
        reads.bytes.clear()
        reads.calls.removeAll(keepingCapacity: true)
        return unsent
    }

    package func takeAnswers() -> (connection: UInt32, bytes: ByteBuffer)? {
        guard answers.bytes.readableBytes > 0 else { return nil }
        defer { answers.bytes.moveReaderIndex(to: answers.bytes.writerIndex) }
        return answers
    }

    /// Returns the reads of a frame.
    package static func unpack(reads payload: ByteBuffer) throws(DecodingFailure) -> [(id: UInt64, read: PeerRequest)] {
        var (rest, reads): (ByteBuffer, [(id: UInt64, read: PeerRequest)]) = (payload, [])
        reads.reserveCapacity(payload.readableBytes / 48 + 1)
        try rest.decodeFields { (reader) throws(DecodingFailure) in
            var trace: TraceCarrier?
            repeat {
                let id: UInt64 = try reader.decodeInteger("bundle of reads")
                let byteCount: Int = Int(try reader.decodeInteger(as: UInt16.self, "bundle of reads"))
                try reader.decodePart(of: byteCount, "bundle of reads") { (part) throws(DecodingFailure) in
                    reads.append((id, try PeerRequest(decoding: &part, trace: &trace)))
                }
            } while reader.readableBytes > 0
        }
        return reads
    }

    /// Passes on the calls that a frame answers with "the same".
    package static func unpack(answers payload: ByteBuffer, into receive: (CallID) -> Void) {
        var rest: ByteBuffer = payload
        while let id: UInt64 = rest.readInteger() { receive(CallID(rawValue: id)) }
    }

    /// Passes the IDs of a frame's reads to `same` if the index alone shows that the copy is the reader's. The `others`
    /// are for the shard.
    package static func compare(
        reads payload: ByteBuffer, with reader: ObjectReader, under view: ClusterView, same: (UInt64) -> Void,
        others: (UInt64, PeerRequest) -> Void
    ) throws(DecodingFailure) {
        let reads: [(id: UInt64, read: PeerRequest)] = try unpack(reads: payload)
        let copies: [(token: UInt64, known: KnownCopy)?] = reads.indices.map { index in
            guard case .read(let key, let placement, let generation, let hash?) = reads[index].read else { return nil }
            let token: Token = view.ring.tokenSpace.token(of: key)
            return view.knownCopy(withHash: hash, at: token, under: placement, generation).map { (token.value, $0) }
        }
        for index in reads.indices {
            if let tokens = (index..<reads.count).prefetchGroup({ copies[$0]?.token }) { reader.prefetch(tokens) }
            if let copy = copies[index], reader.has(copy.known, at: copy.token) {
                same(reads[index].id)
            } else {
                others(reads[index].id, reads[index].read)
            }
        }
    }
}
