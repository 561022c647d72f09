import NIOCore

/// One line of a secret file: 32 random bytes, as 64 hexadecimal digits. It prints as nothing but its type.
package struct ClusterSecret: Equatable, Sendable, CustomReflectable {
    /// The most secrets in a file.
    package static let limit: Int = 4
    private static let byteCount: Int = 32

    let bytes: [UInt8]

    /// Draws a secret from the system's source of randomness.
    package init() {
        bytes = (0..<Self.byteCount).map { _ in UInt8.random(in: .min ... .max) }
    }

    init?(line: ArraySlice<UInt8>) {
        let digits = line.compactMap { $0 < 0x80 ? Character(Unicode.Scalar($0)).hexDigitValue : nil }
        guard line.count == 2 * Self.byteCount, digits.count == line.count else { return nil }
        bytes = (0..<Self.byteCount).map { UInt8(digits[2 * $0] << 4 | digits[2 * $0 + 1]) }
    }

    /// Returns the secrets of a file, in their order.
    package static func all(in file: SmallFile) throws(SecretFailure) -> [ClusterSecret] {
        var secrets: [ClusterSecret] = []
        for (number, text) in file.lines {
            guard let secret = ClusterSecret(line: text) else {
                throw SecretFailure(
                    "line \(number) of \(file.path) is not a secret of 64 hexadecimal digits; "
                        + "toystore secret FILE creates one")
            }
            if !secrets.contains(secret) { secrets.append(secret) }
        }
        guard (1...limit).contains(secrets.count) else {
            throw SecretFailure(
                "\(file.path) has \(secrets.count) secrets, and must have 1 to \(limit); toystore secret FILE creates one"
            )
        }
        return secrets
    }

    /// The line, without its end.
    package var line: String { bytes.hexadecimal }

    package var customMirror: Mirror { Mirror(self, children: []) }
}

/// The text of tokens.
package enum TokenText {
    /// The beginning of every token, by which people and scanners recognize one.
    package static let prefix: String = "toy_"

    /// Draws a token of 256 random bits.
    package static func random() -> String { prefix + ClusterSecret().line }

    /// Returns the token in a credential, which a program may have read from a file with its line end.
    package static func trimmed(_ credential: ByteBuffer) -> ByteBuffer {
        ByteBuffer(credential.readableBytesView.withoutPadding)
    }

    /// Returns the token that is the only line of a file.
    package static func only(in file: SmallFile) throws(SecretFailure) -> ArraySlice<UInt8> {
        let lines = file.lines.map(\.text)
        guard let text = lines.first, lines.count == 1, text.starts(with: prefix.utf8),
            ClusterSecret(line: text.dropFirst(prefix.utf8.count)) != nil
        else {
            throw SecretFailure(
                lines.contains { ClusterSecret(line: $0) != nil }
                    ? "\(file.path) has a secret instead of a token: give its file with --secret-file"
                    : "\(file.path) does not have a token: that is one line of \(prefix) and 64 hexadecimal digits, as "
                        + "toystore token create prints it")
        }
        return text
    }
}

extension Sequence<UInt8> {
    var hexadecimal: String { map { String(Int($0) | 0x100, radix: 16).dropFirst() }.joined() }
}
