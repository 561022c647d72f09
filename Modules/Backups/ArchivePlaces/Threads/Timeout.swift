/// A limit on the time of some work, and the error of work that exceeds it.
struct Timeout: Error, CustomStringConvertible {
    let duration: Duration

    var description: String { "it has not answered within \(duration.components.seconds) s" }

    /// Runs work that ends when it is cancelled.
    func limit<Value: Sendable>(_ work: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try await withThrowingTaskGroup(of: Value.self) { group in
            group.addTask { try await work() }
            group.addTask {
                try await Task.sleep(for: duration)
                throw self
            }
            defer { group.cancelAll() }
            guard let first = try await group.next() else { throw self }
            return first
        }
    }
}
