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

/// The members of a hash, a set or a sorted set, each with another name, by their ranks: a sorted set by score and
/// name, and the others in the order of their insertion.
///
/// A member is found by hashing, and its rank by bisection. A change moves 4 bytes for each member of a higher rank.
final class Members: DecodedCollection, MemberView, RandomAccessCollection {
    let kind: ValueKind
    var isChanged = false
    /// The members in the order of their insertion, including those that were removed.
    private var slots: [Member] = []
    private var slotsByName: [ByteBuffer: Int32]
    private var slotsByRank: [Int32] = []
    private var size: StoredSize

    /// Reads a stored collection. If a name is repeated, the last one counts, as in most parsers of JSON.
    init(_ reader: CollectionReader, byteLimit: Int) throws {
        kind = reader.kind
        size = StoredSize(of: kind, limit: byteLimit)
        let starts = stride(from: 0, to: reader.count, by: kind.isObject ? 2 : 1)
        slotsByName = Dictionary(minimumCapacity: starts.underestimatedCount + 1)
        slots.reserveCapacity(starts.underestimatedCount + 1)
        for index in starts {
            var member = Member(name: try reader.string(at: index))
            if kind == .hash { member.value = try reader.string(at: index + 1) }
            if kind == .sortedSet { member.score = try reader.score(at: index + 1) }
            if let slot = slotsByName.updateValue(Int32(slots.count), forKey: member.name) {
                slotsByName[member.name] = slot
                slots[Int(slot)] = member
            } else {
                slots.append(member)
            }
        }
        slotsByRank = Array(0..<Int32(slots.count))
        if kind == .sortedSet { slotsByRank = slotsByRank.sorted(by: precedes) }
    }

    var startIndex: Int { 0 }
    var endIndex: Int { slotsByRank.count }

    subscript(rank: Int) -> Member { slots[Int(slotsByRank[rank])] }

    func members(_ ranks: Range<Int>) -> [Member] { Array(self[ranks]) }

    func member(named name: ByteBuffer) -> Member? { slotsByName[name].map { slots[Int($0)] } }

    func rank(of name: ByteBuffer) -> Int? { slotsByName[name].map(rank(ofSlot:)) }

    func rank(ofScore score: Double, isAfter: Bool) -> Int {
        indices.bisect { isAfter ? self[$0].score > score : self[$0].score >= score }
    }

    func all() -> [Member] { Array(ordered) }

    /// All members are on one page.
    func page(from cursor: UInt64, count: Int) -> (members: [Member], next: UInt64) { (all(), 0) }

    /// The members in the order of replies and of the stored form, which is that of Redis for small collections: by
    /// rank, except for a set of integers, which is by value.
    private var ordered: some RandomAccessCollection<Member> {
        var order = slotsByRank
        if kind == .set, allSatisfy({ $0.name.decimal != nil }) {
            order.sort { slots[Int($0)].name.decimal ?? 0 < slots[Int($1)].name.decimal ?? 0 }
        }
        return order.lazy.map { self.slots[Int($0)] }
    }

    /// Adds members, or replaces those with their names. Of several with one name, the last one counts.
    func update(_ members: [Member]) throws {
        var (sizes, difference) = ([ByteBuffer: Int](), 0)
        for member in members {
            let new = byteCount(of: member)
            let old = sizes.updateValue(new, forKey: member.name) ?? self.member(named: member.name).map(byteCount)
            difference += new - (old ?? 0)
        }
        try size.add(difference) { reduce(0) { $0 + byteCount(of: $1) } }
        // The stored form has no negative zero, and later commands of a program must see what is stored.
        for member in members { put(member.score == 0 ? Member(name: member.name, value: member.value) : member) }
    }

    func remove(ranks: Range<Int>) {
        for rank in ranks {
            let member = self[rank]
            slotsByName[member.name] = nil
            size.subtract(byteCount(of: member))
            isChanged = true
        }
        slotsByRank.removeSubrange(ranks)
    }

    /// Removes a member, and returns whether it was there.
    @discardableResult
    func remove(_ name: ByteBuffer) -> Bool {
        guard let rank = rank(of: name) else { return false }
        remove(ranks: rank..<rank + 1)
        return true
    }

    func encoded() -> ByteBuffer {
        var writer = CollectionWriter(of: kind, capacity: size.byteCount ?? 0)
        for member in ordered { writer.write(member) }
        return writer.finish()
    }

    private func put(_ member: Member) {
        isChanged = true
        let slot: Int32
        if let known = slotsByName[member.name] {
            guard kind == .sortedSet else { return slots[Int(known)] = member }
            slotsByRank.remove(at: rank(ofSlot: known))
            (slot, slots[Int(known)]) = (known, member)
        } else {
            slot = Int32(slots.count)
            slots.append(member)
            slotsByName[member.name] = slot
        }
        slotsByRank.insert(slot, at: rank(ofSlot: slot))
    }

    private func rank(ofSlot slot: Int32) -> Int { indices.bisect { !precedes(slotsByRank[$0], slot) } }

    private func precedes(_ first: Int32, _ second: Int32) -> Bool {
        guard kind == .sortedSet else { return first < second }
        let (left, right) = (slots[Int(first)].score, slots[Int(second)].score)
        return left == right ? slots[Int(first)].name.precedes(slots[Int(second)].name) : left < right
    }

    private func byteCount(of member: Member) -> Int { CollectionWriter.byteCount(of: member, in: kind) }
}
