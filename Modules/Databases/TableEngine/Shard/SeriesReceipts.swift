import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The receipts that a ``Series`` leaves when it commits: for each write, what it would have left alone.
struct SeriesReceipts {
    private var writes: [(name: RequestName, result: ActionResult)] = []
    private let receipts: Receipts

    /// Takes the names of a series, and the results of its work. Other work has no such names.
    init(of names: [RequestName?], results: [ActionResult], in context: StepContext) throws(GroupFailure) {
        receipts = context.receipts
        guard !names.isEmpty else { return }
        let report = try Series.Report(stored: results.first?.report ?? ByteBuffer())
        for case (let name?, let result?) in zip(names, report) { writes.append((name, result)) }
    }

    /// Returns whether no repetition of a write has left its receipt since the series was prepared.
    func areNew() throws(GroupFailure) -> Bool {
        for write in writes where try receipts.contains(write.name) { return false }
        return true
    }

    func store() throws(GroupFailure) {
        for (name, result) in writes {
            if result.error == nil {
                try receipts.add([result], of: name)
            } else {
                try receipts.add(rejection: [result], of: name)
            }
            if PlantedBug.seriesLeavesOneReceipt.isPlanted { return }
        }
    }
}
