import IdealComponents
import RowGroups
import StateMachines
import TableItems

@testable import TableEngine

/// A further node of a shop, whose steps a test sees and can answer in the place of their groups.
final class FaultyNode {
    struct Sent {
        let kind: StepKind?
        /// Its place among the steps of its kind, from 1.
        let number: Int
        let outputLimit: Int?
        let body: ByteBuffer
        let isDeferred: Bool
        /// Runs the step on its group.
        let run: () -> GroupOutcome
    }

    typealias Fault = (Sent) throws -> GroupOutcome?

    let shop: Shop
    let plane: TablePlane
    /// It ends a request that would go on for ever.
    var roundLimit: Int = 100
    /// The steps that the last events have caused. Those of a round were on their way together.
    private(set) var rounds: [[Sent]] = []
    private(set) var lastVisit: VisitResult?
    private var now: Instant = .zero

    init(shards: Int = 4) {
        var limits = TableLimits()
        limits.shardCount = shards
        limits.replyBytes = 16 << 20
        shop = Shop(shards: shards)
        plane = TablePlane(limits: limits, seed: 9)
    }

    func sent(_ kind: StepKind?) -> [Sent] { rounds.joined().filter { $0.kind == kind } }

    func pass(seconds: Int) { now = now.advanced(by: .seconds(seconds)) }

    /// Performs requests at the same time, and returns the kinds of their results.
    @discardableResult
    func perform(_ requests: TableRequest..., at kind: StepKind? = nil, fault: Fault = { _ in nil }) throws -> String {
        let events = requests.enumerated().map { TableEvent.requested($1, client: UInt64($0)) }
        return try handle(events, at: kind, fault: fault).map(Self.text).joined(separator: " ")
    }

    /// Handles events, and all that follows. The fault sees the steps of one kind, and may replace their outcomes.
    @discardableResult
    func handle(_ events: [TableEvent], at kind: StepKind? = nil, fault: Fault = { _ in nil }) throws -> [TableOutcome]
    {
        var effects = Effects<TableEffect>()
        var outcomes: [TableOutcome] = []
        rounds = []
        for event in events { plane.receive(event, at: now, into: &effects) }
        while rounds.count < roundLimit, let time = effects.isEmpty ? plane.nextDeadline : now {
            now = max(now, time)
            plane.expire(at: now, into: &effects)
            rounds.append([])
            for effect in effects.takeAll() {
                if case .reply(let outcome, _) = effect { outcomes.append(outcome) }
                if case .endVisit(_, let result) = effect { lastVisit = result }
                guard case .perform(let request, let group, let call) = effect else { continue }
                let step = try read(request, for: group)
                rounds[rounds.count - 1].append(step)
                let outcome = try (step.kind == kind ? fault(step) : nil) ?? step.run()
                plane.receive(.answered(outcome, call: call), at: now, into: &effects)
            }
        }
        return outcomes
    }

    private func read(_ request: GroupRequest, for group: ByteBuffer) throws -> Sent {
        var body = request.program
        let first = try Int(decoding: &body)
        let limit = first == TableInterpreter.limitMark ? try Int(decoding: &body) : nil
        let kind = StepKind(rawValue: limit == nil ? first : try Int(decoding: &body))
        _ = try Int?(decoding: &body)
        return Sent(
            kind: kind, number: sent(kind).count + 1, outputLimit: limit, body: body, isDeferred: request.isDeferred
        ) { [shop] in
            shop.tables.run(request, on: group)
        }
    }

    private static func text(_ outcome: TableOutcome) -> String {
        func name(_ result: Result<some Any, TableFailure>) -> String {
            let value: Any
            do { value = try result.get() } catch { value = error }
            return Mirror(reflecting: value).children.first?.label ?? "\(value)"
        }
        return switch outcome {
        case .success(.performed(_, let results)): results.map { name($0) }.joined(separator: " ")
        case .success(.table(_, sizes: .some)): "sizes"
        default: name(outcome)
        }
    }
}

extension GroupOutcome {
    static let lost: Self = .unknown(Shop.fault)

    static func refused(_ kind: GroupFailure.Kind) -> Self { .notApplied(GroupFailure(kind, "a fault")) }

    static func answer(_ value: some Packable, as kind: OutputKind = .answer) -> Self {
        var output = ByteBuffer()
        output.pack(kind, value)
        return .done(output)
    }
}

/// Requests for the table of a ``Shop``.
extension TableRequest {
    static func write(_ changes: [ItemChange], name: RequestName.Kind? = nil) -> Self {
        .perform(tables: ["t"]) { tables throws(TableError) in
            let actions = try changes.map { change throws(TableError) in
                (ItemAddress(table: 0, key: try change.key(in: tables[0].schema)), change)
            }
            return [.write(actions, name: name.map { RequestName(digest: bytes("0123456789abcdef"), $0) })]
        }
    }

    static func get(_ keys: [String]) -> Self { .perform(tables: ["t"]) { _ in [.get(keys.map(address))] } }

    static func batch(_ keys: [String]) -> Self { .perform(tables: ["t"]) { _ in keys.map { .get([address($0)]) } } }

    static func scan(limit: Int = .max) -> Self {
        var request = PageRequest(table: 0, .segment(0, of: 1))
        request.limit = limit
        return .perform(tables: ["t"]) { [request] _ in [.page(request)] }
    }

    static func change(name: RequestName.Kind? = nil, _ change: @escaping @Sendable (inout Table) -> Void) -> Self {
        .edit("t", request: name.map { RequestName(digest: bytes("call"), $0) }) { old throws(TableError) in
            guard var table = old else { throw .validation("no table") }
            change(&table)
            return table
        }
    }
}
