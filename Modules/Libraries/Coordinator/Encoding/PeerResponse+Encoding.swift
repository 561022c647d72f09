import Causality
import Ring
import StateMachines

// A tag of one byte, then its fields.
//
//     1   a copy               the object
//     2   no copy
//     3   stored, on disk
//     4   stored, in memory
//     5   coordinated          KeyResponse+Encoding
//     6   wrong epoch          16 bytes: measure, digest
//     7   busy
//     8   failed
//     9   coordinated          the node's boot ID and time, 8 bytes each; KeyResponse+Encoding
//    10   too late             the node's boot ID and time
//    11   time                 the node's boot ID and time
//    12   the same copy        only to a read with a hash
//
// Three tags have a second meaning, which the question tells: 5 to a read is a copy that does not vote, 10 without a
// question is a farewell, and 1 to a write is how release 0.8 says that the write has not seen all of the copy.
//
// Extension fields: with 7, that the write is stored but has not seen all of the copy; with 8, that the copy is damaged
// or that there is no room; with 5 and 9, those of the response.

extension PeerResponse {
    /// What a response answers.
    package enum Question: Sendable {
        /// A read, or the write-back of its result.
        case read
        case write
        case forward
        /// None: the response is the last one of a node that stops.
        case none
    }

    private enum Tag: UInt8 {
        case copy = 1
        case noCopy, storedDurably, stored, coordinated, differentView, busy, failed, coordinatedAt, tooLate, time
        case same

        func encode(into buffer: inout ByteBuffer) {
            buffer.writeFields(byteLimit: 1) { $0.writeInteger(rawValue) }
        }

        func encode(_ time: NodeTime, into buffer: inout ByteBuffer) {
            buffer.writeFields(byteLimit: 1 + NodeTime.byteCount) { writer in
                writer.writeInteger(rawValue)
                time.encode(into: &writer)
            }
        }
    }

    /// Writes the response, without allocations other than the buffer's.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .copy(let object?):
            buffer.writeFields(byteLimit: 1 + object.encodedByteLimit) { writer in
                writer.writeInteger(Tag.copy.rawValue)
                object.encode(into: &writer)
            }
        case .copy(nil):
            Tag.noCopy.encode(into: &buffer)
        case .nonVotingCopy(let object):
            Tag.coordinated.encode(into: &buffer)
            (object.map(KeyResponse.found) ?? .absent).encode(into: &buffer)
        case .same:
            Tag.same.encode(into: &buffer)
        case .storedButUnseen:
            Tag.busy.encode(into: &buffer)
            buffer.writeExtension(.unseen) { _ in }
        case .stored(let durable):
            (durable ? Tag.storedDurably : Tag.stored).encode(into: &buffer)
        case .coordinated(let response, let time?):
            Tag.coordinatedAt.encode(time, into: &buffer)
            response.encode(into: &buffer)
        case .coordinated(let response, _):
            Tag.coordinated.encode(into: &buffer)
            response.encode(into: &buffer)
        case .tooLate(let time), .farewell(let time):
            Tag.tooLate.encode(time, into: &buffer)
        case .time(let time):
            Tag.time.encode(time, into: &buffer)
        case .differentView(let epoch):
            Tag.differentView.encode(into: &buffer)
            epoch.encode(into: &buffer)
        case .busy:
            Tag.busy.encode(into: &buffer)
        case .failed:
            Tag.failed.encode(into: &buffer)
        case .damaged:
            Tag.failed.encode(into: &buffer)
            buffer.writeExtension(.damagedCopy) { _ in }
        case .lacksRoom:
            Tag.failed.encode(into: &buffer)
            buffer.writeExtension(.lacksRoom) { _ in }
        }
    }

    /// Decodes a response that fills the buffer. Values are slices of it, so copy what you keep.
    package init(decoding buffer: inout ByteBuffer, to question: Question) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try buffer.decodeInteger("replica response")) else {
            throw .invalid("replica response")
        }
        switch tag {
        case .copy:
            let object: Object = try Object(decoding: &buffer)
            self = question == .write ? .storedButUnseen : .copy(object)
        case .noCopy: self = .copy(nil)
        case .storedDurably: self = .stored(durable: true)
        case .stored: self = .stored(durable: false)
        case .same: self = .same
        case .coordinated, .coordinatedAt:
            let time: NodeTime? = tag == .coordinatedAt ? try Self.time(decoding: &buffer) : nil
            switch try KeyResponse(decoding: &buffer) {
            case .found(let object) where question == .read: self = .nonVotingCopy(object)
            case .absent where question == .read: self = .nonVotingCopy(nil)
            case let response: self = .coordinated(response, at: time)
            }
        case .tooLate:
            let time: NodeTime = try Self.time(decoding: &buffer)
            self = question == .none ? .farewell(time) : .tooLate(time)
        case .time: self = .time(try Self.time(decoding: &buffer))
        case .differentView: self = .differentView(try RingEpoch(decoding: &buffer))
        case .busy: self = .busy
        case .failed: self = .failed
        }
        guard buffer.readableBytes > 0 else { return }
        try buffer.decodeExtensions("replica response") { (tag, _) throws(DecodingFailure) in
            if tag == .damagedCopy, self == .failed { self = .damaged }
            if tag == .lacksRoom, self == .failed { self = .lacksRoom }
            if tag == .unseen, self == .busy { self = .storedButUnseen }
        }
    }

    private static func time(decoding buffer: inout ByteBuffer) throws(DecodingFailure) -> NodeTime {
        try buffer.decodeFields { (reader) throws(DecodingFailure) in try NodeTime(decoding: &reader) }
    }
}
