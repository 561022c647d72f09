import HeapModule

/// The events of a simulation, in the order of their times. Events with the same time stay in the order in which they
/// were inserted, so that a run can be replayed.
///
/// Inserting and removing an event take O(log n). Events cannot be cancelled: their receivers recognize obsolete ones,
/// for example by the number of times that they have started.
@usableFromInline package struct Schedule<Time: Comparable, Event> {
    /// Events can be large, so they stay in a table of slots, and the heap has small entries.
    @usableFromInline
    struct Entry: Comparable {
        @usableFromInline let time: Time
        @usableFromInline let sequence: UInt64
        @usableFromInline let slot: Int32

        @inlinable
        init(time: Time, sequence: UInt64, slot: Int32) {
            self.time = time
            self.sequence = sequence
            self.slot = slot
        }

        @inlinable
        static func < (left: Entry, right: Entry) -> Bool {
            left.time != right.time ? left.time < right.time : left.sequence < right.sequence
        }
    }

    @usableFromInline var heap = Heap<Entry>()
    @usableFromInline var slots: [Event?] = []
    @usableFromInline var free: [Int32] = []
    @usableFromInline var nextSequence: UInt64 = 0

    /// Creates an empty schedule.
    @inlinable
    package init() {}

    /// The number of scheduled events.
    @inlinable
    package var count: Int { heap.count }

    /// When the next event is due, or `nil` if there is none.
    @inlinable
    package var nextTime: Time? { heap.min?.time }

    /// Schedules an event, after those that have the same time.
    @inlinable
    package mutating func insert(_ event: consuming Event, at time: Time) {
        let slot: Int32
        if let unused = free.popLast() {
            slot = unused
            slots[Int(unused)] = event
        } else {
            slot = Int32(slots.count)
            slots.append(event)
        }
        heap.insert(Entry(time: time, sequence: nextSequence, slot: slot))
        nextSequence += 1
    }

    /// Removes and returns the next event if it is due by `end`.
    @inlinable
    package mutating func popFirst(until end: Time) -> (time: Time, event: Event)? {
        guard let first = heap.min, first.time <= end else { return nil }
        heap.removeMin()
        let index = Int(first.slot)
        guard let event = slots[index].take() else { return nil }
        free.append(first.slot)
        return (first.time, event)
    }
}

extension Schedule: Sendable where Time: Sendable, Event: Sendable {}

extension Schedule.Entry: Sendable where Time: Sendable {}
