import StateMachines

/// The consumers that wait, by the keys that concern them. A consumer leaves the list when it is woken.
struct Watchlist {
    /// One key, or all keys with a prefix.
    struct Subject: Hashable {
        let bytes: ByteBuffer
        let isPrefix: Bool
    }

    private var slots: [Subject: Set<SlotID>] = [:]
    /// The number of prefixes of each length.
    private var lengths: [Int: Int] = [:]

    var isEmpty: Bool { slots.isEmpty }

    mutating func add(_ slot: SlotID, for subject: Subject) {
        if subject.isPrefix, slots[subject] == nil { lengths[subject.bytes.readableBytes, default: 0] += 1 }
        slots[subject, default: []].insert(slot)
    }

    mutating func remove(_ slot: SlotID, for subject: Subject) {
        slots[subject]?.remove(slot)
        if slots[subject]?.isEmpty == true { _ = take(subject) }
    }

    /// Removes the consumers that some keys concern, and returns them. O(keys × different lengths of prefixes).
    mutating func take(concerning keys: [ByteBuffer]) -> [SlotID] {
        var taken: [SlotID] = []
        let prefixLengths: [Int] = Array(lengths.keys)
        for key in keys where !slots.isEmpty {
            taken += take(Subject(bytes: key, isPrefix: false))
            for length in prefixLengths {
                guard let prefix = key.getSlice(at: key.readerIndex, length: length) else { continue }
                taken += take(Subject(bytes: prefix, isPrefix: true))
            }
        }
        return taken.sorted { $0.rawValue < $1.rawValue }
    }

    mutating func takeAll() -> [SlotID] {
        defer { self = Watchlist() }
        return slots.values.joined().sorted { $0.rawValue < $1.rawValue }
    }

    private mutating func take(_ subject: Subject) -> Set<SlotID> {
        guard let taken = slots.removeValue(forKey: subject) else { return [] }
        if subject.isPrefix, let count = lengths[subject.bytes.readableBytes] {
            lengths[subject.bytes.readableBytes] = count > 1 ? count - 1 : nil
        }
        return taken
    }
}
