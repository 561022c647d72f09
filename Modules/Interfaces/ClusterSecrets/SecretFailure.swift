/// Why a secret, a certificate or a token cannot be used, and what to do. It never quotes the content of a file.
package struct SecretFailure: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) {
        self.description = description
    }
}
