import HeapModule

/// The order in which the connections of a principal take turns, so that each gets an equal share of the work: fair
/// queueing (Demers, Keshav and Shenker, 1989). A connection is due when it would have its work done if all were served
/// at once, so small requests pass large ones.
struct ConnectionOrder {
    private struct Place: Comparable {
        let due: Int64
        let number: UInt64
        let connection: UInt32

        static func < (left: Place, right: Place) -> Bool { (left.due, left.number) < (right.due, right.number) }
    }

    /// The steps of the virtual time for one unit of work.
    private static let resolution: Int64 = 1 << 16

    /// It also has the places of connections that were removed, but never as its first.
    private var heap: Heap<Place> = Heap()
    /// The number of each connection's place. Only looked up, never iterated.
    private var numbers: [UInt32: UInt64] = [:]
    private var lastNumber: UInt64 = 0
    /// The work that each connection would have got so far.
    private var time: Int64 = 0

    var isEmpty: Bool { numbers.isEmpty }
    var first: UInt32? { heap.min?.connection }

    /// Returns whether a new connection with this much work would come after the first one.
    func isBehindFirst(_ cost: Int) -> Bool {
        heap.min.map { $0.due <= time + Int64(cost) * Self.resolution } ?? false
    }

    /// Adds a connection, or gives it a new place.
    mutating func add(_ connection: UInt32, cost: Int) {
        lastNumber += 1
        numbers[connection] = lastNumber
        heap.insert(Place(due: time + Int64(cost) * Self.resolution, number: lastNumber, connection: connection))
        dropOutdated()
    }

    mutating func remove(_ connection: UInt32) {
        numbers[connection] = nil
        dropOutdated()
    }

    /// Notes that a connection has got this much work done.
    mutating func advance(by cost: Int) {
        time += Int64(cost) * Self.resolution / Int64(max(numbers.count, 1))
    }

    private mutating func dropOutdated() {
        while let first = heap.min, numbers[first.connection] != first.number { heap.removeMin() }
        if heap.isEmpty { time = 0 }
    }
}
