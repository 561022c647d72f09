/// The ID of one element in a ``SlotTable``: an index and a generation.
///
/// An index is reused with a new generation, so a late response does not find another operation's element. Generations
/// wrap around after 2³² uses of an index: an ID may be kept until its request's deadline, but not forever.
@frozen
@usableFromInline package struct SlotID: Hashable, Sendable {
    /// The index in the table.
    @usableFromInline package let index: UInt32
    /// Which use of the index this is.
    @usableFromInline package let generation: UInt32

    /// Creates the ID of the `generation`th use of `index`.
    @inlinable
    package init(index: UInt32, generation: UInt32) {
        self.index = index
        self.generation = generation
    }

    /// Creates an ID from its 64-bit form.
    @inlinable
    package init(rawValue: UInt64) {
        self.init(index: UInt32(truncatingIfNeeded: rawValue), generation: UInt32(truncatingIfNeeded: rawValue >> 32))
    }

    /// The ID as 64 bits, to be sent in a message.
    @inlinable
    package var rawValue: UInt64 { UInt64(generation) << 32 | UInt64(index) }
}

/// A bounded table of operations in flight: insertion, lookup and removal take O(1) without hashing, and stale IDs
/// are not found.
@frozen
@usableFromInline package struct SlotTable<Element> {
    @usableFromInline
    struct Slot {
        @usableFromInline var generation: UInt32
        @usableFromInline var element: Element?

        @usableFromInline
        init(generation: UInt32, element: Element?) {
            self.generation = generation
            self.element = element
        }
    }

    @usableFromInline var slots: [Slot] = []
    @usableFromInline var free: [UInt32] = []

    /// The maximum number of elements.
    @usableFromInline package let capacity: Int

    /// Creates an empty table for at most `capacity` elements. Memory is allocated as it fills.
    @inlinable
    package init(capacity: Int) {
        precondition(capacity > 0 && capacity < Int(UInt32.max), "invalid slot table capacity \(capacity)")
        self.capacity = capacity
    }

    /// The number of elements.
    @inlinable
    package var count: Int { slots.count - free.count }

    /// Whether the table is full.
    @inlinable
    package var isFull: Bool { count == capacity }

    /// Inserts an element and returns its ID, or returns `nil` if the table is full.
    @inlinable
    package mutating func insert(_ element: consuming Element) -> SlotID? {
        if let index = free.popLast() {
            slots[Int(index)].element = element
            return SlotID(index: index, generation: slots[Int(index)].generation)
        }
        guard slots.count < capacity else { return nil }
        slots.append(Slot(generation: 1, element: element))
        return SlotID(index: UInt32(slots.count - 1), generation: 1)
    }

    /// Returns whether the element with this ID is still in the table.
    @inlinable
    package func contains(_ id: SlotID) -> Bool {
        Int(id.index) < slots.count && slots[Int(id.index)].generation == id.generation
            && slots[Int(id.index)].element != nil
    }

    /// The element with this ID, or `nil` if it has been removed. Setting `nil` removes the element. Setting a value
    /// for an ID whose element has been removed has no effect.
    @inlinable
    package subscript(id: SlotID) -> Element? {
        get {
            guard Int(id.index) < slots.count, slots[Int(id.index)].generation == id.generation else { return nil }
            return slots[Int(id.index)].element
        }
        _modify {
            guard contains(id) else {
                var nothing: Element?
                yield &nothing
                return
            }
            let index = Int(id.index)
            // Deferred, so that the slot is freed even if the caller clears it and then throws.
            defer {
                if slots[index].element == nil {
                    release(index)
                }
            }
            yield &slots[index].element
        }
    }

    /// Changes the element with this ID and returns the result of `body`, or returns `nil` if it has been removed.
    /// Cheaper than the subscript, whose setter allocates a coroutine frame and space for an element on the heap.
    @inlinable
    @discardableResult
    package mutating func change<Result>(_ id: SlotID, _ body: (inout Element) -> Result) -> Result? {
        guard contains(id) else { return nil }
        // The element is there. Moving it out and back would cost more than most changes.
        // swift-format-ignore: NeverForceUnwrap
        return body(&slots[Int(id.index)].element!)
    }

    /// Removes and returns the element with this ID, or returns `nil` if it has been removed before.
    @inlinable
    @discardableResult
    package mutating func remove(_ id: SlotID) -> Element? {
        guard contains(id) else { return nil }
        let index = Int(id.index)
        let element = slots[index].element.take()
        release(index)
        return element
    }

    /// Returns the ID of the element at an index, or `nil` if there is none.
    @inlinable
    package func id(at index: UInt32) -> SlotID? {
        guard Int(index) < slots.count, slots[Int(index)].element != nil else { return nil }
        return SlotID(index: index, generation: slots[Int(index)].generation)
    }

    /// The IDs of all elements in ascending order of their indices. O(capacity), so not for hot paths.
    @inlinable
    package var ids: [SlotID] {
        slots.indices.compactMap { index in
            slots[index].element == nil
                ? nil : SlotID(index: UInt32(index), generation: slots[index].generation)
        }
    }

    @inlinable
    mutating func release(_ index: Int) {
        slots[index].generation &+= 1
        free.append(UInt32(index))
    }
}

extension SlotTable: Sendable where Element: Sendable {}

extension SlotTable.Slot: Sendable where Element: Sendable {}
