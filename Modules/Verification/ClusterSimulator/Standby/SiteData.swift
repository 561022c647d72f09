import Causality
import ClusterArchive
import Coordinator
import Hashing
import RedisCommands
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// All data of a primary at one instant. Its clock is behind, so some of that has expired by the standby's.
struct SiteData {
    typealias Rows = [ByteBuffer: ByteBuffer]

    struct StoredTable {
        var definition: Table
        var items: [ItemName: Item] = [:]
    }

    static let databases: [ByteBuffer] = Array(DatabaseStep.groups.prefix(2))
    static let keyNames: [ByteBuffer] = (0..<6).map { ByteBuffer(string: "key\($0)") }
    /// The primary's time, an expiry that only the standby has passed, and one that neither reaches, in seconds.
    static let present: Int = TableNodes.epoch - 2000
    static let soon: Int = TableNodes.epoch - 1000
    static let distant: Int = TableNodes.epoch + 86_400

    var tables: [String: StoredTable] = [:]
    var keys: [ByteBuffer: Object] = [:]
    private var groups: [IdealGroup] = Self.databases.map { _ in IdealGroup() }
    private var generator: SeededGenerator = SeededGenerator(seed: 1)
    private var time: Int = Self.present

    /// The rows of each part, as an archive has them.
    var parts: [PartID: Rows] {
        var parts: [PartID: Rows] = [.tokens: [:]]
        parts[.keys] = keys.mapValues { object in
            var bytes = ByteBuffer()
            object.encode(into: &bytes)
            return bytes
        }
        for number in groups.indices {
            parts[.database(number)] = Rows(uniqueKeysWithValues: rows(ofDatabase: number).map { ($0.key, $0.value) })
        }
        for table in tables.values {
            let rows = table.items.map { (Self.row(of: $0.key.address.key), $0.value.packed) }
            parts[.table(table.definition.schema.id)] = Rows(uniqueKeysWithValues: rows)
        }
        return parts
    }

    static func program(_ command: String, in database: Int) -> ByteBuffer {
        var program = ByteBuffer()
        DatabaseStep(.call(.command(DatabaseClients.words(command))), in: database).encode(into: &program)
        return program
    }

    func rows(ofDatabase number: Int) -> [GroupRows.Row] {
        var found: [GroupRows.Row] = []
        var group = groups[number]
        _ = try? group.run(seed: 0) { rows throws(GroupFailure) in
            for range in LastingRows.ranges { found += try rows.rows(in: range, limit: .max) }
            return ProgramEnd(ByteBuffer())
        }
        return found
    }

    @discardableResult
    mutating func perform(_ command: String, in database: Int) -> Reply? {
        try? StepOutput.all(in: run(Self.program(command, in: database), in: database)).first?.reply
    }

    /// Sets the clock to the standby's, and removes what has expired by then.
    mutating func expire() {
        time = TableNodes.epoch
        for number in groups.indices { _ = run(DatabaseVisit.request(for: number).program, in: number) }
        for (name, table) in tables where table.definition.schema.expiry != nil {
            tables[name]?.items = table.items.filter { $0.value.seconds(in: "t") != UInt64(Self.soon) }
        }
    }

    private mutating func run(_ program: ByteBuffer, in database: Int) -> ByteBuffer {
        let now = CommonTime(UInt64(time) * 1000)
        let limits = DatabaseLimits(valueBytes: 1 << 20, time: .seconds(1), clocks: .stopped)
        do {
            return try groups[database].run(seed: generator.next()) { rows throws(GroupFailure) in
                try DatabaseRun.perform(program, on: rows, at: now, within: limits) { _, _ in .error("no Lua") }
            }.output
        } catch {
            preconditionFailure("a program fails in the model of database \(database): \(error)")
        }
    }

    /// Returns the key of an item in an archive, by the layout on the page of `TableEngine`.
    private static func row(of key: ItemKey) -> ByteBuffer {
        var row = ByteBuffer(integer: UInt32(Murmur3.hash128(key.partition).0 >> 32))
        row.writePrefixed(key.partition)
        for byte in key.sort.readableBytesView { row.writeBytes(byte == 0 ? [0, 255] : [byte]) }
        row.writeInteger(UInt16(0))
        return row
    }
}
