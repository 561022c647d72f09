import GroupSnapshots
import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

/// A node that makes one random transfer after the other. Some of its steps are much slower than a snapshot.
private final class Teller {
    private unowned let bank: Bank
    private let plane: TablePlane

    init(at bank: Bank) {
        self.bank = bank
        plane = TablePlane(limits: bank.tableLimits, seed: bank.scheduler.draw())
    }

    func transfer() {
        let payer = draw(below: 12)
        let amount = 1 + draw(below: 1000)
        handle(.requested(Bank.adding([(payer, -amount), ((payer + 1 + draw(below: 11)) % 12, amount)]), client: 0))
    }

    private func draw(below limit: UInt64) -> Int { Int(bank.scheduler.draw() % limit) }

    private func handle(_ event: TableEvent?) {
        let now = bank.scheduler.now
        var effects = Effects<TableEffect>()
        if let event { plane.receive(event, at: now, into: &effects) }
        plane.expire(at: now, into: &effects)
        for effect in effects.takeAll() {
            if case .reply = effect { bank.scheduler.after(.milliseconds(1), then: transfer) }
            guard case .perform(let request, let group, let call) = effect else { continue }
            bank.scheduler.after(.microseconds(draw(below: draw(below: 4) == 0 ? 200_000 : 500))) { [self] in
                handle(.answered(bank.groups.run(request, on: group), call: call))
            }
        }
        if let deadline = plane.nextDeadline { bank.scheduler.after(now.duration(to: deadline)) { self.handle(nil) } }
    }
}

@Suite struct TransactionTests {
    private func kind(of request: GroupRequest) -> StepKind? {
        request.program.readableBytesView.first.flatMap { StepKind(rawValue: Int($0)) }
    }

    @Test(arguments: 1...6) func eachSnapshotAmongTransfersHasTheirSum(seed: Int) throws {
        let bank = try Bank(seed: UInt64(seed), batchBytes: seed.isMultiple(of: 2) ? 1 : 400)
        for _ in 0..<3 { Teller(at: bank).transfer() }
        var last = try bank.point()
        var states: Set<Bank.Rows> = []
        for _ in 0..<25 {
            let next = try bank.point(after: last)
            let items = try bank.items(in: next, following: last)
            #expect(try Bank.balances(in: items).reduce(0, +) == 0)
            states.insert(items)
            last = next
        }
        #expect(states.count > 2)
    }

    @Test(arguments: [1, 10_000]) func aTransactionAppearsWholeWithItsCommit(batchBytes: Int) throws {
        let bank = try Bank(batchBytes: batchBytes)
        var last = try bank.point()
        var commits = 0
        let expected = [0, 12, 36, 0]
        bank.groups.tables.intercept = { request, _ in
            do {
                let next = try bank.point(after: last)
                let sum = try Bank.balances(in: bank.items(in: next, following: last)).reduce(0, +)
                #expect(sum == expected[commits])
                last = next
            } catch {
                Issue.record(error)
            }
            if kind(of: request) == .decide { commits += 1 }
            return nil
        }
        for amount in [1, 2, nil] { try bank.add(amount, to: 0..<12) }
        #expect(commits == 3)
    }

    @Test func anItemThatOnlyAnIntentHadIsRemoved() throws {
        let bank = try Bank()
        var committed: Snapshot?
        bank.groups.tables.intercept = { request, _ in
            if kind(of: request) == .resolve, committed == nil { committed = try? bank.point() }
            return nil
        }
        try bank.add(1, to: 0..<12)
        try bank.add(nil, to: 0..<12)
        let earlier = try #require(committed)
        #expect(try bank.items(in: earlier).count == 12)
        #expect(try bank.items(in: bank.point(after: earlier), following: earlier).isEmpty)
    }

    @Test func anArrivingTableCountsButNeitherADraftNorATableThatIsBeingDeleted() throws {
        let bank = try Bank()
        guard case .draft(.begun(let draft)) = try bank.perform(.draft(.begin(Bank.table("c")))) else {
            Issue.record("the draft has not begun")
            return
        }
        try bank.perform(.draft(.load(draft, [Bank.key(of: 1)])))
        #expect(try bank.tables(in: bank.point()).map(\.schema.name) == ["a", "b"])

        bank.groups.tables.intercept = { request, _ in
            kind(of: request) == .fence ? .notApplied(GroupFailure(.unavailable, "a fault")) : nil
        }
        _ = bank.groups.tables.perform(.draft(.install(draft, itemCount: 1, source: 0, { _ in })))
        let deletion = TableRequest.edit("a") { old in
            var table = old ?? Bank.table("a")
            table.isDeleting = true
            return table
        }
        _ = bank.groups.tables.perform(deletion)
        let snapshot = try bank.point()
        let tables = try bank.tables(in: snapshot)
        #expect(tables.map(\.schema.name) == ["b", "c"])
        #expect(tables.allSatisfy { !$0.isArriving && !$0.hasWork })
        #expect(try Array(bank.items(in: snapshot).values) == [Bank.key(of: 1).packed])
    }
}
