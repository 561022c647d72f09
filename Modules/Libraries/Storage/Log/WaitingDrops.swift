/// The drops in the index, by the segment whose deletion they wait for.
struct WaitingDrops: Sendable {
    /// The key of a drop in the index.
    struct Name: Sendable {
        var space: Space
        var token: UInt64
        var sequence: UInt64
    }

    /// The order of its keys has no effect.
    private var names: [UInt32: [Name]] = [:]
    private(set) var count: Int = 0

    func awaits(_ segment: UInt32) -> Bool { names[segment] != nil }

    mutating func add(_ name: Name, for segment: UInt32) {
        names[segment, default: []].append(name)
        count += 1
    }

    mutating func take(for segment: UInt32) -> [Name] {
        let taken = names.removeValue(forKey: segment) ?? []
        count -= taken.count
        return taken
    }

    /// Forgets the drops that later records have replaced, once they are the majority.
    mutating func prune(by catalog: borrowing Catalog) {
        guard count > 2 * (catalog.entryCount - catalog.recordCount) + 1024 else { return }
        for segment in Array(names.keys) {
            for name in take(for: segment)
            where catalog.slot(of: name.token, sequence: name.sequence, in: name.space) != nil {
                add(name, for: segment)
            }
        }
    }
}

extension LogEngine.Configuration {
    /// Pages are few and large, and compaction finds what is live among them through the index.
    func indexedDropLimit(isPage: Bool) -> Int { indexedDropCount * (isPage ? 32 : 1) }
}
