import StateMachines
import WireFormat

extension ToystoreClient {
    /// Sends an encoded `BackupRequest`, and returns the encoded response. Every such request may be repeated.
    package func backup(_ request: ByteBuffer, timeout: Duration) async throws(ClientFailure) -> ByteBuffer {
        let question = Question(kind: .backup, target: .givenNodes, deadline: deadline(after: timeout)) { _, payload in
            payload.writeImmutableBuffer(request)
        }
        return try await ask(question).payload
    }
}
