import Causality
import Ring
import StateMachines

/// A cluster as one of its members sees it at one time.
package struct ClusterDescription: Equatable, Sendable {
    /// The cluster's name.
    package var name: String
    /// The numbers of partitions and replicas, the hash function, and the cluster's ID.
    package var configuration: RingConfiguration
    /// The members, with their addresses and the partitions that they hold.
    package var membership: Membership
    /// The member that has described the cluster.
    package var reporter: NodeID
    /// The cluster's reap generation.
    package var generation: ReapGeneration
    /// The cluster's time, in milliseconds since 1970.
    package var time: UInt64

    /// Creates a description from its parts.
    package init(
        name: String, configuration: RingConfiguration, membership: Membership, reporter: NodeID,
        generation: ReapGeneration, time: UInt64
    ) {
        self.name = name
        self.configuration = configuration
        self.membership = membership
        self.reporter = reporter
        self.generation = generation
        self.time = time
    }

    /// Returns the owners and holders of each partition. O(members × partitions).
    package func makeRing() -> HashRing { HashRing(membership, configuration: configuration) }

    /// Returns the name of a member, or its ID if the membership does not have it.
    package func name(of member: NodeID) -> String { membership[member]?.name ?? member.description }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(name)
        configuration.encode(into: &buffer)
        membership.encode(into: &buffer)
        buffer.writeNodeID(reporter)
        buffer.writeVarint(generation.number)
        buffer.writeVarint(time)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        name = try buffer.decodePrefixedString(limit: 64, "cluster name")
        configuration = try RingConfiguration(decoding: &buffer)
        membership = try Membership(decoding: &buffer)
        reporter = try buffer.decodeNodeID("reporter")
        generation = try buffer.decodeGeneration()
        time = try buffer.decodeVarint("time")
    }
}
