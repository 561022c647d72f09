import StateMachines
import Testing

@testable import AccessControl

/// How a member coordinates commands.
@Suite struct CommandTests {
    private typealias Effect = LedgerSync.Effect

    private let b: NodeID = TestNode.b
    private let c: NodeID = TestNode.c
    private let empty: AccessLedger = AccessLedger(.allowed)
    private let created: AccessLedger = AccessLedger(.allowed, tokens: [1])
    private let revoked: AccessLedger = AccessLedger(.allowed, revoking: [1])
    private let unconfirmed: String = "less than a majority of the members has confirmed it"

    @Test func `a token is created after a survey, and acknowledged when the members have tried to store it`() {
        var node = TestNode(inStepWith: empty)
        #expect(node.run(.create(AccessToken(1))) == [.ask(b, empty), .ask(c, empty)])
        #expect(node.hear(empty, from: b) == [])
        #expect(node.hear(empty, from: c) == Effect.spread(created))
        #expect(node.hear(created, from: b) + node.miss(c) == [])
        #expect(node.receive(.stored(isOnDisk: true)) == [.answer(.done, created, lagging: ["c"])])
    }

    @Test func `a token whose revocation arrives with the survey creates no other`() {
        var node = TestNode(inStepWith: created)
        _ = node.receive(.command(.create(AccessToken(2)), request: 1, own: TestNode.security, by: AccessToken(1).id))
        _ = node.hear(revoked, from: b)
        let refusal = Effect.answer(.refused, revoked, reason: "the token of this command was revoked")
        #expect(node.hear(revoked, from: c).contains(refusal))
    }

    @Test func `a token that only a minority has stored is revoked`() {
        var node = TestNode(inStepWith: empty)
        _ = node.run(.create(AccessToken(1))) + node.hear(empty, from: b) + node.hear(empty, from: c)
        #expect(node.receive(.stored(isOnDisk: true)) + node.hear(empty, from: b) == [])
        #expect(
            node.wait(milliseconds: 3000) == [
                .adopt(revoked), .answer(.unconfirmed, revoked, reason: unconfirmed, lagging: ["b", "c"]),
                .store(revoked), .ask(b, revoked),
            ])
    }

    @Test func `a minority creates no token`() {
        var node = TestNode(inStepWith: empty)
        _ = node.run(.create(AccessToken(1))) + node.miss(b)
        let reason =
            "a majority of the members must store a token, but b does not answer over TLS: down; "
            + "c does not answer over TLS: down"
        #expect(node.miss(c) == [.answer(.refused, empty, reason: reason, silent: ["b": "down", "c": "down"])])
    }

    @Test func `a minority revokes at once, and says that this is not confirmed`() {
        var node = TestNode(inStepWith: created)
        #expect(node.run(.revoke(name: "token-1")) == Effect.spread(revoked))
        #expect(node.receive(.stored(isOnDisk: true)) + node.miss(b) == [])
        let silent = ["b": "down", "c": "down"]
        #expect(
            node.miss(c) == [.answer(.unconfirmed, revoked, reason: unconfirmed, lagging: ["b", "c"], silent: silent)])
    }

    @Test func `a revocation covers a token that only the survey brings`() {
        var node = TestNode(inStepWith: empty)
        _ = node.run(.revoke(name: "token-1")) + node.miss(c)
        #expect(node.hear(created, from: b) == [.adopt(created)] + Effect.spread(revoked))
        #expect(node.receive(.stored(isOnDisk: true)) == [])
        #expect(node.hear(revoked, from: b) == [.answer(.done, revoked, lagging: ["c"], silent: ["c": "down"])])
    }

    @Test func `a revocation of an unknown name is refused`() {
        var node = TestNode(inStepWith: empty)
        _ = node.run(.revoke(name: "x")) + node.hear(empty, from: b)
        #expect(node.hear(empty, from: c) == [.answer(.refused, empty, reason: "there is no token named x")])
    }

    @Test func `an exchange that began before a command does not count for its survey`() {
        var node = TestNode(stored: empty)
        _ = node.receive(.members([TestNode.a: "a", b: "b", c: "c"]))
        #expect(node.run(.report) == [])
        #expect(node.hear(empty, from: b) + node.hear(empty, from: c) == [.ask(b, empty), .ask(c, empty)])
        #expect(node.hear(empty, from: b) + node.wait(milliseconds: 2999) == [])
        #expect(node.wait(milliseconds: 1) == [.answer(.done, empty, silent: ["c": "no answer in time"])])
    }

    @Test func `a start waits only for a majority`() {
        var node = TestNode(inStepWith: empty)
        #expect(node.run(nil) == [.ask(b, empty), .ask(c, empty)])
        #expect(node.hear(empty, from: b) == [.answer(.done, empty, silent: ["c": "no answer in time"])])
    }

    @Test func `TLS is required after all members have answered`() {
        var node = TestNode(inStepWith: empty)
        _ = node.run(.require(isForced: false)) + node.hear(empty, from: b)
        let forbidden = AccessLedger(.forbidden)
        #expect(node.hear(empty, from: c) == Effect.spread(forbidden))
        #expect(node.receive(.stored(isOnDisk: false)) + node.hear(forbidden, from: b) == [])
        #expect(node.hear(forbidden, from: c) == [.answer(.done, forbidden, lagging: ["a"])])
    }
}
