import StateMachines

/// The members of a sorted set in the order of their scores and names, which are the keys of its rows.
///
/// A key has only the beginning of a long name. The members that share this and their score form a ``RowList`` of the
/// rests of their names, which is kept in order.
struct ScoreIndex {
    private static let nameBytes: Int = 256

    let section: Section

    /// Returns a number that sorts like a score.
    static func code(of score: Double) -> UInt64 {
        score < 0 ? ~score.bitPattern : score.bitPattern | 1 << 63
    }

    static func member(in row: Section.Row) throws -> Member {
        var key: ByteBuffer = row.key
        let code: UInt64 = try key.decodeInteger("score")
        return Member(
            name: key.first(nameBytes).followed(by: row.value),
            score: Double(bitPattern: code >= 1 << 63 ? code ^ 1 << 63 : ~code))
    }

    func insert(_ member: Member) throws {
        guard let (ties, position) = try ties(of: member) else { return try section.set(key(of: member)) }
        try ties.insert([member.name.dropping(Self.nameBytes)], at: position)
    }

    func remove(_ member: Member) throws {
        if let (ties, position) = try ties(of: member) {
            try ties.remove(position..<position + 1)
        } else {
            try section.remove(key(of: member))
        }
    }

    func rank(of member: Member) throws -> Int {
        try section.count(in: Section.everything.before(key(of: member))) + (ties(of: member)?.position ?? 0)
    }

    private func key(of member: Member) -> ByteBuffer {
        ByteBuffer(integer: Self.code(of: member.score)).followed(by: member.name.first(Self.nameBytes))
    }

    /// Returns the list for a member with a long name, and its position there.
    private func ties(of member: Member) throws -> (list: RowList, position: Int)? {
        guard member.name.readableBytes >= Self.nameBytes else { return nil }
        let (list, rest): (RowList, ByteBuffer) = (
            try RowList(finding: section[key(of: member)]), member.name.dropping(Self.nameBytes)
        )
        return (list, try (0..<list.count).bisect { try !list.elements($0..<$0 + 1)[0].precedes(rest) })
    }
}
