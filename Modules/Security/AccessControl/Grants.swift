import StateMachines

/// What a token allows. Grants only allow, so their order does not matter, and none cancels another.
package struct Grants: Hashable, Sendable {
    /// The most prefixes for reading, and for writing.
    package static let prefixLimit: Int = 32
    /// The maximum length of a prefix, in bytes.
    package static let prefixByteLimit: Int = 256

    /// The prefixes of the keys that may be read. The empty prefix stands for all keys.
    package var read: [ByteBuffer]
    /// The prefixes of the keys that may be written and deleted.
    package var write: [ByteBuffer]
    /// Whether everything is allowed.
    package var isAdministrator: Bool

    package init(read: [ByteBuffer] = [], write: [ByteBuffer] = [], isAdministrator: Bool = false) {
        self.read = read
        self.write = write
        self.isAdministrator = isAdministrator
    }

    /// Returns whether a key may be read, and so whether all keys that begin with it may be.
    package func allowsReading(_ key: ByteBuffer) -> Bool { isAdministrator || Self.one(of: read, begins: key) }

    /// Returns whether a key may be written.
    package func allowsWriting(_ key: ByteBuffer) -> Bool { isAdministrator || Self.one(of: write, begins: key) }

    private static func one(of prefixes: [ByteBuffer], begins key: ByteBuffer) -> Bool {
        key.withUnsafeReadableBytes { key in
            prefixes.contains { prefix in prefix.withUnsafeReadableBytes { key.starts(with: $0) } }
        }
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeFlag(isAdministrator)
        for prefixes in [read, write] { buffer.writeList(prefixes) { $0.writePrefixed($1) } }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        func prefix(_ buffer: inout ByteBuffer) throws(DecodingFailure) -> ByteBuffer {
            // A copy, because a slice would keep the whole message in memory.
            ByteBuffer(bytes: try buffer.decodePrefixed(limit: Self.prefixByteLimit, "prefix").readableBytesView)
        }
        isAdministrator = try buffer.decodeFlag("administrator")
        read = try buffer.decodeList(limit: Self.prefixLimit, "prefixes", prefix)
        write = try buffer.decodeList(limit: Self.prefixLimit, "prefixes", prefix)
    }
}
