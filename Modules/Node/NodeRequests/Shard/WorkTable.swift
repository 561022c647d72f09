import StateMachines

/// The requests in progress of one kind. Each has an alarm: the time at which the shard has to look at it again.
package struct WorkTable<Work> {
    private var slots: SlotTable<Work>
    private var alarms = DeadlineQueue()

    package init(capacity: Int) {
        slots = SlotTable(capacity: min(capacity, CallID.slotLimit))
    }

    package var count: Int { slots.count }
    var isFull: Bool { slots.isFull }
    package var nextAlarm: Instant? { alarms.earliest }
    package var ids: [SlotID] { slots.ids }

    package mutating func insert(_ work: consuming Work, alarm: Instant?) -> SlotID? {
        guard let slot = slots.insert(work) else { return nil }
        if let alarm {
            alarms.set(alarm, for: slot.index)
        }
        return slot
    }

    /// A copy of a request. For frequent steps, prefer ``read(_:_:)``.
    package subscript(slot: SlotID) -> Work? { slots[slot] }

    func contains(_ slot: SlotID) -> Bool { slots.contains(slot) }

    /// Returns whether any request meets a condition. O(requests).
    func contains(where isWanted: (Work) -> Bool) -> Bool { ids.contains { slots[$0].map(isWanted) ?? false } }

    /// Returns a part of a request, or `nil` if the request is over. It copies nothing else, for which it needs the
    /// access of a change.
    @discardableResult
    mutating func read<Part>(_ slot: SlotID, _ part: (Work) -> Part) -> Part? {
        slots.change(slot) { part($0) }
    }

    /// Changes a request, and returns the result of `body`, or `nil` if the request is over.
    @discardableResult
    mutating func change<Result>(_ slot: SlotID, _ body: (inout Work) -> Result) -> Result? {
        slots.change(slot, body)
    }

    package mutating func setAlarm(_ alarm: Instant, of slot: SlotID) {
        alarms.set(alarm, for: slot.index)
    }

    @discardableResult
    package mutating func remove(_ slot: SlotID) -> Work? {
        if slots.contains(slot) { alarms.remove(slot.index) }
        return slots.remove(slot)
    }

    /// Removes the earliest alarm if it is due, and returns the slot of its request.
    package mutating func popAlarm(at now: Instant) -> SlotID? {
        guard let index = alarms.popExpired(at: now) else { return nil }
        return slots.id(at: index)
    }
}
