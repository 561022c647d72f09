import ClusterSecrets
import StateMachines

/// How a program logs in, as its options and variables say: with the secret, with a token, or not at all.
package struct ClientLogin: Sendable {
    /// `nil` for plaintext.
    package private(set) var tls: ClientTLS?
    package private(set) var token: ByteBuffer = ByteBuffer()

    /// Reads the files. An option wins over a variable, and `TOYSTORE_TOKEN` over `TOYSTORE_SECRET_FILE`. A token
    /// without a CA is sent to nodes that this system's authorities vouch for. As at a node, the secret `none` is none.
    package init(
        secretFile: String?, tokenFile: String?, authorityFile: String?, environment: [String: String]
    ) throws(ClientFailure) {
        func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
        guard secretFile == nil || tokenFile == nil else {
            throw .invalid("--secret-file and --token-file exclude each other")
        }
        let tokenText = variable("TOYSTORE_TOKEN").map { SmallFile(path: "TOYSTORE_TOKEN", bytes: Array($0.utf8)) }
        let hasToken = tokenFile != nil || tokenText != nil
        if let path = secretFile ?? (hasToken ? nil : variable("TOYSTORE_SECRET_FILE")), path != "none" {
            tls = try .administrator(secretFile: path)
            return
        }
        do throws(SecretFailure) {
            if let tokenFile {
                token = ByteBuffer(bytes: try TokenText.only(in: SmallFile(reading: tokenFile, allowsPipe: true)))
            } else if let tokenText {
                token = ByteBuffer(bytes: try TokenText.only(in: tokenText))
            }
        } catch {
            throw .invalid(error.description)
        }
        if let path = authorityFile ?? variable("TOYSTORE_TLS_CA") {
            tls = try .trusting(file: path)
        } else if hasToken {
            tls = try .trustingSystem()
        }
    }
}
