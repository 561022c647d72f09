import ProcessOutput

/// The results of the demo, as a table with a line for each step.
struct Report {
    /// What has happened in one step.
    struct Step {
        let name: String
        let time: Duration
        /// The copies of partitions that got another owner; `nil` if there was no cluster before.
        let moved: Int?
        /// The requests during the step; `nil` if there were none.
        let tally: Tally?
    }

    let records: Int
    var steps: [Step] = []
    /// The number of partitions.
    var partitions = 0
    /// The copies of records on all disks before they were read back.
    var copies = 0
    /// The copies that were missing, and that the reads have restored.
    var repaired = 0
    var time: Duration = .zero
    /// What else went wrong.
    var problems: [String] = []

    init(records: Int) {
        self.records = records
    }

    private var wrong: Int { steps.reduce(0) { $0 + ($1.tally?.wrong ?? 0) } }
    var isGood: Bool { wrong == 0 && problems.isEmpty }

    @MainActor
    func print() {
        let rows =
            [["", "time", "moved", "written", "checked", "failed", "wrong"]]
            + steps.map { step in
                [step.name, step.time.text, step.moved?.grouped ?? "–"]
                    + [\Tally.written, \.checked, \.failed, \.wrong].map { step.tally?[keyPath: $0].grouped ?? "–" }
            }
        let table = Table(figures: rows)
        let rule = String(repeating: "─", count: table.lines[0].count)
        Swift.print(rule + "\n" + table.text() + rule)
        Swift.print(
            """
            moved: copies of partitions that got another owner, of \((3 * partitions).grouped)
            checked: reads whose bytes were compared with those written; failed: requests that were sent again
            copies on the disks: \(copies.grouped) (3 × \(records.grouped) = \((3 * records).grouped)); \
            restored by reads: \(repaired.grouped)
            total time: \(time.text)
            """)
        for problem in steps.compactMap(\.tally).flatMap(\.examples).prefix(5) + problems {
            Swift.print("! \(problem)")
        }
        Swift.print(isGood ? "nothing lost, nothing wrong" : "FAILED")
    }
}
