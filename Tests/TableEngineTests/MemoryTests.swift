import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

/// A node with the budget of a memory limit of 256 MiB. It sends all steps that it can before any is answered.
private final class SmallNode {
    static let replyBytes = 16 << 20

    let shop = Shop()
    let plane: TablePlane
    /// The number of round trips, the size of all outputs, and the most that one round has brought.
    private(set) var rounds = 0
    private(set) var fetched = 0
    private(set) var peak = 0
    /// The most that one round has sent.
    private(set) var sentPeak = 0
    private(set) var stepCount = 0
    private var now = Instant.zero

    /// Stores items whose keys are `k0`, `k1` and so on.
    init(items: some Sequence<Int>, bytes count: Int) {
        var limits = TableLimits()
        limits.replyBytes = Self.replyBytes
        plane = TablePlane(limits: limits, seed: 9)
        let value = Item.Attribute(bytes("v"), .binary(ByteBuffer(repeating: 1, count: count)))
        for number in items { shop.write([ItemChange(.put, Item(item("p=k\(number)").attributes + [value]))]) }
        // This fills the cache of tables.
        _ = perform([[]])
    }

    /// Performs requests at the same time, and returns the results of each.
    func perform(_ requests: [[TableOperation]]) -> [[Result<OperationResult, TableFailure>]] {
        (rounds, fetched, peak) = (0, 0, 0)
        var results: [[Result<OperationResult, TableFailure>]] = requests.map { _ in [] }
        var effects = Effects<TableEffect>()
        for (client, operations) in requests.enumerated() {
            let request = TableRequest.perform(tables: ["t"]) { _ in operations }
            plane.receive(.requested(request, client: UInt64(client)), at: now, into: &effects)
        }
        while let time = effects.isEmpty ? plane.nextDeadline : now {
            now = time
            plane.expire(at: now, into: &effects)
            let before = fetched
            var sent = 0
            for effect in effects.takeAll() {
                switch effect {
                case .reply(let outcome, let client):
                    if case .success(.performed(_, let own)) = outcome { results[Int(client)] = own }
                case .reportCollision, .reportShards, .reportTriggers, .endVisit: Issue.record("\(effect)")
                case .perform(let request, let group, let call):
                    sent += request.program.readableBytes
                    stepCount += 1
                    let outcome = shop.tables.run(request, on: group)
                    if case .done(let output) = outcome { fetched += output.readableBytes }
                    plane.receive(.answered(outcome, call: call), at: now, into: &effects)
                }
            }
            if sent > 0 { rounds += 1 }
            sentPeak = max(sentPeak, sent)
            peak = max(peak, fetched - before)
        }
        return results
    }
}

@Suite struct MemoryTests {
    private func address(_ number: Int) -> ItemAddress {
        ItemAddress(table: 0, key: ItemKey(partition: bytes("k\(number)")))
    }

    private func batch(_ count: Int) -> [TableOperation] { (0..<count).map { .get([address($0)]) } }

    /// Returns the deletion of an item, which returns that.
    private func removal(_ number: Int) -> TableOperation {
        var change = delete("k\(number)")
        change.returned = .allOld
        return .write([(address(number), change)], name: nil)
    }

    private func size(_ result: Result<OperationResult, TableFailure>) -> Int { (try? result.get().byteCount) ?? 0 }

    @Test func `each of many batches gets some large items, and does not fetch the rest`() {
        let node = SmallNode(items: 0..<30, bytes: 400_000)
        for results in node.perform(Array(repeating: batch(30), count: 8)) {
            #expect(results.count { size($0) > 400_000 } == 11 && results.count { $0 == .failure(.noRoom) } == 19)
        }
        #expect(node.peak < SmallNode.replyBytes && node.fetched < 8 * 11 * 401_000)
        // The next ones do not even ask for the rest, unless their items are small.
        let before = node.stepCount
        #expect(node.perform([batch(30)])[0].count { size($0) > 400_000 } == 11 && node.stepCount - before < 30)
        let absent = node.perform([Array(batch(60).suffix(30))])[0]
        #expect(absent.count { $0 == .success(.items([nil])) } == 30 && node.rounds == 2)
    }

    @Test func `pages, transactions and writes that return items take turns`() {
        let node = SmallNode(items: 0..<60, bytes: 400_000)
        let page = TableOperation.page(PageRequest(table: 0, .segment(0, of: 1)))
        let get = TableOperation.get((0..<10).map(address))
        // A deletion that ran twice would not return its item.
        for (operations, least) in [
            (Array(repeating: page, count: 50), 1 << 20), (Array(repeating: get, count: 6), 4_000_000),
            ((0..<60).map(removal), 400_000),
        ] {
            let sizes = node.perform(operations.map { [$0] }).joined().map(size)
            #expect(sizes.count { $0 > least } == operations.count && node.peak < SmallNode.replyBytes)
        }
    }

    @Test func `a transaction sends the entries of many indexes in several rounds`() throws {
        let node = SmallNode(items: [], bytes: 0)
        node.shop.edit {
            $0.schema.indexes = (0..<8).map {
                IndexSchema(name: "i\($0)", key: Shop.index.key, isGlobal: true, projected: nil)
            }
        }
        let large = Item.Attribute(bytes("v"), .binary(ByteBuffer(repeating: 1, count: 400_000)))
        let puts = (0..<10).map {
            (address($0), ItemChange(.put, Item(item("p=k\($0) c=c\($0)").attributes + [large])))
        }
        _ = try node.perform([[.write(puts, name: nil)]])[0][0].get()
        #expect(node.sentPeak < SmallNode.replyBytes)
        #expect(try node.shop.census()[.item] == 90)
    }

    @Test func `a transaction stops fetching once it is too large, even if its conditions fail`() throws {
        let node = SmallNode(items: 0..<40, bytes: 400_000)
        let never = try Condition(
            parsing: bytes("p = v"), as: "", with: Substitutions())
        let checks = (0..<40).map { number in
            var check = ItemChange(.check, item("p=k\(number)"), if: never)
            check.returnsItemOnFailure = true
            return (item: address(number), change: check)
        }
        for operation in [TableOperation.get((0..<40).map(address)), .write(checks, name: nil)] {
            let isRefused = node.perform([[operation]]) == [[.failure(.transactionIsTooLarge)]]
            #expect(isRefused && node.fetched < 6 << 20)
        }
        #expect(size(node.perform([[.write(Array(checks.prefix(10)), name: nil)]])[0][0]) > 4_000_000)
        #expect(try node.shop.census() == [.item: 40])
    }

    @Test func `a scan that meets full shards after empty ones fetches little beyond its page`() throws {
        let late = (0...).lazy.filter { PageRequest.segment(of: bytes("k\($0)"), among: 64) / 8 == 3 }.prefix(30)
        let node = SmallNode(items: late, bytes: 400_000)
        let request = PageRequest(table: 0, .segment(0, of: 1))
        let isSame = node.perform([[.page(request)]]) == [[node.shop.perform { _ in .page(request) }]]
        #expect(isSame && node.fetched < 4 << 20)
    }

    @Test func `small requests take one round, however many they are and whatever is unread`() {
        let node = SmallNode(items: 0..<100, bytes: 8000)
        node.plane.note(unreadBytes: SmallNode.replyBytes)
        let results = node.perform([batch(100)] + batch(100).map { [$0] } + (0..<100).map { [removal($0)] })
        #expect(results.joined().count { size($0) > 8000 } == 300 && node.rounds == 1)
    }

    @Test func `a large request has no effect while replies are unread, and takes one round afterwards`() {
        let node = SmallNode(items: [0], bytes: 400_000)
        node.plane.note(unreadBytes: SmallNode.replyBytes)
        #expect(node.perform([[removal(0)]]) == [[.failure(.noRoom)]])
        node.plane.note(unreadBytes: 0)
        for _ in 0..<30 { #expect(size(node.perform([batch(1)])[0][0]) > 400_000 && node.rounds == 1) }
    }

    @Test func `the oldest request goes on if the budget is used up`() {
        let node = SmallNode(items: [0], bytes: 400_000)
        node.plane.note(unreadBytes: SmallNode.replyBytes / 2)
        let sizes = node.perform([batch(1), batch(1)]).joined().map(size)
        #expect(sizes.count { $0 > 400_000 } == 2 && node.peak < 401_000)
    }

    @Test func `a transaction with intents passes the writes that have reserved all room`() {
        let limits = TableLimits()
        let budget = OutputBudget(limits)
        var served: [String] = []
        for (name, byteCount) in [("blocked", limits.replyBytes / 2), ("waiting", 1), ("holder", 1)] {
            let account = budget.open()
            account.holdsItems = name == "holder"
            let claim = OutputBudget.Claim(
                byteCount: byteCount, deadline: Instant(nanoseconds: .max), veto: { nil },
                next: { _ in served.append(name) })
            budget.enqueue(claim, for: account, at: .zero)
        }
        budget.expire(at: Instant.zero.advanced(by: .seconds(1)))
        #expect(served == ["blocked", "holder"])
    }

    @Test func `a late step fails only if there is no room for it`() {
        let budget = OutputBudget(TableLimits())
        _ = budget.open()
        var served: [Bool] = []
        for byteCount in [1 << 30, 1 << 20] {
            let claim = OutputBudget.Claim(
                byteCount: byteCount, deadline: .zero, veto: { nil }, next: { served.append((try? $0.get()) != nil) })
            budget.enqueue(claim, for: budget.open(), at: .zero)
        }
        budget.expire(at: Instant.zero.advanced(by: .seconds(1)))
        #expect(served == [false, true])
    }
}
