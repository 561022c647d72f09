/// What the head of a request claims by AWS's Signature Version 4. Only its body can confirm that.
package struct RequestSignature: Sendable {
    package static let algorithm: String = "AWS4-HMAC-SHA256"

    /// `nil` if the access key ID does not have our form.
    package let signer: AccessTokenID?
    /// As in `20261231T235959Z`.
    package let time: String
    /// The day, the region, the service and `aws4_request`.
    package let scope: [String]
    /// The canonical request, up to the hash of the body.
    package private(set) var canonicalHead: String
    /// The HMAC; empty if the request has something else.
    package let code: [UInt8]

    package init(accessKeyID: Substring, time: String, scope: [String], canonicalHead: String, code: Substring) {
        signer = AccessTokenID(accessKeyID: accessKeyID)
        (self.time, self.scope, self.canonicalHead) = (time, scope, canonicalHead)
        self.code = [UInt8](hash: code) ?? []
    }

    /// The same claim for the host without its port, if it has one. Some clients, such as aiodynamo, sign only that.
    package var withoutPort: RequestSignature? {
        var lines = canonicalHead.split(separator: "\n", omittingEmptySubsequences: false)
        guard let place = lines.firstIndex(where: { $0.hasPrefix("host:") }),
            let colon = lines[place].dropFirst("host:".count).lastIndex(of: ":"),
            UInt16(lines[place][colon...].dropFirst()) != nil
        else { return nil }
        lines[place] = lines[place][..<colon]
        var claim = self
        claim.canonicalHead = lines.joined(separator: "\n")
        return claim
    }
}

extension AccessTokenID {
    private static let accessKeyPrefix: String = "TOY"

    /// The name by which a signature refers to the token.
    package var accessKeyID: String {
        Self.accessKeyPrefix + bytes.map { String(Int($0) | 0x100, radix: 16, uppercase: true).dropFirst() }.joined()
    }

    fileprivate init?(accessKeyID text: Substring) {
        guard text.hasPrefix(Self.accessKeyPrefix), let hash = [UInt8](hash: text.dropFirst(Self.accessKeyPrefix.count))
        else { return nil }
        self = hash.withUnsafeBytes { AccessTokenID(hash: $0) }
    }
}

extension [UInt8] {
    /// Reads 64 hexadecimal digits.
    fileprivate init?(hash text: Substring) {
        guard text.utf8.count == 64 else { return nil }
        let digits: [Int] = text.utf8.compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        guard digits.count == 64 else { return nil }
        self = (0..<32).map { (index: Int) -> UInt8 in UInt8(digits[2 * index] << 4 | digits[2 * index + 1]) }
    }
}
