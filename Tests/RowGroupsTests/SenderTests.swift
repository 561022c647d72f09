import StateMachines
import Testing

@testable import RowGroups

/// Each test begins with a write whose first attempt is at node 0. Node 1 is the other candidate.
@Suite final class SenderTests {
    static let interrupted = GroupAnswer.Kind.interrupted(GroupFailure(.full, "no room"))
    static let renewed = GroupAnswer.Kind.renewed(Ticket(session: 7, epoch: 2))
    static let done = GroupAnswer.Kind.done(bytes("done"), hasReceipt: false)

    let request = GroupRequest(program: ByteBuffer())
    var sender = GroupSender(id: 1)
    var context = GroupContext(limits: .small, seed: 0)
    var last = (question: question(.ping), node: Nodes.id(0))

    init() {
        sender.adopt(candidates: [Nodes.id(0), Nodes.id(1)])
        sender.submit(PendingRequest(request, of: 0, at: context.now), &context)
        wait()
        answer(.renewed(Batches.ticket))
    }

    /// Returns the questions and outcomes until some time has passed.
    @discardableResult
    func wait(_ duration: Duration = .milliseconds(250)) -> [String] {
        context.now = context.now.advanced(by: duration)
        sender.advance(&context)
        return exchange(&context.effects, with: []).map { effect in
            if case .reply(let outcome, _) = effect { return Optional(outcome).text }
            guard case .ask(let question, let node) = effect else { return caseName(effect) }
            if question.kind != .withdraw(number: 1) { last = (question, node) }
            return "\(caseName(question.kind)) at \(node.low)"
        }
    }

    @discardableResult
    func answer(_ kind: GroupAnswer.Kind) -> [String] {
        sender.handle(GroupAnswer(group: context.group, call: last.question.call, kind: kind), of: last.node, &context)
        return wait()
    }

    static let reactions: [([GroupAnswer.Kind], [String])] = [
        ([.declined(.busy)], ["not applied: busy"]),
        ([.declined(.timeout)], ["renew at 1"]),
        ([.pong, .pong], ["renew at 1", "renew at 0"]),
        ([interrupted, .renewed(Ticket(session: 8, epoch: 2))], ["renew at 1", "unknown: expired"]),
        ([interrupted, renewed, .declined(.busy)], ["renew at 1", "run at 1", "renew at 1"]),
        ([interrupted, renewed, .declined(.withdrawn)], ["renew at 1", "run at 1", "renew at 1"]),
    ]

    @Test(arguments: reactions)
    func `a sender gives up, stays or turns to the next runner`(answers: [GroupAnswer.Kind], effects: [String]) {
        #expect(answers.flatMap(answer) == effects)
    }

    @Test func `a lost output is an unknown outcome, and its receipt can go`() {
        #expect(answer(.outputIsLost) == ["unknown: tooLarge"])
        sender.tick(&context)
        #expect(wait() == ["ping at 0"] && last.question.acknowledged == [1])
    }

    @Test func `an attempt that times out is unknown, and is voided at once`() {
        #expect(wait(.seconds(5)) == ["unknown: unavailable", "renew at 0"])
    }

    @Test(arguments: [false, true])
    func `the answer to a ping shows a runner at work, but not that to an attempt which has timed out`(isPing: Bool) {
        let attempt = last
        wait(.seconds(5))
        sender.submit(PendingRequest(request, of: 1, at: context.now), &context)
        wait(.milliseconds(4900))
        sender.tick(&context)
        wait(.zero)
        if !isPing { last = attempt }
        #expect(answer(.declined(.occupied)) == [isPing ? "not applied: busy" : "not applied: unavailable"])
    }

    @Test func `only a request that cannot have been applied ends when it is withdrawn`() {
        answer(Self.interrupted)
        sender.submit(PendingRequest(request, of: 1, at: context.now), &context)
        for client: UInt64 in [0, 1] { sender.withdraw(client: client, &context) }
        #expect(wait() == ["not applied: withdrawn"])
        #expect(wait(.seconds(5)) == ["unknown: full"])
    }

    @Test func `a withdrawn request that was refused is not repeated`() {
        sender.withdraw(client: 0, &context)
        #expect(answer(.needsTicket) == ["withdraw at 0", "not applied: withdrawn"])
    }

    @Test func `neither the loss nor the answer of another node counts`() {
        sender.lose(Nodes.id(1), &context)
        last.node = Nodes.id(1)
        #expect(answer(Self.done) == [])
    }

    @Test func `pauses grow up to a tick, and are short again after a success`() {
        for _ in 0..<10 { #expect(answer(Self.interrupted).count == 1) }
        #expect([Self.renewed, Self.done].flatMap(answer) == ["run at 0", "done"])
        sender.lose(Nodes.id(0), &context)
        #expect(sender.nextDeadline ?? .distantFuture <= context.now.advanced(by: .milliseconds(4)))
    }

    @Test func `a sender returns to the preferred runner after a while`() {
        #expect([Self.interrupted, Self.renewed, Self.done].flatMap(answer).last == "done")
        for _ in 0..<2 * context.limits.silenceTicks { sender.tick(&context) }
        sender.submit(PendingRequest(request, of: 1, at: context.now), &context)
        #expect(wait() == ["renew at 0"])
    }

    @Test func `a sender has a limited number of requests`() {
        sender.adopt(candidates: [])
        for client in 1...GroupLimits.requests {
            sender.submit(PendingRequest(request, of: UInt64(client), at: context.now), &context)
        }
        #expect(wait() == ["not applied: busy"])
    }

    @Test func `requests that find no runner leave nothing behind`() {
        sender.adopt(candidates: [])
        wait()
        wait(.seconds(10))
        #expect(Mirror(reflecting: sender).descendant("held") as? [UInt64] == [])
    }
}
