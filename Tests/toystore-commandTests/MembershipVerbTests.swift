import ClusterMessages
import FoundationEssentials
import StateMachines
import Synchronization
import Testing

@testable import CommandSupport
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct MembershipVerbTests {
    /// A node that gives these answers to commits, one after another, and notes the requests.
    private final class Operators: Sendable {
        let requests = Mutex<[String]>([])
        private let commits: Mutex<[String]>
        private let more: String

        init(commits: [String], more: String = "") {
            self.commits = Mutex(commits)
            self.more = more
        }

        func answer(_ request: ClusterRequest) -> String {
            switch request {
            case .plan(let json):
                requests.withLock { $0.append(String(buffer: json)) }
                return Canned.answer("planned", Canned.plan("first", more: more))
            case .commit(let json):
                requests.withLock { $0.append(String(buffer: json)) }
                return commits.withLock { $0.isEmpty ? "{}" : $0.removeFirst() }
            default:
                return Canned.status()
            }
        }

        /// The requests without blanks.
        var log: [String] { requests.withLock { $0.map { $0.filter { !$0.isWhitespace } } } }
    }

    @Test func `a plan shows what moves, and changes nothing`() async throws {
        let operators = Operators(commits: [])
        try await StoringNode.run(answering: operators.answer) { node in
            let shown = await node.toystore("plan", "--remove", "bo", "--weight", "ann=200")
            #expect(
                shown.text == """
                    remove bo, b

                    FROM  TO    PARTITIONS     SIZE
                    ann   cleo           3  1.5 KiB

                    1.5 KiB move in about 1 m 15 s; meanwhile, no key is lost if 1 member loses its data
                    warning: look
                    nothing has changed; to apply this, add --commit, or run
                      toystore commit first

                    """, "\(shown.complaint)")
            #expect(operators.log == [#"{"changes":[{"remove":"bo"},{"of":"ann","weight":200}]}"#])
        }
    }

    @Test func `on a terminal, a person decides whether a plan is applied`() async throws {
        let operators = Operators(commits: [
            Canned.answer("outdated", Canned.plan("second")), Canned.answer("applied", Canned.plan("second")),
        ])
        try await StoringNode.run(answering: operators.answer) { node in
            let declined = await node.toystore("plan", "--remove", "bo", terminal: true, answers: ["n"])
            #expect(declined.status == .no && declined.text.hasSuffix("warning: look\n"))
            #expect(declined.complaint == "Apply these changes? [y/N] toystore: nothing has changed\n")
            #expect(await node.toystore("plan", "--remove", "bo", terminal: true, answers: []).status == .no)
            #expect(operators.log.allSatisfy { $0.hasPrefix(#"{"changes""#) })

            let applied = await node.toystore("plan", "--remove", "bo", terminal: true, answers: ["y", "yes"])
            #expect(
                applied.status == .success
                    && applied.text.hasSuffix("look\napplied; toystore wait shows the progress\n"))
            #expect(applied.complaint.components(separatedBy: "[y/N]").count == 3, "the new plan needs another answer")
            #expect(operators.log.suffix(2) == [#"{"force":[],"plan":"first"}"#, #"{"force":[],"plan":"second"}"#])
        }
    }

    @Test func `nobody is asked without a terminal, about JSON, or about a plan with risks`() async throws {
        let risk = #","refused":[{"risk":"last-copy","detail":"data may be lost"}]"#
        let operators = Operators(commits: [], more: risk)
        try await StoringNode.run(answering: operators.answer) { node in
            let json = await node.toystore("plan", "--remove", "bo", "--json", terminal: true, answers: ["y"])
            #expect(json.status == .success && json.text.hasPrefix("{") && json.complaint.isEmpty)
            let command = "  toystore commit --force last-copy first\n"
            let risky = await node.toystore("plan", "--remove", "bo", terminal: true, answers: ["y"])
            #expect(
                risky.text.hasSuffix("add --commit --force last-copy, or run\n\(command)") && risky.complaint.isEmpty)
            let arguments = ["plan", "--remove", "bo", "--force", "last-copy"]
            let environment = ["TOYSTORE_NODE": node.address]
            let piped = await toystoreProgram(arguments, answers: ["y"], environment: environment)
            #expect(piped.text.hasSuffix("add --commit, or run\n\(command)") && piped.complaint.isEmpty)
            let asked = await toystoreProgram(arguments, terminal: true, answers: ["n"], environment: environment)
            #expect(asked.complaint.hasPrefix("Apply these changes?"))
        }
    }

    @Test func `a removal is planned and applied, with a new plan if the members have changed meanwhile`() async throws
    {
        let new = Canned.answer("outdated", Canned.plan("second"))
        let operators = Operators(commits: [new, Canned.answer("applied", Canned.plan("second"))])
        try await StoringNode.run(answering: operators.answer) { node in
            let shown = await node.toystore("remove", "bo")
            #expect(
                shown.status == .success
                    && shown.text.hasSuffix("applied; toystore wait shows the progress\n"))
            #expect(
                operators.log == [
                    #"{"changes":[{"remove":"bo"}]}"#, #"{"force":[],"plan":"first"}"#,
                    #"{"force":[],"plan":"second"}"#,
                ])
        }
    }

    @Test func `zones and admissions are changes like others`() async throws {
        let operators = Operators(commits: [Canned.answer("applied", Canned.plan("first"))])
        try await StoringNode.run(answering: operators.answer) { node in
            _ = await node.toystore("plan", "--zone", "ann=", "--zone", "bo=b=c", "--admit", "cleo")
            #expect(await node.toystore("zone", "bo", "b").status == .success)
            #expect(
                operators.log == [
                    #"{"changes":[{"of":"ann","zone":""},{"of":"bo","zone":"b=c"},{"admit":"cleo"}]}"#,
                    #"{"changes":[{"of":"bo","zone":"b"}]}"#, #"{"force":[],"plan":"first"}"#,
                ])
            #expect(await node.toystore("plan", "--zone", "bo").status == .usage)
        }
    }

    @Test func `commit applies only the plan that was shown`() async throws {
        let operators = Operators(commits: [
            Canned.answer("outdated", Canned.plan("second")), Canned.answer("applied", Canned.plan("second")),
        ])
        try await StoringNode.run(answering: operators.answer) { node in
            let late = await node.toystore("commit", "first")
            #expect(late.status == .no && late.text.hasPrefix("remove bo"))
            #expect(late.complaint.hasSuffix("toystore commit second\n") && operators.log.count == 1)
            #expect(await node.toystore("commit", "second").status == .success)
            #expect(Commit.command(for: "-A") == "toystore commit -- -A")
            _ = await node.toystore("replace", "bo", "cleo")
            #expect(operators.log.contains(#"{"changes":[{"replace":"bo","with":"cleo"}]}"#))
        }
    }

    @Test func `accepted risks do not apply to a new plan`() async throws {
        let operators = Operators(commits: [Canned.answer("outdated", Canned.plan("second"))])
        try await StoringNode.run(answering: operators.answer) { node in
            #expect(await node.toystore("remove", "bo", "--force", "last-copy").status == .no)
            #expect(operators.log.last == #"{"force":["last-copy"],"plan":"first"}"#)
        }
    }

    @Test func `a refused change names the risks and how to accept them`() async throws {
        let risk = #","refused":[{"risk":"last-copy","detail":"data may be lost"}]"#
        let operators = Operators(commits: [Canned.answer("refused", Canned.plan("first", more: risk))])
        try await StoringNode.run(answering: operators.answer) { node in
            let shown = await node.toystore("weight", "ann", "200")
            #expect(shown.status == .no && shown.text.isEmpty)
            #expect(
                shown.complaint
                    == "toystore: the reason\ndata may be lost: accept this with --force last-copy\n")
        }
    }

    @Test(arguments: [("invalid", Int32(2)), ("failed", 3), ("not-ready", 3), ("outdated", 1)])
    func `the exit status says what went wrong`(outcome: String, status: Int32) async throws {
        let commits = [String](repeating: Canned.answer(outcome, Canned.plan("next")), count: 5)
        let operators = Operators(commits: commits)
        try await StoringNode.run(answering: operators.answer) { node in
            #expect(await node.toystore("remove", "bo").status.rawValue == status)
        }
    }

    @Test func `a departure can be cancelled, unless it is too late`() async throws {
        let operators = Operators(commits: [Canned.answer("too-late")])
        try await StoringNode.run(answering: operators.answer) { node in
            let shown = await node.toystore("leave", "--cancel", "bo")
            #expect(shown.status == .no && shown.complaint == "toystore: the reason\n")
            #expect(operators.log.first == #"{"changes":[{"stay":"bo"}]}"#)
            #expect(await node.toystore("leave", "--cancel", "--stop", "bo").status == .usage)
        }
    }

    @Test func `wait ends when all members have their partitions`() async throws {
        let answers = Mutex([Canned.status(held: 1, state: "joining"), Canned.status(held: 3)])
        try await StoringNode.run(
            answering: { _ in answers.withLock { $0.isEmpty ? Canned.status() : $0.removeFirst() } },
            { node in
                let waited = await node.toystore("wait")
                #expect(waited.status == .success && waited.text.isEmpty)
                #expect(waited.complaint.hasPrefix("25 % done: cleo is joining 25 %\nmoved 4 partitions, in "))
            })
        try await StoringNode.run(json: Canned.status(state: "waiting")) { node in
            #expect(await node.toystore("wait").status == .success, "an operator ends that")
        }
        try await StoringNode.run(json: Canned.status(held: 1)) { node in
            let late = await node.toystore("wait", "--at-most", "1ms")
            #expect(late.status == .cannotServe)
            #expect(late.complaint.hasSuffix("toystore: still waiting: cleo is up, receiving 0 %\n"))
        }
    }

    @Test(arguments: [("up", 3), ("waiting", 2), ("removed", 2)])
    func `wait waits for a number of members`(state: String, count: Int) async throws {
        try await StoringNode.run(json: Canned.status(state: state)) { node in
            #expect(await node.toystore("wait", "--members", "\(count)").status == .success)
            let late = await node.toystore("wait", "--members", "\(count + 1)", "--at-most", "1ms")
            #expect(late.status == .cannotServe && late.complaint.hasSuffix("has \(count) of \(count + 1) members\n"))
        }
    }

    @Test func `with a limit, wait waits for a node that has yet to start`() async {
        let late = await toystoreProgram(["wait", "--at-most", "1ms", "--node", "127.0.0.1:1"])
        #expect(late.status == .cannotServe && late.complaint.contains("toystore: still waiting: cannot get"))
    }

    @Test(arguments: [true, false])
    func `a person is asked before a member is removed only if it is running`(isRunning: Bool) async throws {
        try await StoringNode.run(answering: { request in
            switch request {
            case .plan: Canned.answer("planned", Canned.plan("first"))
            case .commit: Canned.answer("applied", Canned.plan("first"))
            default: Canned.status(down: isRunning ? [] : ["bo"])
            }
        }) { node in
            let shown = await node.toystore("remove", "bo", terminal: true, answers: ["n"])
            #expect(shown.complaint.contains("[y/N]") == isRunning && shown.status == (isRunning ? .no : .success))
        }
    }

    @Test(arguments: [["bo"], ["bo", "cleo"]])
    func `a removal says what tables need if a majority may be gone`(down: [String]) async throws {
        try await StoringNode.run(answering: { request in
            switch request {
            case .plan: Canned.answer("planned", Canned.plan("first"))
            case .commit: Canned.answer("applied", Canned.plan("first"))
            default: Canned.status(down: down)
            }
        }) { node in
            let shown = await node.toystore("remove", "bo")
            #expect(shown.status == .success)
            #expect(shown.complaint.contains("repair --accept-loss") == (down.count == 2))
        }
    }

    @Test func `wait waits for members that are down, and names them`() async throws {
        let down = Canned.status(down: ["bo", "cleo"])
        let advice = "bo, cleo cannot be reached: start or remove them\n"
        try await StoringNode.run(json: down) { node in
            let late = await node.toystore("wait", "--at-most", "1ms")
            #expect(late.status == .cannotServe && late.complaint.hasSuffix("toystore: still waiting: \(advice)"))
        }
        var fresh = try JSONDecoder().decode(ClusterStatus.self, from: Data(Canned.status().utf8))
        fresh.members[1].answered = false
        try await StoringNode.run(json: fresh.json) { node in
            let late = await node.toystore("wait", "--at-most", "1ms")
            #expect(late.status == .cannotServe && late.complaint.hasSuffix("still waiting: no answer from bo\n"))
        }
        let answers = Mutex([down])
        try await StoringNode.run(
            answering: { _ in answers.withLock { $0.popLast() ?? Canned.status() } },
            { node in
                let waited = await node.toystore("wait")
                #expect(waited.status == .success && waited.complaint.hasPrefix("waiting: \(advice)all members have"))
            })
    }

    @Test(arguments: ["catchup", "unready"])
    func `wait waits for a member that does not vote yet`(kind: String) async throws {
        var status = try JSONDecoder().decode(ClusterStatus.self, from: Data(Canned.status().utf8))
        status.members[1].problems = [HealthProblem(kind: kind, message: "bo is behind")]
        try await StoringNode.run(json: status.json) { node in
            let late = await node.toystore("wait", "--at-most", "1ms")
            #expect(late.status == .cannotServe && late.complaint.hasSuffix("still waiting: bo is behind\n"))
        }
    }

    @Test(arguments: [[], [Canned.status(held: 1)], [Canned.status(), Canned.status(down: ["cleo"])]])
    func `wait does not trust reports that may be older than the end of a handover`(earlier: [String]) async throws {
        var behind = try JSONDecoder().decode(ClusterStatus.self, from: Data(Canned.status().utf8))
        behind.members[1].problems = [HealthProblem(kind: "catchup", message: "bo is behind")]
        let answers = Mutex(earlier + [Canned.status(), behind.json])
        try await StoringNode.run(
            answering: { _ in answers.withLock { $0.isEmpty ? Canned.status() : $0.removeFirst() } },
            { node in
                let waited = await node.toystore("wait")
                #expect(waited.status == .success && answers.withLock(\.isEmpty))
            })
    }

    @Test func `a change does not wait for a member that is down if the data has moved`() async throws {
        try await StoringNode.run(answering: { request in
            switch request {
            case .plan: Canned.answer("planned", Canned.plan("first"))
            case .commit: Canned.answer("applied", Canned.plan("first"))
            default: Canned.status(down: ["cleo"])
            }
        }) { node in
            let shown = await node.toystore("remove", "bo", "--wait")
            #expect(shown.status == .success)
            #expect(shown.complaint.hasSuffix("\ncleo cannot be reached: start or remove it\n"))
        }
    }
}
