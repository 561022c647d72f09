import AccessControl
import ClusterSecrets
import NIOCore
import NodeGate

/// Checks the signatures of requests, on any thread.
struct Signatures: Sendable {
    let logins: Logins
    let files: CredentialFiles
    let cryptography: any Cryptography

    /// Returns the token that a signature names, and its text.
    func claimant(of signature: RequestSignature) throws(SignatureRefusal) -> (token: ActiveToken, text: ByteBuffer) {
        guard let id = signature.signer else { throw .token(.unknown) }
        let token: ActiveToken
        do { token = try logins.token(id, named: nil) } catch { throw .token(error) }
        guard let text = logins.text(of: id, openedWith: files.credentials.keyring) else { throw .keyIsLost }
        return (token, text)
    }

    /// Returns the token that has signed a request.
    func signer(of body: ByteBuffer, by signature: RequestSignature) throws(SignatureRefusal) -> ActiveToken {
        let (token, text): (ActiveToken, ByteBuffer) = try claimant(of: signature)
        func isValid(_ claim: RequestSignature) -> Bool { cryptography.isValid(claim, of: body, by: text) }
        guard isValid(signature) || signature.withoutPort.map(isValid) == true else {
            throw .invalid(
                "The request signature does not match the key \(token.record.name): check AWS_SECRET_ACCESS_KEY, and that "
                    + "no proxy changes Host")
        }
        return token
    }
}
