import ConnectionAdmission
import NIOCore
import StateMachines
import Testing

@Suite struct ClientAccountTests {
    private let budget = ConnectionBudget(limit: 1, reserve: 1, unreadByteLimit: 100)

    private func open(usesReserve: Bool = false) -> ClientAccount? {
        ClientAccount(in: budget, at: .zero, usesReserve: usesReserve) {}
    }

    @Test func `only a protocol that uses the reserve takes a place of it`() throws {
        var busy = try #require(open())
        let isBusy = busy.becomeBusy()
        #expect(isBusy && !busy.isRestricted)
        #expect(open() == nil && budget.count == 1)
        #expect(open(usesReserve: true)?.isRestricted == true && budget.count == 2)
    }

    @Test func `a displaced connection never becomes busy`() throws {
        var first = try #require(open())
        #expect(open() != nil && first.isDisplaced)
        let attempts = [first.becomeBusy(), first.becomeBusy()]
        #expect(attempts == [false, false])
    }

    @Test func `an account returns its place and its bytes, once`() throws {
        var account = try #require(open())
        budget.unreadAnswers.change(by: 5)
        account.setUnread(70)
        account.setUnread(30)
        #expect(budget.unreadAnswers.byteCount == 35)
        account.close()
        account.close()
        #expect(budget.unreadAnswers.byteCount == 5 && budget.count == 0)
    }
}
