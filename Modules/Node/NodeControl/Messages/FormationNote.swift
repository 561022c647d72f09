import Ring
import StateMachines

/// A node that has not joined a cluster yet, as other nodes identify and reach it.
package struct NewNode: Hashable, Sendable {
    /// Its identity.
    package let id: NodeID
    /// Its name, for people.
    package let name: String
    /// The host at which others reach it.
    package let host: String
    /// The port for peers.
    package let port: UInt16

    /// Creates a node from its parts.
    package init(id: NodeID, name: String, host: String, port: UInt16) {
        self.id = id
        self.name = name
        self.host = host
        self.port = port
    }

    /// Creates the node that a member's record describes.
    package init(_ member: Member) {
        self.init(id: member.id, name: member.name, host: member.host, port: member.port)
    }

    /// The endpoint at which other nodes reach it.
    package var endpoint: Endpoint { Endpoint(host: host, port: Int(port)) }

    /// Writes id, name, host and port.
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeNodeID(id)
        buffer.writePrefixed(name)
        buffer.writePrefixed(host)
        buffer.writeInteger(port)
    }

    /// Decodes the fields that ``encode(into:)`` wrote.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        id = try buffer.decodeNodeID("a new node's id")
        name = try buffer.decodePrefixedString(limit: Member.nameByteLimit, "a new node's name")
        host = try buffer.decodePrefixedString(limit: Member.hostByteLimit, "a new node's host")
        port = try buffer.decodeInteger("a new node's port")
    }
}

extension NewNode: CustomStringConvertible {
    /// `n1 at 10.0.0.7:7400`.
    package var description: String { "\(name) at \(endpoint)" }
}

/// The message that new nodes exchange to form a cluster together; request and reply have the same form.
package struct FormationNote: Hashable, Sendable {
    /// The number of nodes that form the cluster, within ``nodeLimits``.
    package var expected: Int
    /// The configuration of the new cluster. Its `clusterID` is 0 until the sender has chosen one as the leader.
    package var configuration: RingConfiguration
    /// The sender's own record, as a founding member.
    package var member: Member
    /// The node that the sender has promised to follow as the leader; itself while it is a candidate.
    package var promise: NewNode?
    /// The cluster ID that the sender's leader has chosen, if the sender knows it; otherwise 0.
    package var followedClusterID: UInt64
    /// Other new nodes that the sender knows, at most ``contactLimit``.
    package var contacts: [NewNode]

    /// The valid numbers of nodes that form a cluster together.
    package static let nodeLimits = 2...64
    /// The maximum number of ``contacts``.
    package static let contactLimit = 64

    /// Creates a note from its parts.
    package init(
        expected: Int, configuration: RingConfiguration, member: Member, promise: NewNode? = nil,
        followedClusterID: UInt64 = 0, contacts: [NewNode] = []
    ) {
        self.expected = expected
        self.configuration = configuration
        self.member = member
        self.promise = promise
        self.followedClusterID = followedClusterID
        self.contacts = contacts
    }

    /// Writes the note, with at most ``contactLimit`` contacts.
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(UInt8(clamping: expected))
        configuration.encode(into: &buffer)
        member.encode(into: &buffer)
        buffer.writeInteger(UInt8(promise == nil ? 0 : 1))
        promise?.encode(into: &buffer)
        buffer.writeInteger(followedClusterID)
        buffer.writeVarint(UInt64(min(contacts.count, Self.contactLimit)))
        for contact in contacts.prefix(Self.contactLimit) {
            contact.encode(into: &buffer)
        }
    }

    /// Decodes a note that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        expected = Int(try buffer.decodeInteger(as: UInt8.self, "the number of expected nodes"))
        guard Self.nodeLimits.contains(expected) else { throw .invalid("the number of expected nodes") }
        configuration = try RingConfiguration(decoding: &buffer)
        member = try Member(decoding: &buffer)
        promise = try buffer.decodeFlag("a promise") ? try NewNode(decoding: &buffer) : nil
        followedClusterID = try buffer.decodeInteger("the leader's cluster ID")
        contacts = []
        for _ in 0..<(try buffer.decodeCount(limit: Self.contactLimit, "the number of contacts")) {
            contacts.append(try NewNode(decoding: &buffer))
        }
        try buffer.decodeExtensions("a new node's note")
    }
}
