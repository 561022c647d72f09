import ClusterBackup
import Testing

@Suite struct OverwriteRuleTests {
    /// Returns what happens to each kind of place, with `!` if that makes the restore incomplete.
    func verdicts(_ rule: OverwriteRule) -> String {
        let places: [OverwriteRule.Place] = [
            .init(.nothing, history: .nothing), .init(.nothing, history: .thisCopy),
            .init(.nothing, history: .anotherCopy), .init(.fragment, history: .thisCopy),
            .init(.data, history: .nothing), .init(.data, history: .thisCopy), .init(.data, history: .anotherCopy),
        ]
        return places.map { place in
            rule.obstacle(at: place).map { "\($0)" + (rule.isIncomplete(leaving: place) ? "!" : "") } ?? "fill"
        }.joined(separator: " ")
    }

    @Test func `a recovery is incomplete unless the cluster has each copy`() {
        func recovery(revives: Bool?) -> String { verdicts(OverwriteRule(inOwnCluster: false, revives: revives)) }
        #expect(recovery(revives: nil) == "fill emptied! emptied! fill occupied! occupied occupied!")
        #expect(recovery(revives: true) == "fill fill fill fill occupied! occupied occupied!")
        #expect(
            recovery(revives: false)
                == "notRequested! notRequested! notRequested! incomplete! occupied! occupied occupied!")
    }

    @Test func `the cluster of the backup gets only what is named`() {
        #expect(
            verdicts(OverwriteRule(inOwnCluster: true, revives: nil))
                == "notRequested! notRequested! notRequested! incomplete! occupied! occupied! occupied!")
        #expect(verdicts(OverwriteRule(replaces: false)) == "fill fill fill fill occupied! occupied! occupied!")
        #expect(verdicts(OverwriteRule(replaces: true)) == "fill fill fill fill fill fill fill")
    }
}
