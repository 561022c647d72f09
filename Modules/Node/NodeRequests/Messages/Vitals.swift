import StateMachines

/// How a node fares, so that a member which suspects its own disk or network can compare itself.
package struct Vitals: Hashable, Sendable {
    /// How long its disk has taken at worst, in microseconds; `nil` if that has had no work lately.
    package let diskMicroseconds: UInt32?
    package let unreached: [NodeID]

    package init(diskMicroseconds: UInt32?, unreached: [NodeID]) {
        self.diskMicroseconds = diskMicroseconds
        self.unreached = unreached
    }

    package init(decoding field: inout ByteBuffer) throws(DecodingFailure) {
        diskMicroseconds = try field.decodeFlag("disk") ? field.decodeInteger(as: UInt32.self, "disk") : nil
        unreached = try field.decodeMembers()
    }

    package func encode(into field: inout ByteBuffer) {
        field.writeFlag(diskMicroseconds != nil)
        if let diskMicroseconds { field.writeInteger(diskMicroseconds) }
        for member in unreached { field.writeNodeID(member) }
    }
}

/// A member's request to be passed over.
package struct SickNote: Hashable, Sendable {
    package let member: NodeID
    package let isDiskSlow: Bool
    /// The members that it cannot reach, although others can.
    package let unreached: [NodeID]

    package init(of member: NodeID, isDiskSlow: Bool, unreached: [NodeID]) {
        self.member = member
        self.isDiskSlow = isDiskSlow
        self.unreached = unreached
    }

    package init(decoding field: inout ByteBuffer) throws(DecodingFailure) {
        member = try field.decodeNodeID("member")
        isDiskSlow = try field.decodeFlag("disk")
        unreached = try field.decodeMembers()
    }

    package func encode(into field: inout ByteBuffer) {
        field.writeNodeID(member)
        field.writeFlag(isDiskSlow)
        for member in unreached { field.writeNodeID(member) }
    }
}

extension ByteBuffer {
    /// Reads the rest of a field, whose size bounds their number.
    fileprivate mutating func decodeMembers() throws(DecodingFailure) -> [NodeID] {
        var members: [NodeID] = []
        while readableBytes > 0 { members.append(try decodeNodeID("member")) }
        return members
    }
}
