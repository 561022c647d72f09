import Causality
import Histories
import StateMachines

/// Finds writes that were applied although their clients had been answered before.
///
/// Such a write has an unknown outcome for its client, and would replace newer writes.
struct LateWriteChecker {
    /// The values that coordinators have written since the last check, with the time.
    private var values: [(value: ByteBuffer, time: Int64)] = []

    /// Records the writes that a node has just applied as their coordinator.
    mutating func record(_ writes: [(object: Object, dot: Dot)], at now: Int64) {
        for write in writes {
            guard let sibling = write.object.siblings.first(where: { $0.dot == write.dot }),
                case .value(let value, _) = sibling.content
            else { continue }
            values.append((value, now))
        }
    }

    /// Checks the writes that were applied since the last call.
    mutating func check(_ history: History) -> Violation? {
        guard !values.isEmpty else { return nil }
        defer { values.removeAll(keepingCapacity: true) }
        for (value, time) in values {
            guard let (key, number) = history.write(of: value) else { continue }
            let write = history.keys[key].writes[number]
            guard write.outcome == .unknown, write.ended < time else { continue }
            return Violation(
                .answeredWritesAreOver,
                "write \(number) was applied at \(Instant(nanoseconds: time)), but its client had been answered at "
                    + "\(Instant(nanoseconds: write.ended))",
                key: history.keys[key].name, writes: [number])
        }
        return nil
    }
}
