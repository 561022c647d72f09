import ClusterMessages
import Consensus
import Coordinator
import Gossip
import NodeControl
import ReplicaSync
import Ring
import StateMachines
import Testing

/// What all messages have in common, so that each test is written once for all of them.
protocol Message: Equatable, Sendable {
    func encode(into buffer: inout ByteBuffer)
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure)
    /// Whether equal messages have equal bytes; this is true of all but those with a compressed batch.
    var isCanonical: Bool { get }
    /// Writes the message without its extension fields.
    func encodePlain(into buffer: inout ByteBuffer)
}

extension Message {
    var isCanonical: Bool { true }
    func encodePlain(into buffer: inout ByteBuffer) { encode(into: &buffer) }
}

extension KeyResponse: Message {
    var isCanonical: Bool { if case .failed(let failure) = self { failure.isCanonical } else { true } }

    func encodePlain(into buffer: inout ByteBuffer) {
        guard case .failed(let failure) = self else { return encode(into: &buffer) }
        buffer.writeInteger(UInt8(5))
        failure.encodePlain(into: &buffer)
    }
}
extension RequestFailure: Message {
    /// The text of these is made from their extension field, whatever text has come with it.
    var isCanonical: Bool {
        switch self {
        case .denied, .timeIsDisputed, .valueIsStructured: false
        default: true
        }
    }

    func encodePlain(into buffer: inout ByteBuffer) {
        switch self {
        case .unavailable(let required, let available, let missing, let outcome) where !missing.isEmpty:
            let nameless = missing.prefix(64).map { MissingMember(id: $0.id, name: "") }
            Self.unavailable(required: required, available: available, missing: nameless, outcome: outcome)
                .encode(into: &buffer)
            // The field has a tag, a length and a count, and then each ID with an empty name.
            buffer.moveWriterIndex(to: buffer.writerIndex - 4 - 17 * nameless.count)
        case .timeout(let required, let available, _, let outcome):
            Self.timeout(required: required, available: available, outcome: outcome).encode(into: &buffer)
        case .unattainable: Self.invalid(description).encodeWithoutCode(into: &buffer)
        default: encodeWithoutCode(into: &buffer)
        }
    }
}
extension PeerResponse: Message {
    /// In the answer to a forwarded write, no tag has a second meaning.
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { try self.init(decoding: &buffer, to: .forward) }
    var isCanonical: Bool { if case .coordinated(let response, _) = self { response.isCanonical } else { true } }

    func encodePlain(into buffer: inout ByteBuffer) {
        switch self {
        case .coordinated(let response, _):
            buffer.writeInteger(UInt8(5))
            response.encodePlain(into: &buffer)
        case .storedButUnseen: Self.busy.encode(into: &buffer)
        case .damaged, .lacksRoom: Self.failed.encode(into: &buffer)
        default: encode(into: &buffer)
        }
    }
}
extension MembershipExchange: Message {
    func encodePlain(into buffer: inout ByteBuffer) {
        Self(configuration: configuration, membership: membership).encode(into: &buffer)
    }
}
extension NodeStatistics: Message {
    func encodePlain(into buffer: inout ByteBuffer) {
        Self(keys: keys, bytes: bytes, hintsPending: hintsPending, transfers: transfers).encode(into: &buffer)
    }
}
extension HandoffResponse: Message {
    func encodePlain(into buffer: inout ByteBuffer) {
        switch self {
        case .pulled(let batch):
            let plain = PulledBatch(
                entries: batch.entries, next: batch.next, refused: batch.refused, bytesLeft: batch.bytesLeft)
            Self.pulled(plain).encode(into: &buffer)
        case .inspected(.surveyed(var survey)):
            survey.adoptedEpoch = nil
            Self.inspected(.surveyed(survey)).encode(into: &buffer)
        default: encode(into: &buffer)
        }
    }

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
