import Coordinator
import NodeCore
import StateMachines
import Testing
import WireFormat

@testable import CommandSupport
@testable import toystore

/// What the verbs do if an operation is not atomic, or fails. `atomic-commands.sh` runs them with real nodes.
@Suite(.timeLimit(.minutes(1))) struct AtomicVerbTests {
    private static let rejection = RequestFailure.refused(.request, .invalid("put"))

    @Test(arguments: [false, true])
    func `a conditional write that cannot be atomic is plain, and says so`(isEarlierRelease: Bool) async throws {
        try await StoringNode.run { node in
            if isEarlierRelease {
                for number in [1, 3] { node.fail(write: number, with: (Self.rejection, isApplied: false)) }
            }
            let put = await node.toystore("put", "key", "a", "--if-absent")
            #expect(put.status == .success && put.text == "stored “key”: 1 B\n" && put.complaint.contains("not atomic"))
            #expect(await node.toystore("get", "key").text == "a")
            let delete = await node.toystore("delete", "key", "--if-present", "--json")
            #expect(delete.text.contains("\"atomic\" : false") && delete.complaint.isEmpty)
            let plain = await node.toystore("put", "key", "a", "--json")
            #expect(plain.status == .success && !plain.text.contains("atomic"))
        }
    }

    @Test func `no plain write follows an atomic one that may have been applied`() async throws {
        try await StoringNode.run { node in
            node.fail(write: 1, with: (.timeout(required: 2, available: 1, outcome: .unknown), isApplied: false))
            let put = await node.toystore("put", "key", "a", "--if-absent")
            #expect(put.status == .cannotServe && put.complaint.contains("may or may not") && node.requests.count == 1)
        }
    }

    @Test(arguments: [["increment", "key"], ["put", "key", "a", "--atomic"], ["delete", "key", "--atomic"]])
    func `the exit status tells whether an operation may have been applied`(_ call: [String]) async throws {
        let failures: [(RequestFailure, CommandSupport.ExitStatus, String)] = [
            (.timeout(required: 2, available: 1, outcome: .unknown), .unknown, "before you repeat"),
            (.timeout(required: 2, available: 1, outcome: .notApplied), .cannotServe, "Nothing was written."),
            (Self.rejection, .cannotServe, "upgrade all members"),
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
