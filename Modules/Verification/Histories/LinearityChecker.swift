import Coordinator

/// Checks whether a register with one writer is linearizable: whether all clients see one register that changes at one
/// moment for each write.
///
/// The writer numbers its writes upwards, and the register has the number of the last one, -1 before the first. With
/// one writer the check is simple: a history is linearizable if and only if no read shows a write that has not begun,
/// misses a write that ended before it began, or misses what an earlier read showed (Lamport, "On Interprocess
/// Communication", 1986: atomic registers). O(n log n).
package enum LinearityChecker {
    /// A write or a read.
    struct Access {
        enum Kind {
            case write
            case read
        }

        var kind: Kind
        var number: Int
        var began: Int64
        /// `.max` for a write of unknown outcome, which may happen at any time or never.
        var ended: Int64
    }

    /// Why a history is not linearizable.
    package enum Anomaly: Error, Equatable {
        /// A read showed a write that had not begun.
        case fromTheFuture(number: Int)
        /// A read missed a write that had ended before it began.
        case behindAWrite(shown: Int, written: Int)
        /// A read missed a write that an earlier read had shown.
        case behindARead(shown: Int, before: Int)

        /// The writes that it names.
        var writes: [Int] {
            switch self {
            case .fromTheFuture(let number): [number]
            case .behindAWrite(let shown, let missed), .behindARead(let shown, let missed): [shown, missed]
            }
        }

        /// What is wrong, as a sentence.
        var sentence: String {
            func name(_ number: Int) -> String { number < 0 ? "no write" : "write \(number)" }
            return switch self {
            case .fromTheFuture(let number): "a read shows \(name(number)), which had not begun"
            case .behindAWrite(let shown, let missed):
                "a read shows \(name(shown)), and \(name(missed)) had ended before it began"
            case .behindARead(let shown, let missed):
                "a read shows \(name(shown)), and an earlier one had shown \(name(missed))"
            }
        }
    }

    /// Returns the first anomaly, in the order in which reads began.
    static func check(_ accesses: [Access]) -> Anomaly? {
        var beginnings: [Int: Int64] = [:]
        for access in accesses where access.kind == .write {
            beginnings[access.number] = access.began
        }
        let endings = accesses.filter { $0.ended < .max }.sorted { ($0.ended, $0.number) < ($1.ended, $1.number) }
        let reads = accesses.filter { $0.kind == .read }.sorted { ($0.began, $0.number) < ($1.began, $1.number) }
        var next = 0
        var written = -1
        var read = -1
        for access in reads {
            while next < endings.count, endings[next].ended < access.began {
                if endings[next].kind == .write {
                    written = max(written, endings[next].number)
                } else {
                    read = max(read, endings[next].number)
                }
                next += 1
            }
            if access.number >= 0, beginnings[access.number].map({ $0 > access.ended }) ?? true {
                return .fromTheFuture(number: access.number)
            }
            if access.number < written {
                return .behindAWrite(shown: access.number, written: written)
            }
            if access.number < read {
                return .behindARead(shown: access.number, before: read)
            }
        }
        return nil
    }

    /// Checks the history of a key with one writer.
    ///
    /// Reads with another R than `options.strictRead` are left out, and so are reads that ended at `end` or later.
    package static func check(
        _ key: KeyHistory, _ operations: [Operation], _ options: WorkloadOptions, until end: Int64 = .max
    ) -> Violation? {
        anomaly(of: key, operations, options, until: end).map {
            Violation(.linearizable, $0.sentence, key: key.name, writes: $0.writes)
        }
    }

    private static func anomaly(
        of key: KeyHistory, _ operations: [Operation], _ options: WorkloadOptions, until end: Int64
    ) -> Anomaly? {
        check(
            key.operations.compactMap { number in
                let operation = operations[number]
                switch operation.kind {
                case .write(let write):
                    guard operation.outcome != .notApplied else { return nil }
                    return Access(
                        kind: .write, number: write, began: operation.began,
                        ended: operation.outcome == .done ? operation.ended : .max)
                case .read:
                    guard operation.outcome == .done, operation.ended < end,
                        operation.options.read == options.strictRead,
                        operation.options.sloppy == options.strictCountsFallbacks
                    else { return nil }
                    return Access(
                        kind: .read, number: operation.shown.max() ?? -1, began: operation.began, ended: operation.ended
                    )
                }
            })
    }
}
