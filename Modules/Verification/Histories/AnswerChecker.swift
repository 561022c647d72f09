import Causality
import Coordinator
import StateMachines

/// Checks each response against the history so far. These rules hold during any fault.
package struct AnswerChecker: Sendable {
    /// The most siblings that an object may have: the limit of a node, times the number of nodes that may write without
    /// knowing of each other.
    package var siblingLimit = 256
    /// Whether strict reads must know all strict writes that were acknowledged before them. Not after the loss of a
    /// disk, which may have had one of the copies.
    package var isRegular = true
    /// Whether strict reads of majorities must keep the session guarantees.
    ///
    /// Not after a node has lost writes that it had acknowledged and goes on answering: then a majority may miss them.
    /// A node that is lost for good does no harm, since it does not answer.
    package var keepsSessions = true

    /// Whether nodes replace expired values by tombstones of the same writes before they respond.
    package var hidesExpiredValues = false

    package init(keepsSessions: Bool = true) {
        self.keepsSessions = keepsSessions
    }

    /// Checks a response, and adds the dots that it shows to the history.
    package func check(_ response: KeyResponse, to number: Int, in history: inout History) -> Violation? {
        guard var violation = violation(of: response, to: history.operations[number], in: &history) else { return nil }
        violation.operation = number
        return violation
    }

    private func violation(
        of response: KeyResponse, to operation: Operation, in history: inout History
    ) -> Violation? {
        let name = history.keys[operation.key].name
        switch (response, operation.kind) {
        case (.written(let dot, let object), .write(let write)):
            return note(dot, of: write, operation.key, in: &history)
                ?? object.flatMap { checkWritten($0, dot, history.keys[operation.key].writes[write], name) }
        case (.found(let object), .read):
            return check(object, of: operation, in: &history)
        case (.absent, .read):
            // R holders must agree that there is no object, fallbacks or not.
            return checkRegular(CausalContext(), operation, history)
                ?? checkSession(CausalContext(), operation, history)
        case (.failed, _):
            return nil
        default:
            return Violation(.nothingInvented, "a \(operation.kind) was answered with \(response)", key: name)
        }
    }

    private func check(_ object: Object, of operation: Operation, in history: inout History) -> Violation? {
        let key = operation.key
        let name = history.keys[key].name
        guard object.siblings.count <= siblingLimit else {
            return Violation(.bounded, "\(object.siblings.count) siblings", key: name)
        }
        var shown: [Int] = []
        for sibling in object.siblings {
            switch sibling.content {
            case .value where sibling.isShrunken:
                guard let write = history.keys[key].writeOfDot[sibling.dot] else { continue }
                guard history.keys[key].writes[write].timeToLive > 0 else {
                    return Violation(
                        .valuesEndInTime, "write \(write) has shrunk, and has no end", key: name, writes: [write])
                }
                shown.append(write)
            case .value(let bytes, let type):
                guard let write = history.keys[key].write(of: bytes), type == "text/plain" else {
                    return Violation(.nothingInvented, "a read showed \(Story.text(of: bytes))", key: name)
                }
                if let violation = checkRevival(of: write, operation, name)
                    ?? note(sibling.dot, of: write, key, in: &history)
                {
                    return violation
                }
                guard (sibling.expiry == 0) == (history.keys[key].writes[write].timeToLive == 0) else {
                    return Violation(
                        .nothingInvented,
                        "write \(write) was to live for \(history.keys[key].writes[write].timeToLive) ms, and ends at \(sibling.expiry)",
                        key: name, writes: [write])
                }
                shown.append(write)
            case .tombstone:
                if let write = history.keys[key].writeOfDot[sibling.dot] {
                    let known = history.keys[key].writes[write]
                    guard known.value == nil || hidesExpiredValues && known.timeToLive > 0 else {
                        return Violation(
                            .dotsUnique, "\(sibling.dot) is both write \(write) and a delete", key: name,
                            writes: [write])
                    }
                    shown.append(write)
                }
            }
        }
        if operation.seenReplaced != nil { history.keys[key].noteReplacedValues(in: object, shown: shown) }
        return checkConcurrent(shown, object, history.keys[key])
            ?? checkReaders(of: shown, object, history.keys[key])
            ?? checkCauses(shown, object, history.keys[key])
            ?? (operation.options.sloppy ? nil : checkRegular(object.context, operation, history))
            ?? checkSession(object.context, operation, history)
            ?? checkOverwritten(object, operation, history.keys[key])
    }

    /// Checks that no strict read had seen a value replaced before this one began, which shows it.
    private func checkRevival(of write: Int, _ operation: Operation, _ name: String) -> Violation? {
        guard isRegular, keepsSessions, operation.seenReplaced?.contains(write) == true else { return nil }
        return Violation(
            .replacedStaysGone, "a read shows write \(write), which an earlier one had seen replaced", key: name,
            writes: [write])
    }

    /// Checks that the object has no sibling that a write without a context has to have replaced.
    private func checkOverwritten(_ object: Object, _ operation: Operation, _ key: KeyHistory) -> Violation? {
        guard isRegular, keepsSessions, let overwritten = operation.overwritten else { return nil }
        // A tombstone may have been reaped at the owners that the later write has met, and not yet at another.
        for dot in object.siblings.map(\.dot) where overwritten.contains(dot) && !key.forgotten.contains(dot) {
            let later = key.writes.firstIndex { $0.outcome == .done && $0.replaces?.contains(dot) ?? false }
            return Violation(
                .plainWritesReplace,
                "a read shows \(dot), which had been acknowledged before a write without a context began",
                key: key.name, writes: [key.writeOfDot[dot], later].compactMap { $0 })
        }
        return nil
    }

    /// Checks the object that a coordinator returns with an acknowledgement: it has the write, and its other siblings
    /// do not contradict the precondition.
    private func checkWritten(_ object: Object, _ dot: Dot, _ write: Write, _ name: String) -> Violation? {
        guard let own = object.siblings.first(where: { $0.dot == dot }) else {
            return Violation(.preconditionsHold, "the returned object does not have \(dot)", key: name)
        }
        let others = object.siblings.filter { $0.dot != dot }
        let isAllowed =
            switch write.precondition {
            case .none, .present: true
            case .unchanged: others.isEmpty
            case .absent: others.allSatisfy { $0.content == .tombstone || $0.expiry != 0 }
            }
        guard !isAllowed else { return nil }
        return Violation(
            .preconditionsHold, "\(own.dot) was written although the object had \(others.map(\.dot)) as well", key: name
        )
    }

    /// Checks that each dot belongs to one write, and each write has one dot.
    private func note(_ dot: Dot, of write: Int, _ key: Int, in history: inout History) -> Violation? {
        let name = history.keys[key].name
        let known = history.keys[key].writes[write]
        if known.outcome == .notApplied {
            return Violation(
                .refusedIsNotWritten, "write \(write) was refused as not applied, and is there as \(dot)", key: name,
                writes: [write])
        }
        if let other = known.dot, other != dot {
            return Violation(.dotsUnique, "write \(write) is both \(other) and \(dot)", key: name, writes: [write])
        }
        if let other = history.keys[key].writeOfDot[dot], other != write {
            return Violation(
                .dotsUnique, "\(dot) is both write \(other) and write \(write)", key: name, writes: [other, write])
        }
        history.keys[key].writes[write].dot = dot
        history.keys[key].writeOfDot[dot] = write
        return nil
    }

    /// Checks that no sibling had seen another, and that none was replaced by a write that the object knows.
    private func checkConcurrent(_ shown: [Int], _ object: Object, _ key: KeyHistory) -> Violation? {
        for first in shown {
            for second in shown where key.writes[second].past.contains(first) {
                return Violation(
                    .siblingsConcurrent, "write \(second) had seen write \(first), and both are siblings",
                    key: key.name, writes: [first, second])
            }
        }
        // Only later writes can have seen one of these. By index, because copying each write would take longer than the
        // check.
        guard let earliest = shown.min() else { return nil }
        for number in key.writes.indices.dropFirst(earliest + 1) {
            guard let dot = key.writes[number].dot, !key.writes[number].past.isEmpty else { continue }
            for one in shown where key.writes[number].past.contains(one) && object.context.contains(dot) {
                return Violation(
                    .overwrittenStaysGone,
                    "write \(number) replaced write \(one), a copy knows of both, and shows write \(one)",
                    key: key.name, writes: [one, number])
            }
        }
        return nil
    }

    /// Checks that the siblings have not replaced a write whose client had read all of them.
    private func checkReaders(of shown: [Int], _ object: Object, _ key: KeyHistory) -> Violation? {
        guard let last = shown.max(), shown.count == object.siblings.count else { return nil }
        let majoritiesMeet: Bool = isRegular && keepsSessions
        for number in key.writes.indices.dropFirst(last + 1) {
            guard shown.allSatisfy({ key.writes[number].isAfter($0, isRegular: majoritiesMeet) }),
                let dot = key.writes[number].dot, object.context.contains(dot)
            else { continue }
            return Violation(
                .readersWritesLast,
                "\(Story.name(ofWrites: shown.sorted())) replaced write \(number), whose client had read that",
                key: key.name, writes: shown + [number])
        }
        return nil
    }

    /// Checks that the object knows all that the writers of its siblings had seen of the key.
    private func checkCauses(_ shown: [Int], _ object: Object, _ key: KeyHistory) -> Violation? {
        for one in shown where !object.context.descends(from: key.writes[one].context) {
            return Violation(
                .causesAreKnown,
                "a read shows write \(one), whose client had seen \(key.writes[one].context), and knows \(object.context)",
                key: key.name, writes: [one])
        }
        return nil
    }

    private func checkRegular(_ context: CausalContext, _ operation: Operation, _ history: History) -> Violation? {
        let context = history.keys[operation.key].knowledge(context)
        guard isRegular, let settled = operation.settled, !context.descends(from: settled) else { return nil }
        let key = history.keys[operation.key]
        let (what, writes) = Self.difference(between: context, and: settled, key)
        return Violation(
            .readsRegular, "\(what), which had been acknowledged strictly before it began", key: key.name,
            writes: writes)
    }

    /// Checks the session guarantees.
    private func checkSession(_ context: CausalContext, _ operation: Operation, _ history: History) -> Violation? {
        let context = history.keys[operation.key].knowledge(context)
        guard keepsSessions, let (guarantee, wanted) = operation.session?.lacking(in: context).first else { return nil }
        let key = history.keys[operation.key]
        let (what, writes) = Self.difference(between: context, and: wanted, key)
        return Violation(
            guarantee, "\(what), which the session of client \(operation.client) has to find", key: key.name,
            writes: writes, client: operation.client)
    }

    /// Says what a read has missed, and returns the writes that this names. Some deletes cannot be named, because their
    /// clients got no response.
    private static func difference(
        between context: CausalContext, and wanted: CausalContext, _ key: KeyHistory
    ) -> (String, writes: [Int]) {
        let missed = key.writes.indices.filter { write in
            key.writes[write].dot.map { wanted.contains($0) && !context.contains($0) } ?? false
        }
        guard !missed.isEmpty else { return ("a read knows \(context) and misses a part of \(wanted)", []) }
        // After the loss of a store there may be hundreds, and a few say enough.
        let last = missed.suffix(4)
        let others = missed.count - last.count
        return (
            "a read misses \(Story.name(ofWrites: Array(last)))" + (others > 0 ? " and \(others) earlier ones" : ""),
            Array(last)
        )
    }
}
