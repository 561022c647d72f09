import Causality
public import Coordinator
import Ring
public import StateMachines

// A tag of one byte, then its fields.
//
//     1   a copy               the object
//     2   no copy
//     3   stored, on disk
//     4   stored, in memory
//     5   coordinated          Response+Encoding
//     6   wrong epoch          16 bytes: measure, digest
//     7   busy
//     8   failed
//     9   coordinated          the node's boot ID and time, 8 bytes each; Response+Encoding
//    10   too late             the node's boot ID and time
//    11   time                 the node's boot ID and time
//    12   the same copy        only to a read with a hash (KeyResponse+Encoding)
//
// Releases before 0.2 do not read 9 to 11.
//
// Extension fields: with 8, that the copy is damaged or that there is no room; with 5 and 9, those of the response.

extension ReplicaResponse {
    private enum Tag: UInt8 {
        case copy = 1
        case noCopy, storedDurably, stored, coordinated, differentView, busy, failed, coordinatedAt, tooLate, time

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

    /// Writes the response, without allocations other than the buffer's. Extension fields are only written if the
    /// receiver reads them.
    public func encode(into buffer: inout ByteBuffer, isExtended: Bool) {
        switch self {
        case .copy(let object?):
            buffer.writeFields(byteLimit: 1 + object.encodedByteLimit) { writer in
                writer.writeInteger(Tag.copy.rawValue)
                object.encode(into: &writer)
            }
        case .copy(nil):
            Tag.noCopy.encode(into: &buffer)
        case .stored(let durable):
            (durable ? Tag.storedDurably : Tag.stored).encode(into: &buffer)
        case .coordinated(let response, let time?) where isExtended:
            Tag.coordinatedAt.encode(time, into: &buffer)
            response.encode(into: &buffer, isExtended: true)
        case .coordinated(let response, _):
            Tag.coordinated.encode(into: &buffer)
            response.encode(into: &buffer, isExtended: isExtended)
        case .tooLate(let time):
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
            if isExtended { buffer.writeExtension(.damagedCopy) { _ in } }
        }
    }

    /// Decodes a response that fills the buffer. Values are slices of it, so copy what you keep.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        var (code, isUnseen): (KeyFailure.Code?, Bool) = (nil, false)
        try self.init(decoding: &buffer, code: &code, isUnseen: &isUnseen)
    }

    init(decoding buffer: inout ByteBuffer, code: inout KeyFailure.Code?, isUnseen: inout Bool)
        throws(DecodingFailure)
    {
        guard let tag = Tag(rawValue: try buffer.decodeInteger("replica response")) else {
            throw .invalid("replica response")
        }
        switch tag {
        case .copy: self = .copy(try Object(decoding: &buffer))
        case .noCopy: self = .copy(nil)
        case .storedDurably: self = .stored(durable: true)
        case .stored: self = .stored(durable: false)
        case .coordinated: self = .coordinated(try Response(decoding: &buffer, code: &code), at: nil)
        case .coordinatedAt:
            let time = try Self.time(decoding: &buffer)
            self = .coordinated(try Response(decoding: &buffer, code: &code), at: time)
        case .tooLate: self = .tooLate(try Self.time(decoding: &buffer))
        case .time: self = .time(try Self.time(decoding: &buffer))
        case .differentView: self = .differentView(try RingEpoch(decoding: &buffer))
        case .busy: self = .busy
        case .failed: self = .failed
        }
        guard buffer.readableBytes > 0 else { return }
        try buffer.decodeExtensions("replica response") { (tag, _) throws(DecodingFailure) in
            if tag == .damagedCopy, self == .failed { self = .damaged }
            if tag == .lacksRoom, self == .failed { code = .full }
            if tag == .unseen, self == .busy { isUnseen = true }
        }
    }

    private static func time(decoding buffer: inout ByteBuffer) throws(DecodingFailure) -> NodeTime {
        try buffer.decodeFields { (reader) throws(DecodingFailure) in try NodeTime(decoding: &reader) }
    }
}
