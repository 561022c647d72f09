import Causality
import NodeRequests
import Ring
import StateMachines

/// A node's membership, sent to a peer. The request and the reply have the same form, and both sides merge, so that
/// they converge.
///
/// It has ten bytes of configuration, the encoded membership, and the clocks and the generation as extension fields.
/// The configuration lets a node recognize a peer with another ring, or of another cluster with the same name, before
/// it merges anything.
package struct MembershipExchange: Hashable, Sendable {
    /// The configuration with which the sender's cluster was created.
    package var configuration: RingConfiguration
    /// The sender's wall clock when it replied, in milliseconds since 1970; 0 in a request.
    package var clock: UInt64
    /// The members' common time when the sender replied, in milliseconds since 1970; 0 if it has not found a majority
    /// of the clocks to agree.
    package var commonTime: UInt64
    /// The generation of the store of the node that replies; the first one in a request.
    package var generation: ReapGeneration
    /// Whether the node that replies does not vote in some of its partitions yet.
    package var isCatchingUp: Bool = false
    /// How the node that replies fares.
    package var vitals: Vitals?
    /// The `--evict-after` of the node that replies, in whole seconds; `nil` for never.
    package var evictionSeconds: UInt32?
    /// What the node that asks reports about its own sickness.
    package var sickNote: SickNote?
    /// All member records that the sender knows.
    package var membership: Membership

    /// Creates an exchange from its parts.
    package init(
        configuration: RingConfiguration, clock: UInt64 = 0, commonTime: UInt64 = 0,
        generation: ReapGeneration = .first, membership: Membership
    ) {
        self.configuration = configuration
        self.clock = clock
        self.commonTime = commonTime
        self.generation = generation
        self.membership = membership
    }

    /// Writes configuration, membership and extension fields.
    package func encode(into buffer: inout ByteBuffer) {
        configuration.encode(into: &buffer)
        membership.encode(into: &buffer)
        if clock != 0 || commonTime != 0 {
            buffer.writeExtension(.clocks) { $0.writeMultipleIntegers(clock, commonTime) }
        }
        buffer.writeFields(byteLimit: ReapGeneration.fieldByteLimit) { generation.encodeField(into: &$0) }
        if isCatchingUp { buffer.writeExtension(.catchingUp) { _ in } }
        if let vitals { buffer.writeExtension(.vitals) { vitals.encode(into: &$0) } }
        if let evictionSeconds { buffer.writeExtension(.evictAfter) { $0.writeInteger(evictionSeconds) } }
        if let sickNote { buffer.writeExtension(.sickNote) { sickNote.encode(into: &$0) } }
    }

    /// Decodes an exchange that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(decoding: &buffer, knowing: Membership())
    }

    /// Decodes an exchange that fills the buffer; records that are the same in `known` are taken from
    /// there, not decoded.
    package init(decoding buffer: inout ByteBuffer, knowing known: Membership) throws(DecodingFailure) {
        configuration = try RingConfiguration(decoding: &buffer)
        membership = try Membership(decoding: &buffer, knowing: known)
        (clock, commonTime, generation) = (0, 0, .first)
        try buffer.decodeExtensions("membership") { (tag, field) throws(DecodingFailure) in
            if tag == .generation { generation = try ReapGeneration(decoding: &field) }
            if tag == .catchingUp { isCatchingUp = true }
            if tag == .vitals { vitals = try Vitals(decoding: &field) }
            if tag == .evictAfter { evictionSeconds = try field.decodeInteger("time until an eviction") as UInt32 }
            if tag == .sickNote { sickNote = try SickNote(decoding: &field) }
            guard tag == .clocks else { return }
            clock = try field.decodeInteger("clock")
            commonTime = try field.decodeInteger("common time")
        }
    }
}
