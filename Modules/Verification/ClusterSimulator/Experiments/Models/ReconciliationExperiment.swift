import ReplicaSync
import StateMachines

/// Measures how many cells it takes to find a difference between two sets. Common items cancel exactly, so the sets
/// have none.
package enum ReconciliationExperiment {
    /// Numbers of differing items with the cells for each that a model predicted. Yang and others (2024) give 1.72 as
    /// the peak at four items, and 1.35 as the limit.
    private static let predictions = [(2, 1.6), (4, 1.72), (200, 1.46), (2000, 1.38), (20_000, 1.38)]
    /// The size of a cell on the wire, with a token and a hash as its item.
    private static let cellByteCount = 21.0

    /// Decodes about this many items for each size of the difference.
    package static func run(runs: Int, seed: UInt64 = 1) -> ExperimentReport {
        var report = ExperimentReport(
            "Rateless IBLT, two items for each changed key, \(runs) items a row, seed \(seed)")
        var table = [["changed keys", "cells per item predicted", "needed", "sent in batches", "batches", "KB sent"]]
        var generator = SeededGenerator(seed: seed)
        for (count, predicted) in predictions {
            let trials = max(runs / count, 1)
            var (needed, sent, batches) = (0.0, 0.0, 0.0)
            for _ in 0..<trials {
                let items = (0..<count).map { _ in generator.next() }
                let least = decode(items) { $0.cellCount..<($0.cellCount + 1 + count / 500) }
                let batched = decode(items) { $0.nextBatch }
                report.require(least.isExact && batched.isExact, "a difference of \(count) items was decoded wrongly")
                needed += Double(least.cells) / Double(count * trials)
                sent += Double(batched.cells) / Double(count * trials)
                batches += Double(batched.batches) / Double(trials)
            }
            let figures = [predicted, needed, sent, batches, sent * Double(count) * cellByteCount / 1000]
            table.append(["\(count / 2)"] + figures.map { ExperimentReport.text($0, 2) })
            report.require("cells for each of \(count) items", needed, near: predicted, within: 0.08, digits: 2)
        }
        report.table(table)
        return report
    }

    private static func decode(
        _ items: [UInt64], batch: (DifferenceDecoder<UInt64>) -> Range<Int>
    ) -> (cells: Int, batches: Int, isExact: Bool) {
        let sides = [items.prefix(items.count / 2), items.dropFirst(items.count / 2)]
        var cells: [[Cell<UInt64>]] = [[], []]
        var decoder = DifferenceDecoder<UInt64>(seed: 0)
        var (outcome, batches) = (DifferenceDecoder<UInt64>.Outcome.incomplete, 0)
        while outcome == .incomplete {
            let range = batch(decoder)
            for side in sides.indices where cells[side].count < range.upperBound {
                var encoder = CellEncoder<UInt64>(cells: 0..<(2 * max(range.upperBound, items.count)), seed: 0)
                sides[side].forEach { encoder.insert($0) }
                cells[side] = encoder.cells
            }
            outcome = decoder.append(local: Array(cells[0][range]), remote: Array(cells[1][range]))
            batches += 1
        }
        return (decoder.cellCount, batches, [Set(decoder.onlyLocal), Set(decoder.onlyRemote)] == sides.map(Set.init))
    }
}
