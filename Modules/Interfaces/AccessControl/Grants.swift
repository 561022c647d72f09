import StateMachines

/// What a token allows. Grants only allow, so their order does not matter, and none cancels another.
package struct Grants: Hashable, Sendable {
    /// The most prefixes for reading, and for writing.
    package static let prefixLimit: Int = 32
    /// The maximum length of a prefix, in bytes.
    package static let prefixByteLimit: Int = 256

    /// The first byte of the encoding. A release rejects the flags that it does not know.
    private enum Flag {
        static let administrator: UInt8 = 1
        static let tables: UInt8 = 2
        static let channels: UInt8 = 4
    }

    /// The keys that may be read.
    package let read: [KeyScope]
    /// The keys that may be written and deleted.
    package let write: [KeyScope]
    /// Whether everything is allowed.
    package let isAdministrator: Bool
    /// The prefixes of the names of the tables that may be read.
    package var readTables: [String] = []
    /// Those of the tables that may be written, created, changed and deleted.
    package var writeTables: [String] = []
    /// The prefixes of the channels of the atomic Redis port that it shares with other databases, and to which it is
    /// limited. Without any, it has all channels, but only within its own databases.
    package var channels: [ByteBuffer] = []

    /// Creates grants from prefixes as they are stored (``KeyScope/stored``). The empty one stands for all keys.
    package init(read: [ByteBuffer] = [], write: [ByteBuffer] = [], isAdministrator: Bool = false) {
        self.read = read.map(KeyScope.init(stored:))
        self.write = write.map(KeyScope.init(stored:))
        self.isAdministrator = isAdministrator
    }

    /// Returns whether a key may be read.
    package func allowsReading(_ key: ByteBuffer) -> Bool { isAdministrator || read.contains { $0.contains(key) } }

    /// Returns whether a key may be written.
    package func allowsWriting(_ key: ByteBuffer) -> Bool { isAdministrator || write.contains { $0.contains(key) } }

    /// Returns whether one grant allows reading all keys of a scope.
    package func allowsReading(all keys: KeyScope) -> Bool { isAdministrator || read.contains { $0.contains(keys) } }

    /// Returns whether one grant allows writing all keys of a scope.
    package func allowsWriting(all keys: KeyScope) -> Bool { isAdministrator || write.contains { $0.contains(keys) } }

    /// Returns whether a database of the atomic Redis port may be read or written; with `nil`, whether any may.
    package func allows(atomicDatabase number: Int?, writing: Bool) -> Bool {
        isAdministrator || (writing ? write : read).contains { $0.atomicDatabase.map { $0 == number ?? $0 } == true }
    }

    package var namesChannels: Bool { !channels.isEmpty }

    package var namesTables: Bool { !readTables.isEmpty || !writeTables.isEmpty }

    /// Returns whether a table may be read or written; with `nil`, whether either is allowed.
    package func allows(table name: String, writing: Bool?) -> Bool {
        guard let writing else { return allows(table: name, writing: false) || allows(table: name, writing: true) }
        return isAdministrator || (writing ? writeTables : readTables).contains { name.utf8.starts(with: $0.utf8) }
    }

    private var flags: UInt8 {
        (isAdministrator ? Flag.administrator : 0) | (namesTables ? Flag.tables : 0)
            | (namesChannels ? Flag.channels : 0)
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(flags)
        for scopes in [read, write] { buffer.writeList(scopes) { $0.writePrefixed($1.stored) } }
        for prefixes in [readTables, writeTables] where namesTables {
            buffer.writeList(prefixes) { $0.writePrefixed($1) }
        }
        if namesChannels { buffer.writeList(channels) { $0.writePrefixed($1) } }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        func prefix(_ buffer: inout ByteBuffer) throws(DecodingFailure) -> ByteBuffer {
            // A copy, because a slice would keep the whole message in memory.
            try buffer.decodePrefixed(limit: Self.prefixByteLimit, "prefix").detached
        }
        func table(_ buffer: inout ByteBuffer) throws(DecodingFailure) -> String {
            try buffer.decodePrefixedString(limit: Self.prefixByteLimit, "prefix")
        }
        let written: UInt8 = try buffer.decodeInteger("grants")
        isAdministrator = written & Flag.administrator != 0
        read = try buffer.decodeList(limit: Self.prefixLimit, "prefixes", prefix).map(KeyScope.init(stored:))
        write = try buffer.decodeList(limit: Self.prefixLimit, "prefixes", prefix).map(KeyScope.init(stored:))
        if written & Flag.tables != 0 {
            readTables = try buffer.decodeList(limit: Self.prefixLimit, "tables", table)
            writeTables = try buffer.decodeList(limit: Self.prefixLimit, "tables", table)
        }
        if written & Flag.channels != 0 {
            channels = try buffer.decodeList(limit: Self.prefixLimit, "channels", prefix)
        }
        guard written == flags else { throw .invalid("grants") }
    }
}
