import ArgumentParser
import FoundationEssentials
import Testing

@testable import CommandSupport
@testable import toystore

/// Rules for all verbs. The parser lists them, so a new verb is tested without a change here.
@Suite(.timeLimit(.minutes(1))) struct EveryVerbTests {
    private struct Failure: Decodable {
        let failure: String
        let exitStatus: Int32
    }

    private static let verbs: [[String]] = Toystore.configuration.subcommands.flatMap { verb in
        let nested = verb.configuration.subcommands.map { [verb._commandName, $0._commandName] }
        return nested.isEmpty ? [[verb._commandName]] : nested
    }
    /// The verbs that only use files.
    private static let local = [["secret"], ["ca"], ["archive"]]

    /// Valid arguments for the verbs that need any.
    private static let arguments = [
        "get": ["k"], "put": ["k", "v"], "delete": ["k"], "locate": ["k"], "explain": ["k"], "plan": ["--leave", "a"],
        "commit": ["p"], "leave": ["a"], "remove": ["a"], "replace": ["a", "b"], "weight": ["a", "1"],
        "zone": ["a", "z"], "export": ["-"], "increment": ["k"], "watch": ["k"],
    ]

    @Test(arguments: verbs)
    func `the help of a verb offers --json and --node`(_ verb: [String]) async {
        let help = await toystoreProgram(verb + ["--help"])
        #expect(help.status == .success && help.text.contains("  --json "))
        #expect(help.text.contains("  --node ") != Self.local.contains(verb))
    }

    @Test(arguments: verbs)
    func `a wrong call ends with 2, and with --json says so as JSON`(_ verb: [String]) async throws {
        let output = await toystoreProgram(verb + ["--json", "--no-such-option"])
        #expect(output.status == .usage && output.text.isEmpty)
        #expect(try JSONDecoder().decode(Failure.self, from: Data(output.complaint.utf8)).exitStatus == 2)
    }

    @Test(arguments: verbs)
    func `without a cluster, a verb fails with nothing but JSON on the standard error`(_ verb: [String]) async throws {
        let output = await toystoreProgram(
            verb + Self.arguments[verb[0], default: []] + ["--json", "--node", "127.0.0.1:1"])
        let lacksArguments = Self.arguments[verb[0]] == nil && output.status == .usage
        #expect((output.status == .cannotServe || lacksArguments) && output.text.isEmpty)
        let report = try JSONDecoder().decode(Failure.self, from: Data(output.complaint.utf8))
        #expect(report.exitStatus == output.status.rawValue && !report.failure.isEmpty)
    }

    @Test func `every verb is in a group of the help`() {
        #expect(Toystore.configuration.ungroupedSubcommands.isEmpty)
    }
}
