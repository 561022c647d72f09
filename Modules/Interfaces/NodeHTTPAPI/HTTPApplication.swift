import ConnectionAdmission
import ServiceLifecycle

/// A server for an ``HTTPAPI``. It runs until it is stopped.
///
/// In a `ServiceGroup`, a graceful shutdown closes the port and idle connections at once, lets requests in flight
/// finish, and closes the remaining connections after ``HTTPAPIConfiguration/stopGrace``. Cancelling the task
/// closes everything at once.
package struct HTTPApplication: Service {
    let service: ListenerService

    /// Listens and serves until it is stopped. Call it once for each server.
    package func run() async throws(ListenFailure) {
        try await service.run(until: gracefulShutdown)
    }
}
