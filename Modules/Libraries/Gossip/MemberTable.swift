import StateMachines

/// The other known members, at indices by which timers refer to them.
struct MemberTable {
    struct Entry {
        var member: GossipMember
        /// When the status last changed.
        var since: Instant
        /// The running suspicion, if the member is suspect.
        var suspicion: Suspicion?
        /// The member that found it suspect or unreachable.
        var accuser: NodeID?
        /// The number of recent probes that only a call answered, and whether the member was reported as blocked.
        var unansweredProbes = 0
        var isBlocked = false

        var update: GossipUpdate { GossipUpdate(member, accuser: accuser) }
    }

    /// The part of a record that decides whether it is newer than another.
    struct Standing {
        let incarnation: UInt64
        let status: GossipMember.Status

        init(_ member: GossipMember) {
            incarnation = member.incarnation
            status = member.status
        }
    }

    let capacity: Int
    private(set) var entries: [Entry?] = []
    /// The standing of each entry, so that an outdated update is recognized without reading the entry. A free index
    /// keeps its last value.
    private(set) var standings: [Standing] = []
    private var free: [Int] = []
    private var indices = NodeIndex()

    init(capacity: Int) {
        self.capacity = capacity
    }

    var count: Int { indices.count }
    var isFull: Bool { count >= capacity }

    func index(of id: NodeID) -> Int? { indices[id] }

    subscript(id: NodeID) -> Entry? { indices[id].flatMap { entries[$0] } }

    /// Returns the status of a member, if it is known. O(1), without copying the record.
    func status(of id: NodeID) -> GossipMember.Status? {
        indices[id].map { standings[$0].status }
    }

    /// Returns the address of a member, if it is known. O(1), without copying the rest of the record.
    func address(of id: NodeID) -> GossipAddress? {
        guard let index = indices[id] else { return nil }
        return entries[index]?.member.address
    }

    /// Returns whether a record changes nothing: its incarnation is older, or the same with a status that is not
    /// higher. A suspicion of a suspect is old unless its accuser counts as a further confirmation.
    func isOld(_ record: Standing, by accuser: NodeID?, at index: Int) -> Bool {
        let held = standings[index]
        guard record.incarnation == held.incarnation else { return record.incarnation < held.incarnation }
        guard record.status == .suspect, held.status == .suspect else {
            return record.status.rawValue <= held.status.rawValue
        }
        guard let accuser else { return true }
        return !(entries[index]?.suspicion?.counts(accuser) ?? false)
    }

    /// Inserts a member that is not in the table at a free index. There must be one.
    mutating func insert(_ entry: Entry) -> Int {
        let index: Int
        if let freeIndex = free.popLast() {
            index = freeIndex
            entries[index] = entry
            standings[index] = Standing(entry.member)
        } else {
            index = entries.count
            entries.append(entry)
            standings.append(Standing(entry.member))
        }
        indices.set(index, for: entry.member.id)
        return index
    }

    mutating func update<Result>(_ index: Int, _ change: (inout Entry) -> Result) -> Result? {
        guard var entry = entries[index].take() else { return nil }
        let result = change(&entry)
        standings[index] = Standing(entry.member)
        entries[index] = consume entry
        return result
    }

    mutating func remove(_ index: Int) {
        guard let entry = entries[index].take() else { return }
        indices.remove(entry.member.id)
        free.append(index)
    }

    /// The index that a new member may take over: of the member that left first, or else of the one that became
    /// unreachable first. O(n).
    var expendable: Int? {
        var best: (index: Int, entry: Entry)?
        for (index, entry) in entries.enumerated() {
            guard let entry, entry.member.status == .left || entry.member.status == .unreachable else { continue }
            if best.map({ Self.goesBefore(entry, $0.entry) }) ?? true {
                best = (index, entry)
            }
        }
        return best?.index
    }

    private static func goesBefore(_ left: Entry, _ right: Entry) -> Bool {
        left.member.status != right.member.status ? left.member.status == .left : left.since < right.since
    }
}
