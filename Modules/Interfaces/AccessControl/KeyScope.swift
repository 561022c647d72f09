import StateMachines

/// The stored keys that begin with a prefix: all of them, or only those of Redis's database 0.
///
/// The keys of databases 1 to 15 begin with `0xFF` `db` N `/`, and database 0 has all others. So a prefix alone cannot
/// describe database 0: the empty one, for example, also begins the keys of the other databases.
package struct KeyScope: Hashable, Sendable {
    /// The numbers of the databases.
    package static let databases: Range<Int> = 0..<16

    /// The prefixes of databases 1 to 15.
    private static let databasePrefixes: [ByteBuffer] = databases.dropFirst().map {
        ByteBuffer(bytes: [0xFF] + "db\($0)/".utf8)
    }
    /// Follows the stored prefix of a scope that leaves out the other databases.
    private static let markOfDatabaseZero: ByteBuffer = ByteBuffer(string: "\0only-database-0\0")

    /// The prefixes that stand for the databases of the atomic Redis port. Stored tokens have them.
    private static let atomicPrefixes: [ByteBuffer] = databases.map {
        ByteBuffer(bytes: [0xFF] + "\0atomic-database-\($0)\0".utf8)
    }

    package let prefix: ByteBuffer
    /// Whether it leaves out keys that begin with the prefix, because they are of other databases than 0.
    package let omitsOtherDatabases: Bool

    /// Creates the scope of the stored keys with a prefix.
    package init(prefix: ByteBuffer, onlyInDatabaseZero: Bool = false) {
        self.prefix = prefix
        omitsOtherDatabases = onlyInDatabaseZero && Self.spansDatabases(prefix)
    }

    /// Creates the scope of the keys whose names in a database begin with `names`. Returns `nil` if the database cannot
    /// have such keys.
    package init?(names: ByteBuffer, inDatabase number: Int) {
        guard Self.databases.contains(number) else { return nil }
        var prefix: ByteBuffer = number == 0 ? ByteBuffer() : Self.databasePrefixes[number - 1]
        prefix.writeImmutableBuffer(names)
        guard Self.database(of: prefix) == number else { return nil }
        self.init(prefix: prefix, onlyInDatabaseZero: number == 0)
    }

    /// Creates the scope of a whole database of the atomic Redis port, which has no stored key. No other scope has it.
    package init?(atomicDatabase number: Int) {
        guard Self.databases.contains(number) else { return nil }
        self.init(prefix: Self.atomicPrefixes[number])
    }

    /// The database of the atomic Redis port that it stands for.
    package var atomicDatabase: Int? { Self.atomicPrefixes.firstIndex(of: prefix) }

    /// Reads what ``stored`` has returned.
    package init(stored: ByteBuffer) {
        let length: Int = stored.readableBytes - Self.markOfDatabaseZero.readableBytes
        var mark: ByteBuffer = stored
        if let prefix = mark.readSlice(length: length), mark == Self.markOfDatabaseZero, Self.spansDatabases(prefix) {
            self.init(prefix: prefix, onlyInDatabaseZero: true)
        } else {
            self.init(prefix: stored)
        }
    }

    /// The bytes by which a token's record names the scope.
    package var stored: ByteBuffer {
        var bytes: ByteBuffer = prefix
        if omitsOtherDatabases { bytes.writeImmutableBuffer(Self.markOfDatabaseZero) }
        return bytes
    }

    /// The database of all of its keys, or `nil` if they are of several.
    package var database: Int? {
        omitsOtherDatabases || !Self.spansDatabases(prefix) ? Self.database(of: prefix) : nil
    }

    /// The prefix without that of its database.
    package var names: ByteBuffer {
        var names: ByteBuffer = prefix
        if let database, database > 0 {
            names.moveReaderIndex(forwardBy: Self.databasePrefixes[database - 1].readableBytes)
        }
        return names
    }

    /// Returns whether it has a stored key.
    package func contains(_ key: ByteBuffer) -> Bool {
        key.begins(with: prefix) && (!omitsOtherDatabases || Self.database(of: key) == 0) && !isAtomic
    }

    /// Returns whether it has all keys of another scope.
    package func contains(_ other: KeyScope) -> Bool {
        other.prefix.begins(with: prefix) && (!omitsOtherDatabases || other.database == 0) && !isAtomic
    }

    private var isAtomic: Bool { prefix.getInteger(at: prefix.readerIndex) == UInt16(0xFF00) && atomicDatabase != nil }

    private static func database(of key: ByteBuffer) -> Int {
        guard key.getInteger(at: key.readerIndex, as: UInt8.self) == 0xFF else { return 0 }
        return databasePrefixes.firstIndex { key.begins(with: $0) }.map { $0 + 1 } ?? 0
    }

    /// Returns whether keys of several databases begin with a prefix.
    private static func spansDatabases(_ prefix: ByteBuffer) -> Bool {
        databasePrefixes.contains { $0.begins(with: prefix) && $0 != prefix }
    }
}
