import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct BudgetTests {
    static let keys = (0..<24).map { "k\($0)" }

    let limits = TableLimits()
    let budget = OutputBudget(TableLimits())

    @Test(arguments: [TableRequest.get(keys), .batch(keys), .write(keys.map(delete)), .scan()])
    func `the steps of a round share the room of their request`(request: TableRequest) throws {
        let node = FaultyNode(shards: 64)
        #expect(try node.perform(request) != "")
        let rounds = node.rounds.map { $0.compactMap(\.outputLimit) }.filter { $0.count > 10 }
        #expect(!rounds.isEmpty && rounds.allSatisfy { $0[0] * $0.count <= 4 << 20 })
    }

    @Test func `only a step whose output may have exceeded its limit gets a larger one, up to a message`() throws {
        let node = FaultyNode()
        func kibibytes(after kind: GroupFailure.Kind) throws -> [Int?] {
            #expect(try node.perform(.write([put("p=a")]), at: .prepare) { _ in .refused(kind) } == "notApplied")
            return node.sent(.prepare).map { $0.outputLimit.map { $0 >> 10 } }
        }
        #expect(try kibibytes(after: .busy) == [404])
        #expect(try kibibytes(after: .tooLarge) == [404, 1212, 3636, 10_908, 16_384])
    }

    @Test func `entries need no room`() throws {
        let node = FaultyNode()
        try node.perform(.write([put("p=a c=red")]))
        #expect(node.sent(.prepare).map(\.outputLimit) == [limits.largeOutputBytes, nil])
    }

    @Test func `a transaction has precedence only while its attempt holds items`() {
        let calls = Calls(limits: limits, seed: 0)
        var errand = Errand(calls, version: 0, sharding: .standard)
        errand.account = calls.outputs.open()
        Transaction.run(WritePlan(.entries([]), in: 0), for: errand) { _ in }
        let promise = Prepare.Promise(results: [.done(report: ByteBuffer())], entries: [], itemBytes: 0)
        calls.receive(.answer(Prepare.Answer.promised(promise)), of: 1)
        #expect(errand.account?.holdsItems == true)
        calls.receive(.answer(Decide.Answer(isCommitted: false, receipt: nil)), of: 2)
        calls.now = calls.now.advanced(by: .seconds(1))
        calls.expire()
        #expect(errand.account?.holdsItems == false)
    }

    @Test func `a share shrinks with the steps on their way, and is the least while others wait in line`() {
        func share() -> Int? { budget.reserve(1...1 << 30, among: 1, for: budget.open())?.byteCount }
        #expect([share(), share()] == [16 << 20, 8 << 20])
        for byteCount in [1 << 30, 1] {
            let claim = OutputBudget.Claim(
                byteCount: byteCount, deadline: .distantFuture, veto: { nil },
                next: { _ in Issue.record("a claim of \(byteCount) bytes was served") })
            budget.enqueue(claim, for: budget.open(), at: .zero)
        }
        budget.expire(at: Instant.zero.advanced(by: .seconds(1)))
        #expect(share() == 1)
    }

    @Test func `an account with a large output waits for room, and takes none once it is closed`() throws {
        let output = GroupOutcome.done(ByteBuffer(repeating: 0, count: 10_000))
        let account = budget.open()
        budget.unreadBytes = limits.replyBytes / 2 - 100
        let rooms = try (0..<2).map { _ in try #require(budget.reserve(10_000...10_000, among: 1, for: account)) }
        budget.settle(rooms[0], with: output)
        #expect(budget.reserve(1...1000, among: 1, for: account) == nil)
        budget.close(account)
        budget.settle(rooms[1], with: output)
        #expect(budget.reserve(1...1000, among: 1, for: budget.open())?.byteCount == 100)
    }

    @Test func `a large budget gives neither a batch nor a transaction more than it may return`() {
        #expect(limits.callBytes == 16 << 20 && limits.outputSizes(ofItems: 100).upperBound < 5 << 20)
    }

    @Test(arguments: 1...3)
    func `a plane that ends frees a request that waits for a fence, a step or room`(rounds: Int) throws {
        final class Client: Sendable {}
        weak var survivor: Client?
        do {
            let node = FaultyNode()
            node.shop.failing = [.fence]
            #expect(throws: TableFailure.self) { try node.shop.restore([]) }
            node.roundLimit = rounds
            let client = Client()
            survivor = client
            let request = TableRequest.perform(tables: ["t"]) { _ in
                withExtendedLifetime(client) { [.get([address("a")])] }
            }
            #expect(try node.perform(request, at: .read) { _ in .refused(.tooLarge) } == "")
        }
        #expect(survivor == nil)
    }
}
