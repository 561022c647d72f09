import HeapModule

/// The order in which principals take turns: the one that has got the least work done is next.
///
/// A principal with few connections has nothing waiting now and then, while its responses travel. It may make up for
/// what it has missed meanwhile, but not for a long absence.
struct PrincipalOrder {
    private struct Place: Comparable {
        let work: Int
        let principal: UInt64

        static func < (left: Place, right: Place) -> Bool {
            (left.work, left.principal) < (right.work, right.principal)
        }
    }

    /// The most work that a principal can make up for.
    private static let lagLimit: Int = 512

    private var heap: Heap<Place> = Heap()
    /// The work of each principal since nothing has waited. Only looked up, never iterated.
    private var works: [UInt64: Int] = [:]
    /// The most work that a principal had when its turn came.
    private var level: Int = 0

    var first: UInt64? { heap.min?.principal }

    mutating func add(_ principal: UInt64) {
        heap.insert(Place(work: max(works[principal] ?? .min, level - Self.lagLimit), principal: principal))
    }

    /// Notes that the first principal has got this much work done.
    mutating func chargeFirst(_ cost: Int) {
        guard let first = heap.popMin() else { return }
        level = max(level, first.work)
        works[first.principal] = first.work + cost
        heap.insert(Place(work: first.work + cost, principal: first.principal))
    }

    /// Removes a principal that has nothing waiting any more. O(principals that wait).
    mutating func remove(_ principal: UInt64) {
        heap.removeAll { $0.principal == principal }
        if heap.isEmpty { self = PrincipalOrder() }
    }
}
