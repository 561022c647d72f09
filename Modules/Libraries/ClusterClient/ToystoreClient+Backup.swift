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

    /// Sends an encoded `CopyRequest` for a database of the atomic Redis port, and returns the encoded answer.
    package func copy(_ request: ByteBuffer, timeout: Duration) async throws(ClientFailure) -> ByteBuffer {
        let question: Question = Question(
            kind: .group, target: .givenNodes, repetition: .never, deadline: deadline(after: timeout)
        ) { left, payload in
            // The node gives up first, so that its reason arrives.
            payload.writeVarint(UInt64(max(left / .milliseconds(1) * 0.9, 1)))
            payload.writeImmutableBuffer(request)
        }
        return try await ask(question).payload
    }
}
