/// The deadlines of many operations, each identified by a small integer such as its index in a ``SlotTable``. A binary
/// heap that knows the position of each entry: the `Heap` of swift-collections cannot change or remove one by its ID.
///
/// Setting, changing and removing a deadline takes O(log n), finding the earliest O(1). Equal deadlines expire in the
/// order of their IDs, so that a run can be replayed. The IDs must be small: the queue takes eight bytes for each
/// number up to the largest ID that was ever set.
package struct DeadlineQueue: Sendable {
    private struct Entry {
        var deadline: Instant
        let id: UInt32

        static func < (left: Entry, right: Entry) -> Bool {
            left.deadline != right.deadline ? left.deadline < right.deadline : left.id < right.id
        }
    }

    private static let absent = -1

    private var heap: [Entry] = []
    /// The position of each ID in the heap, or ``absent``.
    private var positions: [Int] = []

    /// Creates an empty queue.
    package init() {}

    /// The earliest deadline, or `nil` if there is none.
    package var earliest: Instant? { heap.first?.deadline }

    /// The number of deadlines.
    package var count: Int { heap.count }

    /// Returns the deadline of `id`, if it has one.
    package func deadline(of id: UInt32) -> Instant? {
        let index = Int(id)
        guard index < positions.count, positions[index] != Self.absent else { return nil }
        return heap[positions[index]].deadline
    }

    /// Sets the deadline of `id`, replacing the previous one.
    package mutating func set(_ deadline: Instant, for id: UInt32) {
        let index = Int(id)
        while positions.count <= index {
            positions.append(Self.absent)
        }
        let position = positions[index]
        if position == Self.absent {
            heap.append(Entry(deadline: deadline, id: id))
            positions[index] = heap.count - 1
            rise(from: heap.count - 1)
        } else {
            heap[position].deadline = deadline
            rise(from: position)
            sink(from: positions[index])
        }
    }

    /// Removes the deadline of `id`, if it has one.
    package mutating func remove(_ id: UInt32) {
        let index = Int(id)
        guard index < positions.count, positions[index] != Self.absent else { return }
        removeEntry(at: positions[index])
    }

    /// Removes the earliest deadline that is at `now` or before and returns its ID, or returns `nil` if there is none.
    package mutating func popExpired(at now: Instant) -> UInt32? {
        guard let first = heap.first, first.deadline <= now else { return nil }
        removeEntry(at: 0)
        return first.id
    }

    private mutating func removeEntry(at position: Int) {
        positions[Int(heap[position].id)] = Self.absent
        let last = heap.removeLast()
        guard position < heap.count else { return }
        heap[position] = last
        positions[Int(last.id)] = position
        rise(from: position)
        sink(from: positions[Int(last.id)])
    }

    private mutating func rise(from start: Int) {
        var position = start
        while position > 0 {
            let parent = (position - 1) / 2
            guard heap[position] < heap[parent] else { return }
            exchange(position, parent)
            position = parent
        }
    }

    private mutating func sink(from start: Int) {
        var position = start
        while true {
            let left = 2 * position + 1
            guard left < heap.count else { return }
            let right = left + 1
            let least = right < heap.count && heap[right] < heap[left] ? right : left
            guard heap[least] < heap[position] else { return }
            exchange(position, least)
            position = least
        }
    }

    private mutating func exchange(_ left: Int, _ right: Int) {
        heap.swapAt(left, right)
        positions[Int(heap[left].id)] = left
        positions[Int(heap[right].id)] = right
    }
}
