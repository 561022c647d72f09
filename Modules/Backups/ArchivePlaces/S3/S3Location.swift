import ClusterArchive

/// A bucket of S3, and a prefix in it.
package struct S3Location: Equatable, Sendable, CustomStringConvertible {
    /// S3 allows 1,024 bytes for a whole key.
    private static let prefixLimit: Int = 800

    let bucket: String
    /// It is empty, or ends with a slash.
    let prefix: String

    /// Parses `BUCKET/PREFIX`.
    init(_ text: Substring) throws(ArchiveFailure) {
        let name = text.prefix { $0 != "/" }
        // Other services allow more names than AWS does.
        guard (3...255).contains(name.count),
            name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) })
        else {
            throw ArchiveFailure(
                .invalid,
                "the bucket in s3://BUCKET/PREFIX must have 3 to 255 letters, digits, dots, hyphens or underscores. "
                    + "Give a server in AWS_ENDPOINT_URL_S3, and keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
        }
        let parts = text.dropFirst(name.count).split(separator: "/")
        bucket = String(name)
        prefix = parts.map { "\($0)/" }.joined()
        guard prefix.utf8.count <= Self.prefixLimit, !parts.contains(where: { $0 == "." || $0 == ".." }),
            !prefix.unicodeScalars.contains(where: { $0 == "?" || $0.properties.generalCategory == .control })
        else {
            throw ArchiveFailure(
                .invalid,
                "the prefix in s3://BUCKET/PREFIX must be a path of at most \(Self.prefixLimit) bytes, without the parts "
                    + "\".\" and \"..\", a question mark or control characters")
        }
    }

    package var description: String { String("s3://\(bucket)/\(prefix)".dropLast()) }
}
