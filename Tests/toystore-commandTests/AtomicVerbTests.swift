import Coordinator
import StateMachines
import Testing

@testable import CommandSupport
@testable import toystore

/// What the verbs do if an operation fails. `atomic-commands.sh` runs them with real nodes.
@Suite(.timeLimit(.minutes(1))) struct AtomicVerbTests {
    @Test(arguments: [["put", "key", "a", "--if-absent", "--quiet"], ["delete", "key", "--if-present"]])
    func `a conditional write without a majority is refused`(_ call: [String]) async throws {
        try await StoringNode.run { node in
            node.refuse(with: .timeout(required: 2, available: 1, outcome: .notApplied))
            let output = await toystoreProgram(call + ["--node", node.address])
            #expect(output.status == .cannotServe && output.complaint.contains("Nothing was written."))
            #expect(node.requests.allSatisfy { if case .atomic = $0 { true } else { false } } && !node.requests.isEmpty)
        }
    }

    @Test func `no plain write follows an atomic one that may have been applied`() async throws {
        try await StoringNode.run { node in
            node.fail(write: 1, with: (.timeout(required: 2, available: 1, outcome: .unknown), isApplied: false))
            let put = await node.toystore("put", "key", "a", "--if-absent")
            #expect(put.status == .unknown && put.complaint.contains("before you repeat") && node.requests.count == 1)
        }
    }

    @Test(arguments: [["increment", "key"], ["put", "key", "a", "--atomic"], ["delete", "key", "--atomic"]])
    func `the exit status tells whether an operation may have been applied`(_ call: [String]) async throws {
        let failures: [(RequestFailure, CommandSupport.ExitStatus, String)] = [
            (.timeout(required: 2, available: 1, outcome: .unknown), .unknown, "before you repeat"),
            (.timeout(required: 2, available: 1, outcome: .notApplied), .cannotServe, "Nothing was written."),
        ]
        for (failure, status, words) in failures {
            try await StoringNode.run { node in
                node.refuse(with: failure)
                let output = await toystoreProgram(call + ["--node", node.address])
                #expect(output.status == status && output.complaint.contains(words), "\(output.complaint)")
                #expect(node.requests.count == 1)
            }
        }
    }

    @Test func `an amount may be negative, wherever the options are`() async throws {
        try await StoringNode.run { node in
            let calls: [([String], Int64)] = [
                (["key"], 1), (["key", "7"], 7), (["key", "-15"], -15), (["key", "-5", "--json"], -5),
                (["--json", "key", "-5"], -5), (["--", "-key", "-5"], -5), (["key", "--", "-5"], -5),
            ]
            for (words, amount) in calls {
                _ = await toystoreProgram(["increment", "--node", node.address] + words)
                let operation: AtomicOperation? =
                    if case .atomic(let sent)? = node.requests.last { sent.operation } else { nil }
                #expect(operation?.change == .increment(amount), "\(words)")
            }
            #expect(node.requests.count == calls.count)
        }
    }
}
