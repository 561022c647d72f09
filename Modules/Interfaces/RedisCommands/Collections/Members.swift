import StateMachines

/// An element of a hash, a set or a sorted set.
struct Member {
    let name: ByteBuffer
    /// The value of a hash's field; `nil` in other collections.
    var value: ByteBuffer?
    /// The score in a sorted set; 0 in other collections.
    var score = 0.0

    /// The value, or else the score.
    var valueOrScore: Reply { value.map(Reply.bulk) ?? .double(score) }
}

/// The members of a hash, a set or a sorted set, each with another name.
///
/// They have an index, because a command may name tens of thousands of them.
struct Members {
    private let kind: ValueKind
    private var all: [Member] = []
    private var positions: [ByteBuffer: Int]

    /// Reads a stored collection. If a name is repeated, the last one counts, as in most parsers of JSON.
    init(_ reader: CollectionReader) throws {
        kind = reader.kind
        let starts = stride(from: 0, to: reader.count, by: kind.isObject ? 2 : 1)
        positions = Dictionary(minimumCapacity: starts.underestimatedCount + 1)
        all.reserveCapacity(starts.underestimatedCount + 1)
        for index in starts {
            var member = Member(name: try reader.string(at: index))
            if kind == .hash { member.value = try reader.string(at: index + 1) }
            if kind == .sortedSet { member.score = try reader.score(at: index + 1) }
            update(member)
        }
    }

    var count: Int { all.count }

    /// The members in the order of replies and of the stored form, which is that of Redis for small collections: a
    /// sorted set by score and name, a set of integers by value, and the others in the order of their insertion.
    var ordered: [Member] {
        if kind == .sortedSet {
            return all.sorted { $0.score == $1.score ? $0.name.precedes($1.name) : $0.score < $1.score }
        }
        guard kind == .set, all.allSatisfy({ $0.name.decimal != nil }) else { return all }
        return all.sorted { $0.name.decimal ?? 0 < $1.name.decimal ?? 0 }
    }

    subscript(name: ByteBuffer) -> Member? { positions[name].map { all[$0] } }

    /// Adds a member, or replaces the one with its name.
    mutating func update(_ member: Member) {
        if let position = positions.updateValue(all.count, forKey: member.name) {
            positions[member.name] = position
            all[position] = member
        } else {
            all.append(member)
        }
    }
}
