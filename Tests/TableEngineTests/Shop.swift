import Causality
import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

func bytes(_ text: String) -> ByteBuffer { ByteBuffer(string: text) }

/// Returns the item for text such as `p=a n=1`. A value of digits is a number.
func item(_ text: String) -> Item {
    Item(
        text.split(separator: " ").map { pair in
            let parts = pair.split(separator: "=", maxSplits: 1).map(String.init)
            return Item.Attribute(
                bytes(parts[0]), Int(parts[1]).map { .number(Number($0)) } ?? .string(bytes(parts[1])))
        })
}

func largeItem(_ text: String, bytes count: Int = 400_000) -> Item {
    Item(item(text).attributes + [Item.Attribute(bytes("v"), .binary(ByteBuffer(repeating: 1, count: count)))])
}

func address(_ key: String) -> ItemAddress { ItemAddress(table: 0, key: ItemKey(partition: bytes(key))) }
func put(_ text: String) -> ItemChange { ItemChange(.put, item(text)) }
func delete(_ key: String) -> ItemChange { ItemChange(.delete, item("p=\(key)")) }

/// The table `t`, with the key `p`, a global index on `c` and a time to live in `t`.
final class Shop {
    static let key = KeySchema(partition: KeyAttribute("p", .string))
    static let index = IndexSchema(
        name: "c", key: KeySchema(partition: KeyAttribute("c", .string)), isGlobal: true, projected: nil)
    static let fault = GroupFailure(.unavailable, "a fault")

    let tables: IdealTables
    var steps: [StepKind] = []
    /// The program of each step, without the limit of its output.
    var programs: [(program: ByteBuffer, group: ByteBuffer)] = []
    /// Steps of these kinds do not run, and their outcome is unknown.
    var failing: [StepKind] = []

    init(key: KeySchema = Shop.key, shards: Int = 64, secondSetting: Int? = nil, limits: TableLimits = TableLimits()) {
        var limits = limits
        limits.shardCount = shards
        tables = IdealTables(limits: limits, secondShardCount: secondSetting)
        create(key: key)
        tables.intercept = { [unowned self] request, group in
            let program = Self.withoutLimit(request.program)
            guard let kind = program.readableBytesView.first.flatMap({ StepKind(rawValue: Int($0)) }) else {
                return nil
            }
            steps.append(kind)
            programs.append((program.slice(), group))
            return failing.contains(kind) ? .unknown(Self.fault) : nil
        }
    }

    private static func withoutLimit(_ program: ByteBuffer) -> ByteBuffer {
        var rest = program
        let hasLimit = (try? Int(decoding: &rest)) == TableInterpreter.limitMark && (try? Int(decoding: &rest)) != nil
        return hasLimit ? rest : program
    }

    func create(key: KeySchema = Shop.key) {
        var schema = TableSchema(name: "t", key: key, indexes: [Self.index])
        schema.expiry = ExpirySchema(attribute: "t")
        _ = tables.perform(.edit("t") { [schema] _ in Table(schema) })
    }

    func edit(_ change: @escaping @Sendable (inout Table) -> Void) {
        _ = tables.perform(.change(change))
    }

    func perform(at node: Int = 0, _ plan: @escaping @Sendable (TableSchema) throws(TableError) -> TableOperation)
        -> Result<OperationResult, TableFailure>
    {
        tables.perform(.perform(tables: ["t"]) { tables throws(TableError) in [try plan(tables[0].schema)] }, at: node)
            .flatMap {
                if case .performed(_, let results) = $0 { results[0] } else { .failure(.unknown(Self.fault)) }
            }
    }

    /// Returns the kind of the result.
    @discardableResult
    func write(_ changes: [ItemChange], name: RequestName.Kind? = nil, at node: Int = 0) -> String {
        let result = perform(at: node) { schema throws(TableError) in
            .write(
                try changes.map { change throws(TableError) in
                    (ItemAddress(table: 0, key: try change.key(in: schema)), change)
                },
                name: name.map { RequestName(digest: bytes("0123456789abcdef"), $0) })
        }
        return switch result {
        case .success(.written(_, isRepetition: true)): "repeated"
        case .success(let other): String("\(other)".prefix { $0 != "(" })
        case .failure(let failure): String("\(failure)".prefix { $0 != "(" })
        }
    }

    /// Writes with a name that reaches the shards without its scope, and so leaves a receipt as release 0.5 has.
    @discardableResult
    func writeWithoutScope(_ changes: [ItemChange], name kind: RequestName.Kind) throws -> String {
        let name = RequestName(digest: bytes("0123456789abcdef"), kind)
        let scoped = name.scoped(
            to: RequestName.Scope(space: try table().schema.id, endsWithTable: name.content == nil))
        let observe = tables.intercept
        defer { tables.intercept = observe }
        tables.intercept = { [unowned tables] request, group in
            let program = Array(request.program.readableBytesView)
                .replacing(Array(scoped.packed.readableBytesView), with: Array(name.packed.readableBytesView))
            let changed = GroupRequest(program: ByteBuffer(bytes: program))
            return observe(changed, group) ?? tables.run(changed, on: group)
        }
        return write(changes, name: kind)
    }

    func get(_ keys: [String], at node: Int = 0) throws -> [Item?] {
        let result = perform(at: node) { _ in
            .get(keys.map { ItemAddress(table: 0, key: ItemKey(partition: bytes($0))) })
        }
        guard case .items(let rows) = try result.get() else { return [] }
        return try rows.map { try $0.map { try Item(packed: $0.bytes) } }
    }

    func page(_ request: PageRequest) throws -> (items: [Item], isCut: Bool) {
        guard case .page(let rows, let isCut) = try perform({ _ in .page(request) }).get() else { return ([], false) }
        return (try rows.map { try Item(packed: $0.bytes) }, isCut)
    }

    func table() throws -> Table { try #require(try run(in: .catalogue, LookUp(names: ["t"]).run).tables.first) }

    /// Runs a function as a step, by default at the time of the start.
    func run<Value>(
        in group: TableGroup = .shard(0), at time: CommonTime? = nil, seed: UInt64 = 0,
        _ step: (StepContext) throws -> Value
    ) throws -> Value {
        let time = time ?? CommonTime(tables.epoch)
        var result: Result<Value, any Error> = .failure(Self.fault)
        _ = try tables.groups[group.name, default: IdealGroup()].run(seed: seed) { rows in
            result = Result { try step(StepContext(rows, at: time, limits: TableLimits())) }
            return ProgramEnd(ByteBuffer())
        }
        return try result.get()
    }

    /// Leaves the intent to delete an item, without a record.
    func abandonIntent(on key: String, in shard: Int) throws {
        let change = RowChange(address(key).row(in: [try table()]), next: .some(nil))
        try run(in: .shard(shard)) { try $0.intents.add(change, of: Attempt(home: 0, id: 0)) }
    }

    func rows(of group: TableGroup) throws -> [GroupRows.Row] {
        var found: [GroupRows.Row] = []
        _ = try tables.groups[group.name]?.run(seed: 0) { rows throws(GroupFailure) in
            found = try rows.rows(in: KeyRange(prefix: ByteBuffer()), limit: .max)
            return ProgramEnd(ByteBuffer())
        }
        return found
    }

    /// Returns the number of rows of each kind in all shards, without their states.
    func census() throws -> [RowKeys.Tag: Int] {
        let tags = try Sharding.widest.shards.flatMap { try rows(of: .shard($0)) }.compactMap {
            $0.key.readableBytesView.first.flatMap(RowKeys.Tag.init)
        }
        return Dictionary(tags.filter { $0 != .state }.map { ($0, 1) }, uniquingKeysWith: +)
    }
}
