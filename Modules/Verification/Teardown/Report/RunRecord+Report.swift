import Histories

extension RunRecord {
    /// Judges the record, and returns an HTML page that shows what happened in the run, and when.
    package mutating func report() throws(RunRecordFailure) -> String {
        var events: [(time: Int64, event: RunEvent)] = []
        let judge = try replayed { time, event in
            switch event {
            // The history has the requests, and there may be millions of them.
            case .timer, .response, .redis: break
            default: events.append((time, event))
            }
        }
        let summary = RunSummary(
            system: description.system, seed: description.options.seed, command: description.options.command,
            violation: judge.violation,
            violationTime: judge.violation.flatMap { Self.needsWholeHistory($0.invariant) ? nil : judge.now },
            isComplete: judge.isAudited, lossTime: judge.lossTime, plan: description.plan,
            atomicCalls: judge.atomic?.tally)
        return RunReport(events, judge.workload.history, summary).html
    }

    /// Whether a rule is checked after the last event, so that its violation has no time of its own.
    private static func needsWholeHistory(_ invariant: Invariant) -> Bool {
        [
            .linearizable, .acknowledgedIsPresent, .survivesLoss, .atomicsAreLinearizable, .orderIsDecided,
            .atomicDotsUnique, .atomicsAreJudged,
        ].contains(invariant)
    }
}
