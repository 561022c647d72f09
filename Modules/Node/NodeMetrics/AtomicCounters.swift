import Synchronization

/// A fixed number of counters that any thread can add to, without a lock. They wrap around, and order no other memory.
// Unchecked, because the pointer never changes, and points only to atomics.
final class AtomicCounters: @unchecked Sendable {
    private let cells: UnsafeMutablePointer<Atomic<UInt64>>
    private let count: Int

    init(count: Int) {
        self.count = count
        cells = .allocate(capacity: count)
        for index in 0..<count {
            (cells + index).initialize(to: Atomic(0))
        }
    }

    deinit {
        cells.deinitialize(count: count).deallocate()
    }

    subscript(index: Int) -> UInt64 {
        precondition(index >= 0 && index < count, "there is no such counter")
        return cells[index].load(ordering: .relaxed)
    }

    func add(_ amount: UInt64, at index: Int) {
        precondition(index >= 0 && index < count, "there is no such counter")
        cells[index].wrappingAdd(amount, ordering: .relaxed)
    }
}
