import Causality
import IdealComponents
import StateMachines
import TableItems
import Testing

@testable import RowGroups
@testable import TableEngine

/// A shop whose table has a stream, on groups whose pages, disks and clocks can fail.
final class StreamRig {
    static let day: Duration = .seconds(86_400)

    let shop: Shop
    var isFull: Bool = false
    var agreement: CommonTime.Agreement = .vouched
    /// Decides the outcome of each step that is not in `shop.failing`.
    var fault: (StepKind, _ run: () -> GroupOutcome) -> GroupOutcome = { $1() }
    private(set) var writeCount: Int = 0
    private var groups: [ByteBuffer: PagedGroup] = [:]
    private var limits: TableLimits = TableLimits()
    private var generator: SeededGenerator = SeededGenerator(seed: 1)

    init(
        _ view: StreamSchema.View? = .newAndOldImages, shards: Int = 2, _ change: (inout TableLimits) -> Void = { _ in }
    ) {
        limits.keptRecordBytes = 0
        change(&limits)
        shop = Shop(shards: shards, limits: limits)
        let observe = shop.tables.intercept
        shop.tables.intercept = { [unowned self] request, group in
            observe(request, group) ?? fault(shop.steps.last ?? .lookUp) { self.run(request, on: group) }
        }
        shop.create()
        if let view { shop.enable(view) }
    }

    subscript(group: TableGroup) -> PagedGroup {
        get { groups[group.name] ?? PagedGroup() }
        set { groups[group.name] = newValue }
    }

    func rows(_ tag: RowKeys.Tag) throws -> [GroupRows.Row] {
        try (TableGroup.all(shardCount: 4) + TableGroup.logs).flatMap { group in
            try self[group].run { try $0.rows(in: RowKeys.all(tag), limit: .max) }
        }
    }

    private func run(_ request: GroupRequest, on group: ByteBuffer) -> GroupOutcome {
        let time = CommonTime(shop.tables.epoch + UInt64(shop.tables.now.nanoseconds / 1_000_000), agreement)
        // Only logs that exist there get visits.
        if shop.tables.groups[group] == nil { shop.tables.groups[group] = IdealGroup() }
        do {
            return try groups[group, default: PagedGroup()].run(seed: generator.next()) { rows in
                rows.isStoreFull = isFull
                let end = try TableInterpreter.run(request.program, on: rows, at: time, limits: limits)
                if isFull, end.purpose == .data, rows.growth > 0 { throw GroupFailure(.full, "no room") }
                if !end.awaited.isEmpty { shop.tables.epoch += limits.pendingAge }
                if rows.hasWritten { writeCount += 1 }
                return .done(end.output)
            }
        } catch {
            return .notApplied(error as? GroupFailure ?? Shop.fault)
        }
    }
}

extension ChangeNote {
    /// Creates the note with both images for texts as in ``item(_:)``.
    static func of(_ kind: Kind, _ old: String?, _ new: String?) -> Self {
        let key = String((new ?? old ?? "").prefix { $0 != " " })
        return Self(kind: kind, key: item(key).packed, old: old.map(item)?.packed, new: new.map(item)?.packed)
    }

    static func insert(_ text: String) -> Self { of(.insert, nil, text) }
}

/// Without a stream, these use the latest one.
extension Shop {
    func enable(_ view: StreamSchema.View = .newAndOldImages) { edit { $0.schema.stream = StreamSchema(view) } }
    func disable() { edit { $0.schema.stream?.isEnabled = false } }
    func settle() { for _ in 0..<3 { tables.wait(.seconds(11)) } }

    /// Writes the items `k0`, `k1` and so on, in one transaction.
    @discardableResult
    func insert(_ numbers: Range<Int>) -> String { write(numbers.map { put("p=k\($0)") }) }

    func without(_ kinds: StepKind..., during work: () throws -> Void) rethrows {
        failing = kinds
        try work()
        failing = []
    }

    @discardableResult
    func ask(_ request: StreamRequest, at node: Int = 0) throws -> StreamAnswer {
        guard case .stream(let answer) = try tables.perform(.stream(request), at: node).get() else { throw Self.fault }
        return answer
    }

    func streams() throws -> [TableStream] {
        guard case .streams(let streams) = try ask(.list(table: "t")) else { throw Self.fault }
        return streams
    }

    func stream() throws -> TableStream { try #require(try streams().last) }
    func phases() throws -> [TableStream.Phase] { try streams().map(\.phase) }

    func extent(of own: TableStream? = nil) throws -> LogExtent {
        guard case .description(_, let extent) = try ask(.describe((own ?? stream()).name)) else { throw Self.fault }
        return extent
    }

    func seek(_ start: StreamRequest.Start) throws -> StreamIterator {
        guard case .iterator(let iterator) = try ask(.seek(stream().name, start)) else { throw Self.fault }
        return iterator
    }

    /// Reads at another node than the one that writes and seeks.
    func read(_ iterator: StreamIterator = .after(nil), limit: Int = 1000, of own: TableStream? = nil) throws
        -> StreamPage
    {
        let answer = try ask(.read((own ?? stream()).name, iterator, limit: limit), at: 1)
        guard case .page(_, let page) = answer else { throw GroupFailure(.invalid, "\(answer)") }
        return page
    }

    func isTrimmed(after position: UInt64, in own: TableStream? = nil) throws -> Bool {
        try ask(.read((own ?? stream()).name, .after(position), limit: 1)) == .trimmed
    }

    func notes(of own: TableStream? = nil) throws -> [ChangeNote] { try read(of: own).records.map(\.note) }
}

extension StreamIterator {
    static func after(_ position: UInt64?) -> Self { Self(position: position, time: 0) }
}
