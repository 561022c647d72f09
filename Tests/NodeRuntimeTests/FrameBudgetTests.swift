import Testing

@testable import NodeRuntime

@Suite struct FrameBudgetTests {
    @Test func `small frames share the limit, and one of any size passes beside them`() {
        let budget = FrameBudget(byteLimit: 100)
        let claims = [24, 24, 24, 24, 5, 4, 1000, 25].map { budget.claim($0) }
        #expect(claims.map { $0 != nil } == [true, true, true, true, false, true, true, false])
    }

    @Test func `a claim gives its room back once, when it ends or is dropped`() {
        let budget = FrameBudget(byteLimit: 100)
        _ = budget.claim(1000)
        budget.claim(1000)?.end()
        let claims = [1000, 1000].map { budget.claim($0) }
        #expect(claims.map { $0 != nil } == [true, false])
    }
}
