import CommandSupport
import TableTriggers

/// Where a trigger calls DynamoDB's interface.
protocol StreamEndpoint: Sendable {
    /// Makes one attempt.
    func call(_ operation: String, _ members: [(String, JSONSlice?)], within limit: Duration?)
        async throws(StreamFailure) -> JSONSlice
}

extension StreamEndpoint {
    func call(_ operation: String, _ members: [(String, JSONSlice?)]) async throws(StreamFailure) -> JSONSlice {
        try await call(operation, members, within: nil)
    }
}
