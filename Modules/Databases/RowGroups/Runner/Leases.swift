import PlantedBugs

/// Counts the ticks since a runner has last heard of each sender, pin and draft. An end that comes too early makes a
/// request fail, and never gives a wrong result.
struct Leases {
    /// How many times longer a session lasts while it is spared.
    private static let sparedFactor: Int = 60

    /// By their random IDs. Never iterated in a way that shows the order.
    private var ages: [UInt64: Int] = [:]
    private var sparedTicks: Int = 0

    mutating func use(_ id: UInt64) { ages[id] = 0 }

    /// Renews the leases of pins and drafts, except for those of costly pins.
    mutating func use(copies ids: [UInt64], of head: GroupHead?, limits: GroupLimits) {
        for copy in head?.trees.copies ?? [] where ids.contains(copy.id) && !copy.isCostly(under: limits) {
            use(copy.id)
        }
    }

    func age(of id: UInt64) -> Int { ages[id] ?? 0 }

    /// Keeps silent sessions for now. A sender that is cut off needs its own to learn what its waiters have taken.
    mutating func spareSessions(ticks: Int) {
        if !PlantedBug.sessionEndsInOutage.isPlanted { sparedTicks = ticks }
    }

    /// Counts a tick, and forgets the old ones that the head does not have.
    mutating func tick(with head: GroupHead?, limit: Int) {
        let own: [(id: UInt64, age: Int)] = Self.ids(in: head).map { ($0, age(of: $0) + 1) }
        ages = ages.compactMapValues { $0 < limit ? $0 + 1 : nil }
        for (id, age) in own { ages[id] = age }
        sparedTicks = max(sparedTicks - 1, 0)
    }

    func expired(in head: GroupHead?, limits: GroupLimits) -> [UInt64] {
        guard let head else { return [] }
        let limit = limits.leaseTicks
        let sessionLimit = sparedTicks > 0 ? Self.sparedFactor * limit : limit
        let senders = head.sessions.all.map(\.sender).filter { age(of: $0) > sessionLimit }
        let copies = head.trees.copies.filter {
            age(of: $0.id) > ($0.isArchivePin && !$0.isCostly(under: limits) ? limits.archiveLeaseTicks : limit)
        }
        return senders + copies.map(\.id)
    }

    private static func ids(in head: GroupHead?) -> [UInt64] {
        head.map { $0.sessions.all.map(\.sender) + $0.trees.copies.map(\.id) } ?? []
    }
}
