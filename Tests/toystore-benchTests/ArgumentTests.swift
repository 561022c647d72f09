import ArgumentParser
import ClusterLoadGenerator
import Coordinator
import NodeRuntime
import StateMachines
import Testing

@testable import toystore_bench

@Suite("Arguments")
struct ArgumentTests {
    @Test("A duration needs a unit")
    func times() throws {
        let times: [(String, Duration)] = [
            ("10s", .seconds(10)), ("500ms", .milliseconds(500)), ("2m", .seconds(120)), ("1h", .seconds(3600)),
            ("0", .zero),
        ]
        for (text, duration) in times {
            #expect(try TimeArgument(text: text).duration == duration, "\(text)")
        }
        for text in ["", "s", "-1s", "10 s", "366d", "1.5s", "nan", "1e300s", "ms", "1.5", "10"] {
            #expect(throws: ValidationError.self, "\(text)") { try TimeArgument(text: text) }
        }
        #expect(TimeArgument(.seconds(10)).description == "10s")
        #expect(TimeArgument(.milliseconds(1500)).description == "1500ms")
    }

    @Test("A target is a host with a port, or with the default port")
    func targets() {
        let targets: [(String, Endpoint)] = [
            ("localhost", Endpoint(host: "localhost", port: 7400)),
            ("10.0.0.7:81", Endpoint(host: "10.0.0.7", port: 81)),
            ("[::1]:7401", Endpoint(host: "::1", port: 7401)), ("[::1]", Endpoint(host: "::1", port: 7400)),
            ("fe80::1", Endpoint(host: "fe80::1", port: 7400)),
        ]
        for (text, endpoint) in targets {
            #expect(Endpoint(argument: text) == endpoint, "\(text)")
        }
        for text in ["", ":1", "h:", "h:0", "h:65536", "h:x", "http://h:1", "[::1", "[::1]7400"] {
            #expect(Endpoint(argument: text) == nil, "\(text)")
        }
    }

    @Test("Options determine the plan, and a rate makes the loop open")
    func plan() throws {
        let closed = try LoadCommand.parse([]).plan(targets: [])
        #expect(closed.pace == .closed(inFlight: 16) && closed.mix == .even && closed.connections == 12)
        #expect(closed.options == Coordinator.RequestOptions())
        let open = try LoadCommand.parse(
            [
                "--rate", "5000", "--in-flight", "7", "--mix", "10/90", "--keys", "9", "--value-size", "0", "--r",
                "one",
                "--w", "3", "--duration", "3s", "--warmup", "0", "--connections", "2", "--threads", "2", "--seed", "8",
            ]
        ).plan(targets: [])
        #expect(open.pace == .open(rate: 5000, limit: 7) && open.mix.description == "10/90")
        #expect(open.keys == 9 && open.valueByteCount == 0 && open.connections == 2 && open.threads == 2)
        #expect(open.options == Coordinator.RequestOptions(read: .one, write: .count(3)))
        #expect(open.duration == .seconds(3) && open.warmup == .zero && open.seed == 8)
    }

    @Test func `a workload has YCSB's skew and size, unless others are given`() throws {
        let usual = try LoadCommand.parse(["--workload", "a"]).plan(targets: [])
        let other = try LoadCommand.parse(["--workload", "a", "--skew", "0", "--value-size", "20"]).plan(targets: [])
        #expect(usual.skew == 0.99 && usual.valueByteCount == 1000 && other.skew == 0 && other.valueByteCount == 20)
    }

    @Test func `R and W can be local, and the report says so`() throws {
        let plan = try LoadCommand.parse(["--r", "local", "--w", "local"]).plan(targets: [])
        #expect(plan.options == .local && LoadReport.describe(plan).hasSuffix("R local, W local"))
    }

    @Test("The default subcommand is load")
    func defaultCommand() throws {
        #expect(try ToystoreBench.parseAsRoot(["--mix", "put"]) is LoadCommand)
        #expect(try ToystoreBench.parseAsRoot(["ring", "--members", "5"]) is RingCommand)
    }

    @Test(
        "Invalid options are rejected",
        arguments: [
            ["--connections", "0"], ["--mix", "puts"], ["--rate", "0"], ["--keys", "0"], ["--threads", "13"],
            ["--nodes", "0"], ["--target", "h:1", "--nodes", "3"], ["--target", "h:x"], ["--w", "17"],
            ["--durability", "never"], ["--engine", "paper"], ["--duration", "0"], ["--loops", "0"],
        ])
    func refusals(arguments: [String]) {
        #expect(throws: (any Error).self) { try LoadCommand.parse(arguments) }
    }

    @Test(
        "Invalid options for a ring are rejected",
        arguments: ["--partitions=3", "--members=0", "--members=2000", "--millions=0"])
    func ringRefusals(argument: String) {
        #expect(throws: (any Error).self) { try RingCommand.parse([argument]) }
    }
}
