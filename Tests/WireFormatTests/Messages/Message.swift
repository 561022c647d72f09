import Consensus
import Coordinator
import Gossip
import ReplicaHandoff
import Ring
import StateMachines
import Testing
import WireFormat

/// What all messages have in common, so that each test is written once for all of them.
protocol Message: Equatable, Sendable {
    func encode(into buffer: inout ByteBuffer)
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure)
    /// Whether equal messages have equal bytes; this is true of all but those with a compressed batch.
    var isCanonical: Bool { get }
    /// Writes the message without its extension fields, as releases before 0.2 do.
    func encodePlain(into buffer: inout ByteBuffer)
}

extension Message {
    var isCanonical: Bool { true }
    func encodePlain(into buffer: inout ByteBuffer) { encode(into: &buffer) }
}

// These have extension fields, which all tests write, except those for receivers that do not read them.
extension KeyResponse: Message {
    var isCanonical: Bool { if case .failed(let failure) = self { failure.isCanonical } else { true } }
    func encode(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: true) }
    func encodePlain(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: false) }
}
extension RequestFailure: Message {
    /// The text of these is made from their extension field, whatever text has come with it.
    var isCanonical: Bool {
        switch self {
        case .denied, .unsupported, .timeIsDisputed, .valueIsStructured: false
        default: true
        }
    }
    func encode(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: true) }
    func encodePlain(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: false) }
}
extension PeerResponse: Message {
    /// In the answer to a forwarded write, no tag has a second meaning.
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { try self.init(decoding: &buffer, to: .forward) }
    var isCanonical: Bool { if case .coordinated(let response, _) = self { response.isCanonical } else { true } }
    func encode(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: true) }
    func encodePlain(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: false) }
}
extension MembershipExchange: Message {
    func encode(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: true) }
    func encodePlain(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: false) }
}
extension NodeStatistics: Message {
    func encode(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: true) }
    func encodePlain(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: false) }
}
extension HandoffResponse: Message {
    func encode(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: true) }
    func encodePlain(into buffer: inout ByteBuffer) { encode(into: &buffer, isExtended: false) }

    var isCanonical: Bool {
        switch self {
        case .pulled, .bulk(.batch), .inspected(.loaded), .inspected(.described), .inspected(.keys): false
        default: true
        }
    }
}

extension KeyRequest: Message {}
extension Exchange: Message {
    func encodePlain(into buffer: inout ByteBuffer) {
        var plain = self
        plain.leavesReserve = false
        plain.encode(into: &buffer)
    }
}
extension ExchangeAnswer: Message {
    func encodePlain(into buffer: inout ByteBuffer) {
        (self == .lacksRoom || self == .lacksRecords ? .abstains : self).encode(into: &buffer)
    }
}
extension PeerRequest: Message {}
extension HandoffRequest: Message {
    func encodePlain(into buffer: inout ByteBuffer) {
        guard case .pull(var request) = self else { return encode(into: &buffer) }
        (request.known, request.placement) = (KnownEntries(), nil)
        HandoffRequest.pull(request).encode(into: &buffer)
    }

    var isCanonical: Bool {
        if case .deliver = self { false } else { true }
    }
}
extension PushPullReply: Message {}
extension ClusterRequest: Message {}
extension Result: Message where Success == KeyPage, Failure == RequestFailure {
    /// A failure is always written with its extension fields, and is also read without them.
    var isCanonical: Bool { (try? get()) != nil }
}
extension FormationNote: Message {}

extension Message {
    /// Decodes a message that fills `buffer`.
    static func decoded(_ buffer: ByteBuffer) throws(DecodingFailure) -> Self {
        var rest = buffer
        let message = try Self(decoding: &rest)
        try rest.decodeEnd("message")
        return message
    }

    /// Returns whether two encodings differ just in the flag of an atomic operation that only release 0.8 sets.
    func differsInIgnoredFlag(_ first: ByteBuffer, _ second: ByteBuffer) -> Bool {
        guard case .atomic? = self as? KeyRequest else { return false }
        return zip(first.readableBytesView, second.readableBytesView).map(^).filter { $0 != 0 } == [8]
    }

    /// Returns whether the bytes decode to this message.
    func isRead(from bytes: ByteBuffer) throws -> Bool { try Self.decoded(bytes) == self }

    /// Returns whether the message survives encoding and decoding, also from the middle of a buffer.
    func comesBack() throws -> Bool {
        var padded = ByteBuffer(string: "before")
        encode(into: &padded)
        padded.moveReaderIndex(forwardBy: 6)
        return try Self.decoded(padded) == self && padded == encoded(encode)
    }

    /// Returns whether every truncation of the message's bytes is rejected, and whether changed bytes are either
    /// rejected or the encoding of another message.
    func withstandsDamage(seed: UInt64, rounds: Int = 3000) -> Bool {
        let plain = encoded(encodePlain)
        let isCanonical = hammer(plain, seed: seed, rounds: rounds) {
            (buffer: inout ByteBuffer) throws(DecodingFailure) in
            let input = buffer
            let message = try Self(decoding: &buffer)
            let again = encoded(message.encodePlain)
            if message.differsInIgnoredFlag(input, again) { return nil }
            // With fewer bytes, the changed message has extension fields.
            return message.isCanonical && again.readableBytes >= input.readableBytes ? again : nil
        }
        let whole = encoded(encode)
        guard isCanonical, whole != plain else { return isCanonical }
        // Extension fields can repeat what the message already contains, so the encoding is not canonical.
        return hammer(whole, seed: seed, rounds: rounds, shortest: plain.readableBytes) {
            (buffer: inout ByteBuffer) throws(DecodingFailure) in
            _ = try Self(decoding: &buffer)
            return nil
        }
    }
}
