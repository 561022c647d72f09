import GroupSnapshots
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import TableItems
import Testing

@Suite struct DeskTests {
    private enum Client {
        case backup, administrator, user
    }

    private let bank: Bank
    private let desk: SnapshotDesk

    init() throws {
        bank = try Bank()
        desk = SnapshotDesk(of: bank.source, databases: [Bank.database])
        try bank.add(5, to: 0..<20)
    }

    /// Sends a request through its encoding. Exports are of the table `a`.
    @discardableResult
    private func ask(_ action: ReaderRequest.Action, as client: Client = .user) throws -> ReaderAnswer {
        let request = try ReaderRequest(packed: ReaderRequest(action, of: client == .backup ? nil : "a").packed)
        let answer: ReaderAnswer = bank.scheduler.result {
            desk.serve(request, isAdministrator: client != .user, memberCount: 3, then: $0)
        }
        return try ReaderAnswer(packed: answer.packed)
    }

    private func outcome(of claim: UInt64, as client: Client = .user) throws -> ReaderAnswer {
        for _ in 0..<10_000 {
            let answer = try ask(.take(claim: claim), as: client)
            guard answer == .waiting else { return answer }
            bank.scheduler.run(for: .milliseconds(1))
        }
        return .waiting
    }

    @discardableResult
    private func take(_ claim: UInt64, as client: Client = .user) throws -> Snapshot {
        let answer = try outcome(of: claim, as: client)
        let snapshot: Snapshot? = if case .taken(let taken) = answer { taken } else { nil }
        return try #require(snapshot, "\(answer)")
    }

    private func rows(as client: Client = .user, _ action: (ByteBuffer) -> ReaderRequest.Action) throws -> Bank.Rows {
        var rows: Bank.Rows = [:]
        var next: ByteBuffer? = ByteBuffer()
        while let cursor = next, case .rows(let batch) = try ask(action(cursor), as: client) {
            for row in batch.rows { rows[row.key] = row.value }
            next = batch.next
        }
        #expect(next == nil)
        return rows
    }

    private func pinCount() throws -> Int { try bank.groups.pins(of: TableGroup.shard(0).name).count }

    @Test func `an export gets only its table, as it was at the snapshot`() throws {
        try bank.perform(.edit("ab") { _ in Bank.table("ab") })
        let snapshot = try take(1)
        try bank.add(1, to: 0..<30)
        let items = try rows { .readItems(snapshot, from: $0) }
        let own = try rows { .readTables(snapshot, from: $0) }
        let all = try rows(as: .backup) { .readTables(snapshot, from: $0) }
        #expect(try Bank.balances(in: items) == Array(repeating: 5, count: 10))
        #expect(Array(own.keys) == [bytes("a")])
        #expect(all.count == 3)
        #expect(snapshot.pin(of: Bank.database) == nil)
    }

    @Test func `claims that wait together share a later snapshot, until the last one ends`() throws {
        for claim: UInt64 in 1...3 { try ask(.take(claim: claim)) }
        let shared = try take(2)
        #expect(try take(3) == shared)
        #expect(try take(1) != shared)
        bank.scheduler.run(for: .seconds(5))
        for claim: UInt64 in [1, 2, 2] { try ask(.release(claim: claim)) }
        #expect(try ask(.renew(shared)) == .done)
        try ask(.release(claim: 3))
        #expect(try pinCount() == 0)
    }

    @Test func `a claim that ends early leaves no pin`() throws {
        try ask(.take(claim: 1))
        try ask(.release(claim: 1))
        bank.scheduler.run(for: .seconds(1))
        #expect(try pinCount() == 0)
    }

    @Test func `exports neither starve nor release a backup`() throws {
        try take(1)
        try take(2)
        #expect(try outcome(of: 3) == .crowded)
        try take(4, as: .administrator)
        #expect(try outcome(of: 5, as: .administrator) == .crowded)
        try take(6, as: .backup)
        try ask(.release(claim: 6))
        #expect(try outcome(of: 7, as: .backup) == .crowded)
        #expect(try bank.groups.pins(of: Bank.database).count == 1)
        try ask(.release(claim: 1))
        try take(7, as: .backup)
        #expect(try pinCount() == 4)
    }

    @Test func `only the snapshots of users are paced`() throws {
        func count(as client: Client) throws -> UInt64 {
            let end = bank.scheduler.now.advanced(by: .milliseconds(500))
            var claim: UInt64 = 0
            while bank.scheduler.now < end {
                claim += 1
                try take(claim, as: client)
                try ask(.release(claim: claim), as: client)
            }
            return claim
        }
        let paced = try count(as: .user)
        #expect(try count(as: .administrator) > 2 * paced)
    }

    @Test func `an export pins nothing in a cluster without tables`() throws {
        bank.groups.tables.groups = [:]
        bank.groups.intercept = { request, _ in
            #expect(request.isRead)
            return nil
        }
        #expect(try outcome(of: 1) == .refused("the cluster has never had a table"))
    }
}
