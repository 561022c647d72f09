/// The keys of the heads and pages of groups, which no client can read, write or list.
///
///     prefix 16 · kind 1 · place 2 · further bytes
///
/// The place is the top of the key's token. A ring has at most 2^16 partitions, so keys with the same place are always
/// in the same one. Stored data depends on all of this.
@usableFromInline
package enum ClosedKeys {
    package enum Kind: UInt8, Sendable {
        case head = 0
        case page = 1
    }

    // The prefix is random, so that no application has such keys, and it is not valid UTF-8.
    @inlinable static var firstWord: UInt64 { 0xf9c1_6e0b_a753_d28e }
    @inlinable static var secondWord: UInt64 { 0x84b7_1fe6_3c90_5ad4 }

    package static let prefix: ByteBuffer = {
        var bytes: ByteBuffer = ByteBuffer()
        bytes.writeMultipleIntegers(firstWord, secondWord)
        return bytes
    }()

    /// The size of prefix, kind and place together.
    package static let startByteCount: Int = 19
    /// The size of the largest value, whatever the limit for clients is.
    package static let valueByteLimit: Int = 4 << 20
    package static let refusal: String = "keys that begin with these 16 bytes are reserved for groups: use another key"

    /// Returns whether a key is closed, or whether all keys with a prefix are.
    @inlinable @inline(__always)
    package static func contains(_ key: borrowing ByteBuffer) -> Bool {
        key.readableBytes >= 16
            && key.withUnsafeReadableBytes {
                $0.loadUnaligned(as: UInt64.self) == firstWord.bigEndian
                    && $0.loadUnaligned(fromByteOffset: 8, as: UInt64.self) == secondWord.bigEndian
            }
    }

    package static func isPage(_ key: ByteBuffer) -> Bool {
        contains(key) && key.getInteger(at: key.readerIndex + 16) == Kind.page.rawValue
    }

    /// Returns the bytes with which the keys of a kind and a place begin.
    package static func start(of kind: Kind, at place: UInt16) -> ByteBuffer {
        var bytes: ByteBuffer = prefix
        bytes.writeMultipleIntegers(kind.rawValue, place)
        return bytes
    }

    /// Returns the tokens that keys with a prefix can have: all, unless it is closed and has a place.
    package static func tokens(withPrefix bytes: ByteBuffer) -> ClosedRange<UInt64> {
        contains(bytes) ? token(of: bytes, hash: 0)...token(of: bytes, hash: .max) : 0...UInt64.max
    }

    /// Returns the token of a closed key with this hash.
    @usableFromInline
    package static func token(of key: ByteBuffer, hash: UInt64) -> UInt64 {
        key.getInteger(at: key.readerIndex + 17, as: UInt16.self).map { UInt64($0) << 48 | hash >> 16 } ?? hash
    }
}

/// How much of a full store's reserve a head or a page may use. It reaches each replica as the value's media type.
package enum ReservePart: String, Sendable {
    /// All but a last part, which stays for removals.
    case work = "w"
    /// As much as a delete.
    case removal = "r"
}
