import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct WriteFaultTests {
    static let noResults = GroupOutcome.answer(
        Prepare.Answer.promised(Prepare.Promise(results: [], entries: [], itemBytes: 0)))

    let node = FaultyNode()
    let pair = [put("p=a"), put("p=b")]
    var shop: Shop { node.shop }

    func failingCheck(_ key: String) throws -> ItemChange {
        var check = ItemChange(
            .check, item("p=\(key)"), if: try Condition(parsing: bytes("p = v"), as: "", with: Substitutions()))
        check.returnsItemOnFailure = true
        return check
    }

    @Test(arguments: [(1, GroupOutcome.lost), (2, .lost), (2, noResults)])
    func `a transaction whose promise is lost or wrong is not applied, and leaves nothing`(
        number: Int, outcome: GroupOutcome
    ) throws {
        let result = try node.perform(.write(pair), at: .prepare) { step in
            let real = step.run()
            return step.number == number ? outcome : real
        }
        #expect(try result == "notApplied" && shop.census() == [:])
    }

    @Test(arguments: [GroupOutcome.done(ByteBuffer()), .answer(Prepare.Answer.ended([]))])
    func `a write whose answer does not fit has an unknown outcome`(outcome: GroupOutcome) throws {
        #expect(try node.perform(.write([put("p=a")]), at: .prepare) { _ in outcome } == "unknown")
    }

    @Test(arguments: [false, true])
    func `a transaction frees its items if a full disk refuses its commit or its rejection`(isRejected: Bool) throws {
        let changes = [put("p=a"), isRejected ? try failingCheck("b") : put("p=b")]
        let result = try node.perform(.write(changes, name: .invocation(isRetry: true)), at: .decide) {
            try Decide(packed: $0.body).results == nil ? nil : .refused(.full)
        }
        #expect(try result == "notApplied" && shop.census() == [:])
    }

    @Test(arguments: [0, 8])
    func `an attempt that another node has aborted begins anew, while there is time`(seconds: Int) throws {
        var attempts: Set<Attempt> = []
        let changes = (0..<6).map { ItemChange(.put, largeItem("p=k\($0)")) }
        let result = try node.perform(.write(changes), at: .decide) { step in
            let attempt = try Decide(packed: step.body).attempt
            attempts.insert(attempt)
            if step.number == 1 { try shop.run(in: .shard(attempt.home)) { try Record.remove([attempt.id], in: $0) } }
            node.pass(seconds: seconds)
            return nil
        }
        #expect((result, attempts.count) == (seconds == 0 ? ("written", 2) : ("conflict", 1)))
        #expect(try shop.census()[.intent] == nil)
    }

    @Test(arguments: [false, true])
    func `the receipt of a faster request ends a transaction at its decision`(isRejected: Bool) throws {
        let changes = [put("p=a"), isRejected ? try failingCheck("b") : put("p=b")]
        let result = try node.perform(.write(changes, name: .token(content: 1)), at: .decide) { _ in
            shop.write([put("p=c")], name: .token(content: 2))
            node.pass(seconds: 8)
            return nil
        }
        #expect(try result == "tokenIsUsed" && shop.scan() == [item("p=c")])
    }

    @Test func `a rejection that is too large for a row is final without its items`() throws {
        for number in 0..<6 { shop.write([ItemChange(.put, largeItem("p=k\(number)"))]) }
        let request = TableRequest.write(
            try (0..<6).map { try failingCheck("k\($0)") }, name: .invocation(isRetry: true))
        #expect(try node.perform(request) == "rejected")
        #expect(node.sent(.decide).map { $0.body.readableBytes < 100 } == [true])
        #expect(try node.perform(request) == "replyIsDropped")
    }

    @Test func `the second half of a part does not wait, because the first holds rows`() throws {
        let result = try node.perform(.write([put("p=a c=red"), put("p=b c=red")]), at: .prepare) {
            $0.number == 3 ? .refused(.tooLarge) : nil
        }
        let halves = try node.sent(.prepare).dropFirst(3).map { try Prepare(packed: $0.body) }
        #expect(result == "written" && halves.map(\.mayWait) == [true, false])
    }

    @Test(arguments: [TableRequest.get(["a"]), .write([put("p=a")])], [GroupOutcome.lost, .refused(.tooLarge)])
    func `a request that cannot remove an aborted intent is not applied`(request: TableRequest, outcome: GroupOutcome)
        throws
    {
        try shop.abandonIntent(on: "a", in: 2)
        #expect(try node.perform(request, at: .resolve) { _ in outcome } == "notApplied")
        let limits = try node.sent(.resolve).map { try Resolve(packed: $0.body).limit }
        #expect(limits == (outcome == .lost ? [1024] : [1024, 256, 64, 16, 4, 1]))
    }

    @Test(arguments: [(TableRequest.get(["a"]), "notApplied"), (.write([put("p=a")]), "conflict")])
    func `a request that keeps meeting intents ends in time`(request: TableRequest, failure: String) throws {
        try shop.abandonIntent(on: "a", in: 2)
        let result = try node.perform(request, at: .resolve) { _ in
            node.pass(seconds: 4)
            return .answer(true)
        }
        #expect(result == failure && node.sent(.resolve).count == 2)
    }

    @Test func `only a resolution that nobody waits for is deferred`() throws {
        try shop.abandonIntent(on: "a", in: 2)
        #expect(try node.perform(.write(pair)) == "written")
        #expect(node.sent(.resolve).map(\.isDeferred) == [false, true])
    }

    @Test func `a node's pauses and its list of finished attempts have limits`() {
        let calls = Calls(limits: TableLimits(), seed: 0)
        var backoff = Backoff()
        for id: UInt64 in 0..<300 {
            calls.noteFinished(Attempt(home: 0, id: id))
            calls.pause(&backoff) {}
        }
        calls.now = calls.now.advanced(by: .milliseconds(128))
        calls.expire()
        #expect(calls.nextDeadline == nil && calls.takeFinished(in: 0).count == Tidy.attemptLimit)
    }
}
