import StateMachines

extension RunRecord {
    /// Judges the record without any cluster, with the same result as the run had. Keeps the whole history in memory.
    package mutating func judged() throws(RunRecordFailure) -> RunVerdict {
        let judge = try replayed()
        return RunVerdict(judge, of: description)
    }

    /// Passes all events to a judge, and returns it with the history. `note` gets each event before it is judged.
    mutating func replayed(
        noting note: (_ time: Int64, _ event: RunEvent) -> Void = { _, _ in }
    ) throws(RunRecordFailure) -> RunJudge {
        let judge = RunJudge(description)
        while judge.violation == nil, let (time, event) = try next() {
            note(time, event)
            do throws(MisplacedEvent) {
                _ = try judge.handle(event, at: time)
            } catch {
                throw RunRecordFailure(
                    "the record does not fit its seed: it was made by release \(description.release), and this is "
                        + "\(Release.version). Judge it with the build that made it")
            }
        }
        judge.finish()
        return judge
    }
}
