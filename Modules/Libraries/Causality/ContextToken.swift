import Hashing
import StateMachines

/// A context in the form in which clients pass it from a read to a write: opaque, and valid for one key.
///
/// The byte form is
///
///     version   1 byte, 1
///     key       4 bytes, a check of the key: the lower half of the second word of its Murmur3 hash
///     context   as in its own encoding, to the end
///
/// and the text form is its base64url encoding without padding. The check detects a context that is used with another
/// key by mistake. It does not authenticate: a client that forges a context can replace values that it has not read,
/// but it can do the same by writing without a context.
public struct ContextToken: Hashable, Sendable {
    /// The reason why a token was rejected.
    public enum Failure: Error, Equatable, Sendable {
        /// The bytes or the text are not a token.
        case malformed(DecodingFailure)
        /// The context belongs to another key.
        case foreign
    }

    /// The writes that the client has seen.
    public let context: CausalContext
    private let keyCheck: UInt32

    private static let version: UInt8 = 1

    /// Creates the token for a context of `key`.
    public init(_ context: CausalContext, key: ByteBuffer) {
        self.context = context
        keyCheck = Self.check(of: key)
    }

    /// Reads a token that was sent for `key`. The token must take up the rest of the buffer.
    public init(
        decoding buffer: inout ByteBuffer, key: ByteBuffer, limits: CausalityLimits = .client
    ) throws(Failure) {
        do throws(DecodingFailure) {
            guard try buffer.decodeInteger(as: UInt8.self, "token version") == Self.version else {
                throw .invalid("token version")
            }
            keyCheck = try buffer.decodeInteger("key check")
            context = try CausalContext(decoding: &buffer, limits: limits)
            try buffer.decodeEnd("token")
        } catch {
            throw .malformed(error)
        }
        guard keyCheck == Self.check(of: key) else { throw .foreign }
    }

    /// Reads the text form of a token that was sent for `key`.
    public init(text: String, key: ByteBuffer, limits: CausalityLimits = .client) throws(Failure) {
        guard var bytes = Base64.url.decode(text) else { throw .malformed(.invalid("token text")) }
        try self.init(decoding: &bytes, key: key, limits: limits)
    }

    /// Writes the byte form.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(Self.version)
        buffer.writeInteger(keyCheck)
        context.encode(into: &buffer)
    }

    /// The text form: letters, digits, `-` and `_`.
    public var text: String {
        var bytes = ByteBuffer()
        bytes.reserveCapacity(5 + context.encodedByteLimit)
        encode(into: &bytes)
        return Base64.url.encode(bytes)
    }

    private static func check(of key: ByteBuffer) -> UInt32 {
        // The first word is the token, whose upper bits are the same for all keys of a partition.
        UInt32(truncatingIfNeeded: key.withUnsafeReadableBytes { Murmur3.hash128($0).1 })
    }
}
