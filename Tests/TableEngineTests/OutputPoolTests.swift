import RowGroups
import StateMachines
import Testing

@testable import TableEngine

/// Two planes of a node that has room for 1,000 bytes.
@Suite final class OutputPoolTests {
    private let left: OutputBudget
    private let right: OutputBudget
    private var served: [Int] = []
    private var now: Instant = .zero

    init() {
        var limits = TableLimits()
        limits.replyBytes = 2000
        let pool = OutputPool()
        left = OutputBudget(limits, in: pool)
        right = OutputBudget(limits, in: pool)
    }

    /// Opens an account that waits for room.
    private func claim(_ byteCount: Int, in budget: OutputBudget) {
        let claim = OutputBudget.Claim(
            byteCount: byteCount, deadline: .distantFuture, veto: { nil },
            next: { [unowned self] _ in served.append(byteCount) })
        budget.enqueue(claim, for: budget.open(), at: now)
    }

    /// Gives some planes their turns, and returns the sizes of the claims that they serve.
    private func serve(_ budgets: OutputBudget...) -> [Int] {
        now = now.advanced(by: .seconds(1))
        for budget in budgets { budget.expire(at: now) }
        return exchange(&served, with: [])
    }

    @Test func `only the oldest operation of all planes may exceed the budget`() {
        let first = left.open()
        claim(2000, in: right)
        claim(3000, in: left)
        #expect(serve(left, right).isEmpty)
        left.close(first)
        #expect(serve(left, right, left) == [2000])
    }

    @Test func `an operation leaves room for an older one of another plane, but does not wait for its turn`() throws {
        let taken = try #require(right.reserve(800...800, among: 1, for: right.open()))
        claim(500, in: left)
        claim(100, in: right)
        #expect(serve(left, right).isEmpty)
        right.settle(taken, with: .lost)
        #expect(serve(right) == [100])
        #expect(serve(left) == [500])
    }

    @Test func `a share is the least while another plane lacks room`() throws {
        let taken = try #require(right.reserve(800...800, among: 1, for: right.open()))
        claim(500, in: left)
        #expect(serve(left).isEmpty)
        #expect(right.reserve(1...50, among: 1, for: right.open())?.byteCount == 1)
        right.settle(taken, with: .lost)
        #expect(serve(left) == [500])
        #expect(right.reserve(1...50, among: 1, for: right.open())?.byteCount == 50)
    }
}
