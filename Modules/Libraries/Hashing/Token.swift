import StateMachines

/// A key's position in the 64-bit token space: the first 64 bits of its hash.
@frozen
public struct Token: Hashable, Sendable {
    /// The position.
    public let value: UInt64

    /// Creates the token with this value.
    @inlinable
    public init(value: UInt64) {
        self.value = value
    }

    /// Creates the token of a key, which is the same in every process and every release.
    @inlinable
    public init(key: ByteBuffer, hash: KeyHash = .murmur3) {
        let bits: UInt64 =
            switch hash {
            case .murmur3: Murmur3.hash128(key).0
            case .md5: MD5.hash(key).high
            }
        self.init(value: ClosedKeys.contains(key) ? ClosedKeys.token(of: key, hash: bits) : bits)
    }
}

extension Token: Comparable {
    /// Orders tokens by value.
    @inlinable
    public static func < (left: Token, right: Token) -> Bool { left.value < right.value }
}
