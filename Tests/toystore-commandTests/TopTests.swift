import ClusterMessages
import ProcessOutput
import Testing

@testable import CommandSupport
@testable import toystore

extension MemberStatus {
    /// Creates a member that has all of its data.
    init(named name: String, state: String = "up", gets: Int? = nil) {
        self.init(
            id: name, name: name, address: "10.0.0.1:7400", http: "", zone: "", weight: 100, state: state,
            reachable: true, partitionsOwned: 4, partitionsHeld: 4, answered: true, keys: 7, bytes: 1, hintsPending: 0,
            version: "1.0")
        guard let gets else { return }
        var load = MemberLoad()
        (load.gets, load.p50Microseconds, load.p99Microseconds) = (gets, 850, 12_340)
        (self.load, diskBytes) = (load, 2048)
    }
}

@Suite(.timeLimit(.minutes(1))) struct TopTests {
    private func status(_ members: [MemberStatus]) -> ClusterStatus {
        ClusterStatus(cluster: "toys", epoch: 1, partitions: 4, replicas: 2, self: "a", members: members, transfers: [])
    }

    private func report(from earlier: [MemberStatus], to later: [MemberStatus]) -> LoadReport {
        let start = ContinuousClock.now
        return LoadReport(
            LoadReport.Sample(status: status(later), time: start + .seconds(2)),
            since: LoadReport.Sample(status: status(earlier), time: start), order: .load)
    }

    @Test func `a rate is shown only for a member that has reported twice without a restart`() {
        let report = report(
            from: [.init(named: "restarted", gets: 90), .init(named: "working", gets: 1000)],
            to: [.init(named: "restarted", gets: 5), .init(named: "working", gets: 5000)])
        #expect(
            report.text(for: Screen()) == """
                cluster toys: 2 members, 2 000 gets/s, 0 puts/s, 0 failures/s

                NAME       STATE  GETS/S  PUTS/S  FAILS/S     P50      P99  KEYS     DISK  FREE  HINTS
                working    up      2 000       0        0  850 µs  12.3 ms     7  2.0 KiB     -      0
                restarted  up          -       -        -  850 µs  12.3 ms     7  2.0 KiB     -      0

                """)
    }

    @Test func `a large cluster with extreme counts fits the screen`() {
        let report = report(
            from: (0..<100).map { .init(named: "n\($0)", gets: .min) },
            to: (0..<100).map { .init(named: "n\($0)", gets: .max) })
        let text = report.text(for: Screen(size: Screen.Size(columns: 60, lines: 24)), lines: 24)
        #expect(text.count { $0 == "\n" } <= 24 && text.contains(" more: --sort"))
    }

    @Test func `a member is left out only if the screen has no line for it`() {
        let members = (0..<6).map { MemberStatus(named: "n\($0)", gets: 1) }
        func text(lines: Int) -> String {
            let screen = Screen(size: Screen.Size(columns: 62, lines: lines))
            return report(from: members, to: members).text(for: screen, lines: lines)
        }
        #expect(text(lines: 10).count { $0 == "\n" } == 10 && text(lines: 10).contains("n5"))
        #expect(text(lines: 9).count { $0 == "\n" } == 9 && text(lines: 9).contains("and 2 more"))
    }

    @Test func `the busiest tables share the screen with many members`() {
        var cluster = status((0..<50).map { MemberStatus(named: "n\($0)", gets: 1) })
        cluster.usage = (0..<20).map { DataUsage(.table, name: "t\($0)") }
        let report = LoadReport(LoadReport.Sample(status: cluster, time: .now), since: nil, order: .name)
        let text = report.text(for: Screen(), lines: 24)
        #expect(text.count { $0 == "\n" } <= 24)
        #expect(text.contains("n10 ") && text.contains("table t5 ") && !text.contains("table t6 "))
    }

    @Test(arguments: [19, 20]) func `the status says when it may leave out tables`(count: Int) {
        var cluster = status([MemberStatus(named: "n1", gets: 1)])
        cluster.usage = (0..<count).map { DataUsage(.table, name: "t\($0)") } + [DataUsage(.database, name: "0")]
        #expect(StatusReport(cluster).text(for: Screen()).contains("toystore tables lists all") == (count == 20))
    }

    @Test func `in a pipe, top prints its measurements without codes, and ends`() async throws {
        try await StoringNode.run(json: status([.init(named: "a", gets: 1)]).json) { node in
            let text = await node.toystore("top", "--every", "100ms").text
            #expect(text.split(separator: "\n").count == 3 && !text.contains("\u{1B}"))
            let lines = await node.toystore("top", "--every", "100ms", "--count", "2", "--json").text.split(
                separator: "\n")
            #expect(lines.count == 2 && lines.allSatisfy { $0.contains(#""getsPerSecond":0"#) })
        }
    }
}
