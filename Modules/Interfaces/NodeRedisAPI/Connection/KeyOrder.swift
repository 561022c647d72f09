import StateMachines

/// The operations of a ``Pipeline`` that are in progress, in order. Of those with the same key, only the first runs.
///
/// They are few, and mostly one, so a search is faster than a dictionary.
struct KeyOrder {
    private struct Entry {
        let step: Pipeline.Step
        /// The hash of the key, once there has been another operation to compare it with.
        var hash: Int?
    }

    private var entries: [Entry] = []

    var count: Int { entries.count }

    /// Adds an operation, and returns whether it may run.
    mutating func append(_ step: Pipeline.Step) -> Bool {
        guard !entries.isEmpty else {
            entries.append(Entry(step: step))
            return true
        }
        if entries[0].hash == nil { entries[0].hash = entries[0].step.key.hashValue }
        let entry = Entry(step: step, hash: step.key.hashValue)
        defer { entries.append(entry) }
        return first(withKeyOf: entry, from: 0) == nil
    }

    /// Removes an operation that has run, and returns the next one with its key.
    mutating func remove(_ step: Pipeline.Step) -> Pipeline.Step? {
        guard let index = entries.indices.first(where: { entries[$0].step == step }) else { return nil }
        let entry: Entry = entries.remove(at: index)
        return first(withKeyOf: entry, from: index)
    }

    private func first(withKeyOf entry: Entry, from start: Int) -> Pipeline.Step? {
        (start..<entries.count).first { entries[$0].hash == entry.hash && entries[$0].step.key == entry.step.key }
            .map { entries[$0].step }
    }
}
