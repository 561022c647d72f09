import Causality
import StateMachines

/// Checks each key after all faults have ended, by what a read of all owners shows.
package struct FinalChecker: Sendable {
    /// How many disks were lost in the run.
    private let disksLost: Int
    /// The limit of siblings at the nodes, if the key may have reached it.
    private let siblingLimit: Int

    package init(disksLost: Int = 0, siblingLimit: Int = .max) {
        self.siblingLimit = siblingLimit
        self.disksLost = disksLost
    }

    /// Checks the object that was read; `nil` if no owner has one.
    package func check(_ object: Object?, of key: KeyHistory) -> Violation? {
        let context = key.knowledge(object?.context ?? CausalContext())
        var shown = WriteSet()
        var elements = WriteSet()
        for sibling in object?.siblings ?? [] {
            var found = key.writeOfDot[sibling.dot]
            if case .value(let bytes, _) = sibling.content, !sibling.isShrunken {
                found = key.write(of: bytes)
            } else if key.forgotten.contains(sibling.dot) {
                // A restored disk may bring back a tombstone, which no client notices.
                continue
            }
            if let found {
                shown.insert(found)
                elements.formUnion(key.writes[found].elements)
            }
        }
        for (number, write) in key.writes.enumerated() where write.outcome == .done && write.copies > disksLost {
            guard let dot = write.dot else { continue }
            let invariant: Invariant = disksLost > 0 ? .survivesLoss : .acknowledgedIsPresent
            if !context.contains(dot) {
                return Violation(
                    invariant, "write \(number) (\(dot)) was acknowledged, and no owner knows of it", key: key.name,
                    writes: [number])
            }
            // Reaping may replace the last tombstone by one of its own, which no client has written.
            let isDead = write.value == nil || write.timeToLive > 0
            let isRestamped =
                isDead && (key.forgotten.contains(dot) || object?.siblings.contains(where: \.isRestamped) ?? false)
            if !shown.contains(number), !key.forgottenSiblings.contains(dot), !isRestamped,
                !isReplaced(number, key, context)
            {
                return Violation(
                    invariant,
                    "write \(number) (\(dot)) was acknowledged, no owner has it, and no write that had seen it is known",
                    key: key.name, writes: [number])
            }
            if key.model == .set, !elements.contains(number), !key.forgotten.contains(dot) {
                return Violation(
                    invariant, "element \(number) was added and acknowledged, and is in no sibling", key: key.name,
                    writes: [number])
            }
            for one in write.past.intersection(shown).elements {
                return Violation(
                    .overwrittenStaysGone,
                    "write \(number) was acknowledged and had replaced write \(one), which is there", key: key.name,
                    writes: [one, number])
            }
        }
        return nil
    }

    /// Whether the write was replaced: by a write whose client had seen it, or by a blind write that may have come
    /// later, and that its client had not seen. Any write may replace a delete or an expired value, to stay within the
    /// limits.
    private func isReplaced(_ number: Int, _ key: KeyHistory, _ context: CausalContext) -> Bool {
        // Later writes first, because it was nearly always one of the next.
        key.writes.indices[(number + 1)...].contains { hasReplaced(number, by: $0, key, context) }
            || key.writes.indices[..<number].contains { hasReplaced(number, by: $0, key, context) }
    }

    /// By index, because copying each write would take longer than the check.
    private func hasReplaced(_ number: Int, by other: Int, _ key: KeyHistory, _ context: CausalContext) -> Bool {
        guard key.writes[other].outcome != .notApplied, key.writes[other].mayBe(in: context) else { return false }
        let lifetime = Int64(key.writes[number].timeToLive) * 1_000_000
        if key.writes.count > siblingLimit, key.writes[number].value == nil || lifetime > 0,
            key.writes[other].ended > key.writes[number].began + lifetime
        {
            return true
        }
        return key.writes[other].past.contains(number)
            || key.writes[number].dot.map { key.writes[other].unnamed.contains($0) } ?? false
            || key.writes[other].isBlind && key.writes[other].ended > key.writes[number].began
                && !key.writes[number].past.contains(other)
    }
}
