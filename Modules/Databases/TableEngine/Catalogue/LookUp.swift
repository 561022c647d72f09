import RowGroups
import StateMachines
import TableItems

/// Some tables, as they were at a version of the catalogue. Their schemas are the same for all of that version.
struct Excerpt {
    let version: Int
    let tables: [Table]
}

/// Reads tables from the catalogue.
struct LookUp: Step {
    static let kind: StepKind = .lookUp
    static let isRead: Bool = true

    /// The most tables that it finds by their spaces or their work.
    static let searchLimit: Int = 64

    /// The tables with these names, as far as they exist.
    var names: [String] = []
    /// Also those that have one of these spaces.
    var spaces: [UInt64] = []
    /// Also some of those whose last change is not complete.
    var findsWork: Bool = false
    /// The latest version that the node has heard of. A catalogue that has gone back, after a loss of disks, takes it,
    /// or else the shards would refuse everything.
    var leastVersion: Int = 0

    static func key(of name: String) -> ByteBuffer { RowKeys.key(.item, rest: ByteBuffer(string: name)) }

    func run(in context: StepContext) throws(GroupFailure) -> Excerpt {
        try context.raiseVersion(to: leastVersion)
        if findsWork { try context.receipts.dropExpired() }
        var tables: [Table] = []
        for name in names {
            if let table: Table = try context.value(for: Self.key(of: name)) { tables.append(table) }
        }
        if findsWork || !spaces.isEmpty {
            var found: [Table] = []
            try context.scan(RowKeys.all(.item)) { _, value throws(GroupFailure) in
                let table: Table = try Table(stored: value)
                if findsWork && table.hasWork || table.spaces.contains(where: spaces.contains) { found.append(table) }
                return true
            }
            // At random, so that tables whose work keeps failing do not hold up the others.
            var generator = SeededGenerator(seed: context.rows.seed)
            if found.count > Self.searchLimit { found.shuffle(using: &generator) }
            tables += found.prefix(Self.searchLimit)
        }
        return Excerpt(version: context.state.version, tables: tables)
    }
}

/// Reads the names of all tables.
struct ListNames: Step {
    static let kind: StepKind = .listNames
    static let isRead: Bool = true

    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}

    func run(in context: StepContext) throws(GroupFailure) -> [String] {
        try context.rows.rows(in: RowKeys.all(.item), limit: Table.countLimit).map {
            String(buffer: RowKeys.rest(of: $0.key, afterNumbers: 0))
        }
    }
}

extension LookUp {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (names, spaces, findsWork, leastVersion) = try (
            buffer.unpack(), buffer.unpack(), buffer.unpack(), buffer.unpack()
        )
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(names, spaces, findsWork, leastVersion) }
}

extension Excerpt: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (version, tables) = try (buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(version, tables) }
}
