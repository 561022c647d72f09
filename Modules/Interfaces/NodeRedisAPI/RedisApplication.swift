import ConnectionAdmission
import ServiceLifecycle

/// A server for a ``RedisAPI``. It runs until it is stopped.
///
/// In a `ServiceGroup`, a graceful shutdown closes the port and idle connections at once, lets commands in progress
/// finish, and closes the remaining connections after ``RedisAPIConfiguration/stopGrace``. Cancelling the task closes
/// everything at once.
package struct RedisApplication: Service {
    let service: ListenerService

    /// Listens and serves until it is stopped. Call it once for each server.
    package func run() async throws(ListenFailure) {
        try await service.run(until: gracefulShutdown)
    }
}
