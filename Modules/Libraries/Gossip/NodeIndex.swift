import StateMachines

/// A hash table from node IDs to small numbers. Every received update needs a lookup; this one takes a few nanoseconds,
/// a dictionary's thirty.
///
/// Node IDs are random, so a cheap hash of their bits is enough (``StateMachines/NodeID``). Chosen IDs could collide,
/// but the number of members is limited. The table is never iterated, so its order cannot affect anything.
struct NodeIndex {
    private struct Slot {
        var id = NodeID.zero
        /// Negative if the slot is free.
        var number: Int32 = -1
    }

    private static let firstCapacity = 16

    /// A power of two of slots, at most half of them in use. Each node is in the slot of its hash, or in a later one
    /// without a gap between them (linear probing).
    private var slots: [Slot] = []
    private(set) var count = 0

    /// Returns the number of a node, if it is in the table.
    subscript(id: NodeID) -> Int? {
        let mask = slots.count - 1
        guard mask > 0 else { return nil }
        return slots.withUnsafeBufferPointer { slots in
            var slotIndex = Self.hash(id) & mask
            while slots[slotIndex].number >= 0 {
                if slots[slotIndex].id == id {
                    return Int(slots[slotIndex].number)
                }
                slotIndex = (slotIndex + 1) & mask
            }
            return nil
        }
    }

    /// Sets the number of a node, from 0 to 2³¹ − 1.
    mutating func set(_ number: Int, for id: NodeID) {
        if 2 * (count + 1) > slots.count {
            grow()
        }
        let slotIndex = slotIndex(of: id)
        count += slots[slotIndex].number < 0 ? 1 : 0
        slots[slotIndex] = Slot(id: id, number: Int32(number))
    }

    /// Removes a node, and returns its number.
    @discardableResult
    mutating func remove(_ id: NodeID) -> Int? {
        guard !slots.isEmpty else { return nil }
        let mask = slots.count - 1
        var hole = slotIndex(of: id)
        guard slots[hole].number >= 0 else { return nil }
        let number = Int(slots[hole].number)
        // Move later entries forward, so that no gap separates an entry from the slot of its hash.
        var slotIndex = (hole + 1) & mask
        while slots[slotIndex].number >= 0 {
            let distance = (slotIndex - Self.hash(slots[slotIndex].id)) & mask
            if distance >= (slotIndex - hole) & mask {
                slots[hole] = slots[slotIndex]
                hole = slotIndex
            }
            slotIndex = (slotIndex + 1) & mask
        }
        slots[hole].number = -1
        count -= 1
        return number
    }

    mutating func removeAll() {
        slots.removeAll()
        count = 0
    }

    /// Returns the slot of a node, or the one where it would be inserted.
    private func slotIndex(of id: NodeID) -> Int {
        let mask = slots.count - 1
        var slotIndex = Self.hash(id) & mask
        while slots[slotIndex].number >= 0, slots[slotIndex].id != id {
            slotIndex = (slotIndex + 1) & mask
        }
        return slotIndex
    }

    private mutating func grow() {
        let old = slots
        slots = [Slot](repeating: Slot(), count: max(Self.firstCapacity, 2 * old.count))
        for slot in old where slot.number >= 0 {
            slots[slotIndex(of: slot.id)] = slot
        }
    }

    private static func hash(_ id: NodeID) -> Int {
        Int(truncatingIfNeeded: ((id.high ^ id.low) &* 0x9e37_79b9_7f4a_7c15) >> 32)
    }
}
