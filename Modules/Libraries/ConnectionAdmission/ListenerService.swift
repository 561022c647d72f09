import StateMachines

/// Runs a ``Listener`` until a graceful shutdown begins, or its task is cancelled.
package struct ListenerService: Sendable {
    private let listener: Listener
    private let stopGrace: Duration
    private let onListening: @Sendable (Endpoint) async -> Void

    /// Creates the service. After a graceful shutdown, connections have `stopGrace` to finish their requests; after a
    /// cancellation, they have no time. `onListening` is called once with the bound endpoint.
    package init(
        _ listener: Listener, stopGrace: Duration, onListening: @escaping @Sendable (Endpoint) async -> Void
    ) {
        self.listener = listener
        self.stopGrace = stopGrace
        self.onListening = onListening
    }

    /// Binds the port, and returns when it and all of its connections are closed. Pass `gracefulShutdown` of
    /// swift-service-lifecycle, which a user of `RPC` should not have to compile.
    package func run(until shutdown: () async throws -> Void) async throws(ListenFailure) {
        let bound = try await listener.bind()
        await onListening(bound.endpoint)
        // Throws if the task is cancelled.
        try? await shutdown()
        await bound.close(grace: Task.isCancelled ? .zero : stopGrace)
    }
}
