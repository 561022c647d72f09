import RPC
import StateMachines

extension ToystoreClient {
    /// Sends an encoded `BackupRequest`, and returns the encoded response. Every such request may be repeated.
    package func backup(_ request: ByteBuffer, timeout: Duration) async throws(ClientFailure) -> ByteBuffer {
        let question = Question(kind: .backup, target: .givenNodes, deadline: deadline(after: timeout)) { _, payload in
            payload.writeImmutableBuffer(request)
        }
        return try await ask(question).payload
    }

    /// Sends a packed `ApplyRequest`, and returns the packed answer. Every such request may be repeated.
    package func apply(_ request: ByteBuffer, timeout: Duration) async throws(ClientFailure) -> ByteBuffer {
        let question = Question(kind: .apply, target: .givenNodes, deadline: deadline(after: timeout)) { _, payload in
            payload.writeImmutableBuffer(request)
        }
        return try await ask(question).payload
    }

    /// Sends a packed `ReaderRequest`, and returns the packed answer. Every such request may be repeated.
    package func readSnapshot(_ request: ByteBuffer, timeout: Duration) async throws(ClientFailure) -> ByteBuffer {
        let question = Question(kind: .snapshot, target: .givenNodes, deadline: deadline(after: timeout)) {
            _, payload in payload.writeImmutableBuffer(request)
        }
        return try await ask(question).payload
    }

    /// Calls an operation of DynamoDB's interface, and returns the status of HTTP and the JSON.
    package func callTables(_ operation: String, body: ByteBuffer, timeout: Duration) async throws(ClientFailure) -> (
        status: Int, body: ByteBuffer
    ) {
        let question: Question = Question(
            kind: .table, target: .givenNodes, repetition: .never, deadline: deadline(after: timeout)
        ) { _, payload in
            payload.writePrefixed(operation)
            payload.writeImmutableBuffer(body)
        }
        var reply: ByteBuffer = try await ask(question).payload
        let status: UInt16 = reply.readInteger() ?? 500
        return (Int(status), reply)
    }

    /// Sends an encoded `CopyRequest` for a database of the atomic Redis port, and returns the encoded answer.
    package func copy(_ request: ByteBuffer, timeout: Duration) async throws(ClientFailure) -> ByteBuffer {
        let question: Question = Question(
            kind: .group, target: .givenNodes, repetition: .never, deadline: deadline(after: timeout)
        ) { terms, payload in
            // The node gives up first, so that its reason arrives.
            payload.writeVarint(UInt64(max(terms.timeLeft / .milliseconds(1) * 0.9, 1)))
            payload.writeImmutableBuffer(request)
        }
        return try await ask(question).payload
    }
}
