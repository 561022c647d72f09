import StateMachines

// These overloads yield to the others, so that an argument such as `.init()` keeps its type.

extension Murmur3 {
    /// Returns the hash of a string's UTF-8.
    @_disfavoredOverload
    public static func hash128(_ text: String, seed: UInt64 = 0) -> (UInt64, UInt64) { hash128(text.utf8, seed: seed) }

    /// Returns the hash of some bytes, such as an array or `Data`.
    @_disfavoredOverload
    public static func hash128(_ bytes: some Sequence<UInt8>, seed: UInt64 = 0) -> (UInt64, UInt64) {
        bytes.withRawBytes { hash128($0, seed: seed) }
    }
}

extension MD5 {
    /// Returns the hash of a string's UTF-8.
    @_disfavoredOverload
    public static func hash(_ text: String) -> Digest { hash(text.utf8) }

    /// Returns the hash of some bytes, such as an array or `Data`.
    @_disfavoredOverload
    public static func hash(_ bytes: some Sequence<UInt8>) -> Digest { bytes.withRawBytes { hash($0) } }
}

extension Token {
    /// Creates the token of a string's UTF-8.
    @_disfavoredOverload
    public init(key: String, hash: KeyHash = .murmur3) { self.init(key: ByteBuffer(string: key), hash: hash) }

    /// Creates the token of some bytes.
    @_disfavoredOverload
    public init(key: some Sequence<UInt8>, hash: KeyHash = .murmur3) {
        self.init(key: ByteBuffer(bytes: key), hash: hash)
    }
}

extension Sequence<UInt8> {
    /// Passes the bytes in one piece. They are copied only if they are not stored so.
    fileprivate func withRawBytes<Value>(_ body: (UnsafeRawBufferPointer) -> Value) -> Value {
        withContiguousStorageIfAvailable { body(UnsafeRawBufferPointer($0)) } ?? Array(self).withUnsafeBytes(body)
    }
}
