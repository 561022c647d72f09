import FoundationEssentials
import NodeCore
import StateMachines
import Synchronization
import Testing
import WireFormat

@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct MembershipVerbTests {
    private static func plan(_ token: String, more: String = "") -> String {
        """
        {"plan":"\(token)","changes":[{"remove":"b"}],"bytesTotal":1536,"etaSeconds":75,"failuresTolerated":1,"warnings":["look"],
         "moves":[{"from":"a","to":"c","partitions":3,"bytes":1536}]\(more)}
        """
    }

    private static func answer(_ outcome: String, _ plan: String? = nil) -> String {
        #"{"outcome":"\#(outcome)","detail":"the reason"\#(plan.map { #","plan":\#($0)"# } ?? "")}"#
    }

    private static func status(
        held: Int = 4, state: String = "up", address: String? = nil, down: [String] = [], id: String = "c",
        own: String = "a"
    ) -> String {
        func member(_ id: String, _ name: String, held: Int = 4, state: String = "up") -> MemberStatus {
            MemberStatus(
                id: id, name: name, address: address ?? "\(name):7400", http: "", zone: "", weight: 100, state: state,
                reachable: !down.contains(name), partitionsOwned: 4, partitionsHeld: held, answered: true, keys: 1,
                bytes: 1,
                hintsPending: 0, version: "1.0")
        }
        return ClusterStatus(
            cluster: "toys", epoch: 9, partitions: 4, replicas: 2, self: own,
            members: [member("a", "ann"), member("b", "bo"), member(id, "cleo", held: held, state: state)],
            transfers: []
        ).json
    }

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
                return MembershipVerbTests.answer("planned", MembershipVerbTests.plan("first", more: more))
            case .commit(let json):
                requests.withLock { $0.append(String(buffer: json)) }
                return commits.withLock { $0.isEmpty ? "{}" : $0.removeFirst() }
            default:
                return MembershipVerbTests.status()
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
            Self.answer("outdated", Self.plan("second")), Self.answer("applied", Self.plan("second")),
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
        let new = Self.answer("outdated", Self.plan("second"))
        let operators = Operators(commits: [new, Self.answer("applied", Self.plan("second"))])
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
        let operators = Operators(commits: [Self.answer("applied", Self.plan("first"))])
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
            Self.answer("outdated", Self.plan("second")), Self.answer("applied", Self.plan("second")),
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
        let operators = Operators(commits: [Self.answer("outdated", Self.plan("second"))])
        try await StoringNode.run(answering: operators.answer) { node in
            #expect(await node.toystore("remove", "bo", "--force", "last-copy").status == .no)
            #expect(operators.log.last == #"{"force":["last-copy"],"plan":"first"}"#)
        }
    }

    @Test func `a refused change names the risks and how to accept them`() async throws {
        let risk = #","refused":[{"risk":"last-copy","detail":"data may be lost"}]"#
        let operators = Operators(commits: [Self.answer("refused", Self.plan("first", more: risk))])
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
        let commits = [String](repeating: Self.answer(outcome, Self.plan("next")), count: 5)
        let operators = Operators(commits: commits)
        try await StoringNode.run(answering: operators.answer) { node in
            #expect(await node.toystore("remove", "bo").status.rawValue == status)
        }
    }

    @Test(arguments: ["left", "up"])
    func `a process is stopped once its member has left, unless the member stays`(last: String) async throws {
        let waiting = #"{"outcome":"not-ready","detail":"it has 2 partitions"}"#
        let answers = Mutex([waiting, waiting, #"{"outcome":"applied","detail":"it stops"}"#])
        let states = Mutex(["up", "up", "leaving"])
        let address = Mutex("")
        let plan =
            #"{"plan":"p","changes":[{"leave":"c"}],"bytesTotal":0,"failuresTolerated":1,"warnings":[],"moves":[]}"#
        try await StoringNode.run(answering: { request in
            switch request {
            case .plan: Self.answer("planned", plan)
            case .commit: Self.answer("applied", plan)
            case .stop: answers.withLock { $0.isEmpty ? "{}" : $0.removeFirst() }
            default:
                Self.status(
                    state: states.withLock { $0.isEmpty ? last : $0.removeFirst() }, address: address.withLock { $0 },
                    own: "c")
            }
        }) { node in
            address.withLock { $0 = node.address }
            let shown = await node.toystore("leave", "--stop", "cleo")
            #expect(shown.text.hasPrefix("cleo leaves, c\n"), "\(shown.complaint)")
            if last == "left" {
                #expect(shown.status == .success)
                #expect(shown.complaint == "cleo: it has 2 partitions (0 %)\ncleo has left, and stops\n")
            } else {
                #expect(
                    shown.status == .no && shown.complaint.hasSuffix("its departure was cancelled, or is held back\n"))
            }
        }
    }

    @Test(arguments: [("up", [], true), ("up", ["bo"], false), ("removed", [], false)] as [(String, [String], Bool)])
    func `a departure that was never seen counts as cancelled, once the member must have heard of it`(
        state: String, down: [String], isCancelled: Bool
    ) throws {
        let status = try JSONDecoder().decode(
            ClusterStatus.self, from: Data(Self.status(state: state, down: down, own: "c").utf8))
        var watch = CancellationWatch()
        let verdicts = (0...CancellationWatch.patience).map { _ in watch.isCancelled(by: status) }
        #expect(verdicts == Array(repeating: false, count: CancellationWatch.patience) + [isCancelled])
    }

    @Test func `a member that has left can be stopped by the first digits of its ID`() async throws {
        let address = Mutex("")
        try await StoringNode.run(answering: { request in
            switch request {
            case .stop: #"{"outcome":"applied","detail":"it stops"}"#
            case .plan: Self.answer("invalid")
            default: Self.status(state: "left", address: address.withLock { $0 }, id: "c0ffee42", own: "c0ffee42")
            }
        }) { node in
            address.withLock { $0 = node.address }
            let shown = await node.toystore("leave", "--stop", "C0FF")
            #expect(shown.status == .success && shown.complaint == "cleo has left, and stops\n")
            #expect(await node.toystore("leave", "--stop", "c0f").status == .usage)
        }
    }

    @Test func `a node that has taken the address of a former member is not asked to stop`() async throws {
        let address = Mutex("")
        let stops = Mutex(0)
        try await StoringNode.run(answering: { request in
            guard case .stop = request else { return Self.status(state: "left", address: address.withLock { $0 }) }
            stops.withLock { $0 += 1 }
            return #"{"outcome":"applied","detail":"it stops"}"#
        }) { node in
            address.withLock { $0 = node.address }
            let shown = await node.toystore("leave", "--stop", "cleo")
            #expect(shown.status == .no && shown.complaint.contains("another node runs at its address"))
            #expect(stops.withLock { $0 } == 0)
        }
    }

    @Test func `a member that cannot be stopped does not keep the others running`() async throws {
        let address = Mutex("")
        try await StoringNode.run(answering: { request in
            if case .stop = request { return #"{"outcome":"applied","detail":"it stops"}"# }
            let text = Self.status(state: "left", address: address.withLock { $0 }, own: "c")
            guard var status = try? JSONDecoder().decode(ClusterStatus.self, from: Data(text.utf8)) else { return "" }
            (status.members[1].state, status.members[1].address) = ("left", "no address")
            return status.json
        }) { node in
            address.withLock { $0 = node.address }
            let shown = await node.toystore("leave", "--stop", "bo", "cleo")
            #expect(
                shown.status != .success && shown.complaint.hasPrefix("cleo has left, and stops\n"),
                "\(shown.complaint)")
        }
    }

    @Test func `a name means the present member, also beside the ID of a former one with that name`() async throws {
        try await StoringNode.run(answering: { request in
            if case .plan = request { return Self.answer("invalid") }
            let text = Self.status(state: "left", address: "no address", id: "c0ffee42")
            guard var status = try? JSONDecoder().decode(ClusterStatus.self, from: Data(text.utf8)) else { return "" }
            status.members[1].name = "cleo"
            return status.json
        }) { node in
            let shown = await node.toystore("leave", "--stop", "cleo", "c0ffee42")
            #expect(shown.complaint == "toystore: the reason\n")
        }
    }

    @Test func `the wait for a member does not need the node that was asked first`() async throws {
        let stops = Mutex([#"{"outcome":"not-ready","detail":"wait"}"#, #"{"outcome":"applied","detail":"it stops"}"#])
        let plan =
            #"{"plan":"p","changes":[{"leave":"c"}],"bytesTotal":0,"failuresTolerated":1,"warnings":[],"moves":[]}"#
        try await StoringNode.run(answering: { request in
            if case .stop = request {
                stops.withLock { $0.removeFirst() }
            } else {
                Self.status(state: "leaving", own: "c")
            }
        }) { leaver in
            try await StoringNode.run(answering: { request in
                switch request {
                case .plan: Self.answer("planned", plan)
                case .commit: Self.answer("applied", plan)
                default: stops.withLock { $0.count } == 2 ? Self.status(address: leaver.address) : "stopped"
                }
            }) { first in
                let shown = await first.toystore("leave", "--stop", "cleo")
                #expect(shown.status == .success, "\(shown.complaint)")
            }
        }
    }

    @Test func `a departure can be cancelled, unless it is too late`() async throws {
        let operators = Operators(commits: [Self.answer("too-late")])
        try await StoringNode.run(answering: operators.answer) { node in
            let shown = await node.toystore("leave", "--cancel", "bo")
            #expect(shown.status == .no && shown.complaint == "toystore: the reason\n")
            #expect(operators.log.first == #"{"changes":[{"stay":"bo"}]}"#)
            #expect(await node.toystore("leave", "--cancel", "--stop", "bo").status == .usage)
        }
    }

    @Test func `wait ends when all members have their partitions`() async throws {
        let answers = Mutex([Self.status(held: 1, state: "joining"), Self.status(held: 3)])
        try await StoringNode.run(
            answering: { _ in answers.withLock { $0.isEmpty ? Self.status() : $0.removeFirst() } },
            { node in
                let waited = await node.toystore("wait")
                #expect(waited.status == .success && waited.text.isEmpty)
                #expect(waited.complaint.hasPrefix("25 % done: cleo is joining 25 %\nmoved 4 partitions, in "))
            })
        try await StoringNode.run(json: Self.status(state: "waiting")) { node in
            #expect(await node.toystore("wait").status == .success, "an operator ends that")
        }
        try await StoringNode.run(json: Self.status(held: 1)) { node in
            let late = await node.toystore("wait", "--at-most", "1ms")
            #expect(late.status == .cannotServe)
            #expect(late.complaint.hasSuffix("toystore: still waiting: cleo is up, receiving 0 %\n"))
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
            case .plan: Self.answer("planned", Self.plan("first"))
            case .commit: Self.answer("applied", Self.plan("first"))
            default: Self.status(down: isRunning ? [] : ["bo"])
            }
        }) { node in
            let shown = await node.toystore("remove", "bo", terminal: true, answers: ["n"])
            #expect(shown.complaint.contains("[y/N]") == isRunning && shown.status == (isRunning ? .no : .success))
        }
    }

    @Test func `wait waits for members that are down, and names them`() async throws {
        let down = Self.status(down: ["bo", "cleo"])
        let advice = "bo, cleo cannot be reached: start or remove them\n"
        try await StoringNode.run(json: down) { node in
            let late = await node.toystore("wait", "--at-most", "1ms")
            #expect(late.status == .cannotServe && late.complaint.hasSuffix("toystore: still waiting: \(advice)"))
        }
        var fresh = try JSONDecoder().decode(ClusterStatus.self, from: Data(Self.status().utf8))
        fresh.members[1].answered = false
        try await StoringNode.run(json: fresh.json) { node in
            let late = await node.toystore("wait", "--at-most", "1ms")
            #expect(late.status == .cannotServe && late.complaint.hasSuffix("still waiting: no answer from bo\n"))
        }
        let answers = Mutex([down])
        try await StoringNode.run(
            answering: { _ in answers.withLock { $0.popLast() ?? Self.status() } },
            { node in
                let waited = await node.toystore("wait")
                #expect(waited.status == .success && waited.complaint.hasPrefix("waiting: \(advice)all members have"))
            })
    }

    @Test func `a change does not wait for a member that is down if the data has moved`() async throws {
        try await StoringNode.run(answering: { request in
            switch request {
            case .plan: Self.answer("planned", Self.plan("first"))
            case .commit: Self.answer("applied", Self.plan("first"))
            default: Self.status(down: ["cleo"])
            }
        }) { node in
            let shown = await node.toystore("remove", "bo", "--wait")
            #expect(shown.status == .success)
            #expect(shown.complaint.hasSuffix("\ncleo cannot be reached: start or remove it\n"))
        }
    }
}
