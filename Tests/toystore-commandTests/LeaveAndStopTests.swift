import ClusterMessages
import FoundationEssentials
import StateMachines
import Synchronization
import Testing

@testable import CommandSupport
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct LeaveAndStopTests {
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
            case .plan: Canned.answer("planned", plan)
            case .commit: Canned.answer("applied", plan)
            case .stop: answers.withLock { $0.isEmpty ? "{}" : $0.removeFirst() }
            default:
                Canned.status(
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
            ClusterStatus.self, from: Data(Canned.status(state: state, down: down, own: "c").utf8))
        var watch = CancellationWatch()
        let verdicts = (0...CancellationWatch.patience).map { _ in watch.isCancelled(by: status) }
        #expect(verdicts == Array(repeating: false, count: CancellationWatch.patience) + [isCancelled])
    }

    @Test func `a member that has left can be stopped by the first digits of its ID`() async throws {
        let address = Mutex("")
        try await StoringNode.run(answering: { request in
            switch request {
            case .stop: #"{"outcome":"applied","detail":"it stops"}"#
            case .plan: Canned.answer("invalid")
            default: Canned.status(state: "left", address: address.withLock { $0 }, id: "c0ffee42", own: "c0ffee42")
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
            guard case .stop = request else { return Canned.status(state: "left", address: address.withLock { $0 }) }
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
            let text = Canned.status(state: "left", address: address.withLock { $0 }, own: "c")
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
            if case .plan = request { return Canned.answer("invalid") }
            let text = Canned.status(state: "left", address: "no address", id: "c0ffee42")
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
                Canned.status(state: "leaving", own: "c")
            }
        }) { leaver in
            try await StoringNode.run(answering: { request in
                switch request {
                case .plan: Canned.answer("planned", plan)
                case .commit: Canned.answer("applied", plan)
                default: stops.withLock { $0.count } == 2 ? Canned.status(address: leaver.address) : "stopped"
                }
            }) { first in
                let shown = await first.toystore("leave", "--stop", "cleo")
                #expect(shown.status == .success, "\(shown.complaint)")
            }
        }
    }
}
