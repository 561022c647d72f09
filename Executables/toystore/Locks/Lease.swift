import ClusterClient
import FoundationEssentials
import Glibc
import StateMachines

/// One holder's claim to a lock. Its keys and steps are those of the lock in the application guide, so that programs in
/// any language can share a lock with the command line.
struct Lease: Sendable {
    let name: String
    let timeToLive: Duration
    let client: ToystoreClient
    /// The random number tells the holders apart, and the rest lets an operator find this one.
    private let holder: String =
        "\(ProcessInfo.processInfo.hostName) pid \(getpid()) \(String(UInt128.random(in: 0 ... .max), radix: 16))"

    private var key: String { "lock/\(name)" }

    /// Returns what the present holder has written about itself, if that can be read.
    func presentHolder() async -> ByteBuffer? {
        try? await client.get(ByteBuffer(string: key)).latest?.bytes
    }

    /// Takes the lock, and returns its fencing number and a time before its last renewal.
    func take() async throws(AtomicFailure) -> (fence: Int64, renewed: Duration) {
        try await client.put(holder, for: key, if: .absent, timeToLive: timeToLive)
        let fence: Int64 = try await client.increment("fence/\(name)")
        // This proves that the number was drawn while the lock was held.
        return (fence, try await renew(timeout: nil))
    }

    /// Renews the lock, and returns a time from which it lasts for its whole time to live. It is safe to repeat.
    func renew(timeout: Duration?) async throws(AtomicFailure) -> Duration {
        let sent: Duration = KeptCommand.now
        try await client.put(holder, for: key, if: .equals(holder), timeToLive: timeToLive, timeout: timeout)
        return sent
    }

    /// Releases the lock, and returns whether this holder still had it. It is safe to repeat.
    func release() async throws(ClientFailure) -> Bool {
        do throws(AtomicFailure) {
            try await client.delete(key, if: .equals(holder))
            return true
        } catch {
            guard error.outcome == .conditionFailed else { throw error.cause }
            return false
        }
    }
}
