import ArgumentParser
import ClusterLoadGenerator
import Coordinator
import Foundation
import Testing

@testable import toystore_bench

@Suite("Output")
struct ReportTests {
    @Test("Numbers are grouped and rounded, and have a suitable unit")
    func figures() {
        #expect(Figure.fixed(1234.567, digits: 1) == "1,234.6")
        #expect(Figure.fixed(.infinity, digits: 1) == "–")
        let latencies: [(Double, String)] = [
            (0.5, "0.50 µs"), (9.99, "9.99 µs"), (87.25, "87.3 µs"), (870, "870 µs"), (999.7, "1.00 ms"),
            (12_340, "12.3 ms"), (123_400, "123 ms"), (3_100_000, "3.10 s"),
        ]
        for (microseconds, text) in latencies {
            #expect(Figure.latency(microseconds) == text)
        }
    }

    @Test("The progress line shows the last second")
    func progress() {
        let nothing = LoadProgress()
        #expect(
            ProgressLine.line("measuring", seconds: 3, nothing, since: nothing)
                == "measuring, 3 s: 0 requests/s, 0 in flight")
    }

    @Test func `the chart shows a stall of one second in a long run`() {
        var timeline = LoadTimeline()
        for second in 0..<120 where second != 5 { timeline.count(at: Int64(second) * 1_000_000_000, latency: 1000) }
        let notes = TimelineChart(seconds: timeline.seconds).notes
        #expect(notes[0].1 == "██_" + String(repeating: "█", count: 57) + "  0 to 1, the worst of each 2 s")
    }

    @Test func `reads must be current if their quorums meet, and no fallback can have counted`() {
        func holds(_ options: RequestOptions, members: Int = 3, isLocal: Bool = false) -> Bool {
            QuorumPromise(options: options, members: members, replicas: 3, hasLocalDefaults: isLocal).holds
        }
        #expect(holds(RequestOptions()) && !holds(RequestOptions(), members: 5))
        #expect(holds(RequestOptions(read: .one, write: .all)) && !holds(RequestOptions(read: .one)))
        #expect(holds(RequestOptions(sloppy: false), members: 5))
        #expect(!holds(.local) && !holds(RequestOptions(), isLocal: true))
    }

    @Test("The processor's name is found, if there is one")
    func processor() {
        #expect(MachineDescription.model(in: "processor\t: 0\nmodel name\t: A: B\nmodel name\t: C\n") == "A: B")
        #expect(MachineDescription.model(in: "") == "unknown")
    }

    @Test("The ring's figures are printed for each size, as text and as JSON")
    func ring() throws {
        let command = try RingCommand.parse(["--members", "1", "--members", "5", "--millions", "1"])
        let report = RingReport(
            partitions: 16, machine: MachineDescription(cores: 2, model: "m"),
            rows: [RingReport.Row(members: 1234, tokenNanoseconds: 5.04, keyNanoseconds: 40, buildMilliseconds: 13)])
        #expect(command.memberCounts == [1, 5])
        #expect(
            report.text == """
                members  token → owners  key → owners    build
                1,234            5.0 ns       40.0 ns  13.0 ms

                partitions: 16
                machine: 2 cores, m

                """)
        #expect(try JSONDecoder().decode(RingReport.self, from: Data(report.json.utf8)).rows[0].members == 1234)
    }

    @Test(
        "A report says what is wrong if one kind of request was never answered, or if a node was lost",
        arguments: [
            (3, 5, "[]", nil), (0, 5, "[]", "no put was answered"), (0, 0, "[]", "no request was answered"),
            (3, 5, #"["n:1"]"#, "n:1 no longer answered at the end"),
        ] as [(Int, Int, String, String?)])
    func flaws(puts: Int, gets: Int, lostNodes: String, expected: String?) throws {
        #expect(try report(puts: puts, gets: gets, lostNodes: lostNodes).flaw?.description == expected)
    }

    @Test func `a run fails if most requests of a kind have, and the report names the reason`() throws {
        #expect(try report(puts: 595, failures: #""busy": 595"#).flaw == nil)
        let flaw = try report(puts: 595, failures: #""busy": 13455"#).flaw
        #expect(flaw?.description == "most puts have failed: busy 13,455")
    }

    @Test(arguments: ["true", "false", "null"])
    func `a wrong value is always a flaw, and an old one only against a promise`(promise: String) throws {
        func report(wrong: Int, old: Int) throws -> LoadReport {
            try self.report(
                adding:
                    #""faults": {"wrong": \#(wrong), "missing": 0, "old": \#(old)}, "readsMustBeCurrent": \#(promise),"#
            )
        }
        #expect(try report(wrong: 1, old: 0).flaw != nil && report(wrong: 0, old: 0).flaw == nil)
        let old = try report(wrong: 0, old: 1)
        #expect(
            (old.flaw != nil) == (promise == "true") && old.text.contains("the quorums allow") == (promise != "true"))
    }

    private func report(
        puts: Int = 3, gets: Int = 5, lostNodes: String = "[]", failures: String = #""timeout": 1"#,
        adding fields: String = ""
    ) throws
        -> LoadReport
    {
        let json = """
            {"cluster": "", "load": "", "machine": {"cores": 2, "model": "m"}, "seconds": 1, "unsent": 0, "absent": 0,
             "prefix": "", "units": {}, "unknown": 0, "mostUnknownOfOneConnection": 0, "longestGap": 0, \(fields)
             "unwrittenKeys": 0, "cpuSeconds": 1, "nodesInProcess": false, "lostNodes": \(lostNodes), "operations": [
              {"name": "put", "operations": \(puts), "perSecond": 1, "failures": {\(failures)}},
              {"name": "get", "operations": \(gets), "perSecond": 1, "failures": {}}]}
            """
        return try JSONDecoder().decode(LoadReport.self, from: Data(json.utf8))
    }
}
