import StateMachines

/// A key of a file. Its value can be read until the next record is.
package struct RDBKey {
    package let database: Int
    package let name: ByteBuffer
    /// In milliseconds since 1970; 0 for never.
    package let expiry: UInt64
    package let value: RDBValue

    package init(database: Int, name: ByteBuffer, expiry: UInt64, value: RDBValue) {
        (self.database, self.name, self.expiry, self.value) = (database, name, expiry, value)
    }
}

/// Reads a snapshot of Redis or Valkey, record by record.
package final class RDBFile {
    package enum Record {
        case key(RDBKey)
        /// A library of functions, with the first line of its source.
        case functions(ByteBuffer)
        /// What a module has saved outside of keys, with the name of its type.
        case moduleData(String)
        /// A key whose name is too large to be read.
        case oversizedKey
        /// Members of the preceding key have expiries of their own, which KeyDB saves after that key.
        case memberExpiries(of: ByteBuffer, database: Int)
    }

    enum Opcode: UInt8 {
        case slotImport = 243, slotSizes, functions
        case moduleData = 247, idleTime, frequency, property, sizes, expiry, expiryInSeconds, database, end
    }

    /// The words with which a file begins. Its version fills the rest of nine bytes.
    package static let signatures: [String] = ["REDIS", "VALKEY"]

    package let input: RDBInput
    /// The database that is selected for the commands which follow the snapshot in a replication.
    package private(set) var streamDatabase: Int = 0
    /// Whether the file begins an append-only file, whose later changes are in other files.
    package private(set) var isAppendOnlyBase: Bool = false
    private let version: Int
    private var database: Int = 0
    private var current: RDBValue?
    /// The name of the last key, until the expiries of its members are reported.
    private var lastName: ByteBuffer?

    package init(_ input: RDBInput) throws {
        let header: String = try input.bytes(9).numeral
        guard let signature = Self.signatures.first(where: header.hasPrefix),
            let version = Int(header.dropFirst(signature.count)), version > 0
        else { throw RDBFailure(kind: .damaged, offset: 0, reason: "the signature of an RDB file is missing") }
        (self.input, self.version) = (input, version)
    }

    /// Returns the next record, or `nil` once it has read the end and compared the checksum.
    package func next() throws -> Record? {
        try current.take()?.skip()
        var expiry: UInt64 = 0
        while true {
            let type: UInt8 = try input.integer(UInt8.self)
            switch Opcode(rawValue: type) {
            case .slotSizes: _ = try (input.number(), input.number(), input.number())
            case .sizes: _ = try (input.number(), input.number())
            case .idleTime: _ = try input.number()
            case .frequency: try input.skip(1)
            case .expiry: expiry = UInt64(max(try input.integer(Int64.self), 1))
            case .expiryInSeconds: expiry = UInt64(max(try input.integer(Int32.self), 1)) * 1000
            case .database: database = try input.count()
            case .moduleData: return .moduleData(try input.skipModuleData())
            case .functions:
                let source: ByteBuffer = try input.string() ?? ByteBuffer()
                return .functions(ByteBuffer(bytes: source.readableBytesView.prefix { $0 != UInt8(ascii: "\n") }))
            case .property:
                let (name, value): (ByteBuffer?, ByteBuffer?) = try (input.string(), input.string())
                if name == ByteBuffer(string: "repl-stream-db"), let number = Int(value?.numeral ?? "") {
                    streamDatabase = max(number, 0)
                }
                if name == ByteBuffer(string: "aof-base") { isAppendOnlyBase = value?.numeral == "1" }
                if name == ByteBuffer(string: "keydb-subexpire-key"), let key = lastName.take() {
                    return .memberExpiries(of: key, database: database)
                }
            case .end:
                // A server with `rdbchecksum no` writes 0.
                let accepted: [UInt64] = [input.checksum, 0]
                guard version >= 5, try !accepted.contains(input.integer(UInt64.self)) else { return nil }
                throw input.failure("the checksum does not match the bytes before it")
            case .slotImport where version >= ValueLayout.valkeyVersion:
                throw input.failure("a migration of slots to the server has not ended", as: .unfinished)
            // Redis has another meaning for that opcode.
            case nil, .slotImport:
                let form: (RDBKind, ValueLayout) = try RDBValue.form(type, version: version, in: input)
                let (name, value): (ByteBuffer?, RDBValue) = try (input.string(), RDBValue(form, from: input))
                (current, lastName) = (value, name)
                guard let name else { return .oversizedKey }
                return .key(RDBKey(database: database, name: name, expiry: expiry, value: value))
            }
        }
    }
}

/// The bytes that make a file of the payloads of `DUMP`.
package enum RDBFraming {
    /// The end of a file without a checksum.
    package static let end: ByteBuffer = ByteBuffer(bytes: [RDBFile.Opcode.end.rawValue] + repeatElement(0, count: 8))

    /// Returns the beginning of a file for payloads of a version.
    package static func header(for version: Int) -> ByteBuffer {
        ByteBuffer(string: version >= ValueLayout.valkeyVersion ? "VALKEY080" : "REDIS0012")
    }

    /// Returns what replaces the first byte of a key's payload, which is its type.
    package static func beginning(of key: RDBKey, type: ByteBuffer) -> ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(integer: RDBFile.Opcode.database.rawValue)
        bytes.write(length: key.database)
        if key.expiry != 0 {
            bytes.writeMultipleIntegers(RDBFile.Opcode.expiry.rawValue, key.expiry, endianness: .little)
        }
        bytes.writeImmutableBuffer(type)
        bytes.write(counted: key.name)
        return bytes
    }
}
