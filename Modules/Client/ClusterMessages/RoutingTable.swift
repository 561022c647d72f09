import Hashing
import Ring
import StateMachines

/// What a client needs to send a request to a replica of its key: the members' addresses, and the replicas of each
/// partition.
///
/// A node computes the table, so a client does not depend on how a release places partitions. It is encoded as the
/// epoch, the ring's configuration, the number of members, each member's ID, host and port, and then for each partition
/// the number of its replicas and their indexes. Extension fields may follow. With 1,024 partitions it takes 4 KB.
package struct RoutingTable: Hashable, Sendable {
    /// A member, and the address that it advertises.
    package struct Node: Hashable, Sendable {
        /// The member's ID.
        package let id: NodeID
        /// The address for peers and clients.
        package let endpoint: Endpoint
    }

    /// The epoch of the membership from which the table was computed.
    package let epoch: RingEpoch
    /// The members that are in the ring.
    package let nodes: [Node]
    /// The zone of each of the ``nodes``. It is empty if none has a zone.
    package let zones: [String]
    private let configuration: RingConfiguration
    private let replicas: [[MemberIndex]]

    /// Creates the table of a ring.
    package init(_ ring: HashRing) {
        epoch = ring.epoch
        nodes = ring.members.map { Node(id: $0.id, endpoint: $0.endpoint) }
        zones = ring.members.allSatisfy(\.effectiveZone.isEmpty) ? [] : ring.members.map(\.effectiveZone)
        configuration = ring.configuration
        replicas = ring.partitions.map { partition in
            let replicas = ring.replicas(of: partition)
            return replicas.filter { replicas.isHolder($0) } + replicas.filter { !replicas.isHolder($0) }
        }
    }

    /// Returns the replicas of a key as indexes into ``nodes``, in the order in which nodes choose the coordinator of a
    /// write: the owners that hold the partition, other holders, and then the other owners.
    package func replicas(of key: ByteBuffer) -> [MemberIndex] {
        let space = configuration.tokenSpace
        return replicas[Int(space.partition(of: space.token(of: key).value).index)]
    }

    /// Writes the table.
    package func encode(into buffer: inout ByteBuffer) {
        epoch.encode(into: &buffer)
        configuration.encode(into: &buffer)
        buffer.writeVarint(UInt64(nodes.count))
        for node in nodes {
            buffer.writeNodeID(node.id)
            buffer.writePrefixed(node.endpoint.host)
            buffer.writeInteger(UInt16(clamping: node.endpoint.port))
        }
        for members in replicas {
            buffer.writeVarint(UInt64(members.count))
            for member in members { buffer.writeVarint(UInt64(member)) }
        }
        guard !zones.isEmpty else { return }
        buffer.writeExtension(.zones) { field in
            for zone in zones { field.writePrefixed(zone) }
        }
    }

    /// Decodes a table that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        epoch = try RingEpoch(decoding: &buffer)
        configuration = try RingConfiguration(decoding: &buffer)
        var nodes: [Node] = []
        for _ in 0..<(try buffer.decodeCount(limit: Int(MemberIndex.max), "members")) {
            let id = try buffer.decodeNodeID("member")
            let host = try buffer.decodePrefixedString(limit: Member.hostByteLimit, "host")
            let port = try buffer.decodeInteger(as: UInt16.self, "port")
            nodes.append(Node(id: id, endpoint: Endpoint(host: host, port: Int(port))))
        }
        var replicas: [[MemberIndex]] = []
        for _ in 0..<configuration.partitions {
            var members: [MemberIndex] = []
            for _ in 0..<(try buffer.decodeCount(limit: ReplicaSet.limit, "replicas")) {
                let index = try buffer.decodeVarint("replica")
                guard index < nodes.count else { throw .invalid("replica") }
                members.append(MemberIndex(index))
            }
            replicas.append(members)
        }
        var zones: [String] = []
        try buffer.decodeExtensions("routing table") { (tag, field) throws(DecodingFailure) in
            guard tag == .zones else { return }
            for _ in nodes { zones.append(try field.decodePrefixedString(limit: Member.nameByteLimit, "zone")) }
        }
        self.zones = zones
        self.nodes = nodes
        self.replicas = replicas
    }
}
