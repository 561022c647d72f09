import StateMachines

/// The identity of a token: the SHA-256 of its text. The text has 256 random bits, so the hash does not reveal it.
package struct AccessTokenID: Hashable, Comparable, Sendable, CustomStringConvertible {
    private static let byteCount: Int = 32

    private let words: SIMD4<UInt64>

    /// Creates the identity from the 32 bytes of a hash.
    package init(hash: UnsafeRawBufferPointer) {
        precondition(hash.count == Self.byteCount, "a hash of \(hash.count) bytes")
        func word(_ index: Int) -> UInt64 { hash.loadUnaligned(fromByteOffset: 8 * index, as: UInt64.self).bigEndian }
        words = SIMD4(word(0), word(1), word(2), word(3))
    }

    /// Creates an identity without a text, for simulations and tests.
    package init(number: UInt64) {
        words = SIMD4(number, 0, 0, 0)
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.words.x, left.words.y, left.words.z, left.words.w)
            < (right.words.x, right.words.y, right.words.z, right.words.w)
    }

    /// The first eight hexadecimal digits, which tell tokens of the same name apart.
    package var description: String { String(String(words.x >> 32 | 1 << 32, radix: 16).dropFirst()) }

    package var bytes: [UInt8] {
        var buffer: ByteBuffer = ByteBuffer()
        encode(into: &buffer)
        return Array(buffer.readableBytesView)
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(words.x, words.y, words.z, words.w)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let hash = buffer.readSlice(length: Self.byteCount) else { throw .truncated("token") }
        self = hash.withUnsafeReadableBytes { Self(hash: $0) }
    }
}

/// What the members know of a token. It never changes.
package struct AccessToken: Hashable, Sendable {
    /// What a name may be, for error messages.
    package static let nameRule: String = "1 to 64 letters, digits, or any of . _ - @, not beginning with -"

    package let id: AccessTokenID
    package let name: String
    package let grants: Grants
    /// When the token was created, in milliseconds since 1970.
    package let created: UInt64
    /// When it expires, in milliseconds since 1970; `UInt64.max` if it never does.
    package let expires: UInt64

    package init(id: AccessTokenID, name: String, grants: Grants, created: UInt64 = 0, expires: UInt64 = .max) {
        self.id = id
        self.name = name
        self.grants = grants
        self.created = created
        self.expires = expires
    }

    /// Returns whether a text follows ``nameRule``. Such a name needs no quotes in a log, a URL or a command.
    package static func isName(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count) && !text.hasPrefix("-")
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-@".contains($0)) }
    }

    var encoded: ByteBuffer {
        var buffer = ByteBuffer()
        id.encode(into: &buffer)
        buffer.writePrefixed(name)
        grants.encode(into: &buffer)
        buffer.writeMultipleIntegers(created, expires)
        return buffer
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        id = try AccessTokenID(decoding: &buffer)
        name = try buffer.decodeSentence("token name")
        guard Self.isName(name) else { throw .invalid("token name") }
        grants = try Grants(decoding: &buffer)
        created = try buffer.decodeInteger("creation")
        expires = try buffer.decodeInteger("expiry")
    }
}
