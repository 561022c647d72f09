import Histories

/// Responses that have not arrived by the deadlines of their requests.
///
/// A client gives up half a second after the deadline. The response itself may take a little longer on a machine with a
/// high load, but must come.
struct OverdueResponses {
    /// A request that its client has given up.
    struct Request {
        var operation: Int
        var key: String
        var node: Int
        var life: UInt32
        var began: Int64
    }

    /// In ascending order of their limits.
    private var entries: [(request: Request, limit: Int64)] = []

    /// How long after its client has given up a response may arrive, in nanoseconds.
    static let grace: Int64 = 5_000_000_000

    /// Adds a request that its client has given up.
    mutating func add(_ request: Request, at now: Int64) {
        entries.append((request, now + Self.grace))
    }

    /// Gives all responses more time, because the events of this period are handled late.
    mutating func postpone(by nanoseconds: Int64) {
        for index in entries.indices { entries[index].limit += nanoseconds }
    }

    /// Removes a request that has a response.
    mutating func answered(_ operation: Int) {
        guard !entries.isEmpty else { return }
        entries.removeAll { $0.request.operation == operation }
    }

    /// Returns a violation if a request has no response although its node has been running, and nothing was disturbed.
    mutating func check(_ cluster: EventCluster, _ faults: Disturbances) -> Violation? {
        let now = cluster.now
        while let entry = entries.first, entry.limit < now {
            entries.removeFirst()
            let operation = entry.request
            guard cluster.running.contains(operation.node), cluster.life(of: operation.node) == operation.life,
                !cluster.ending.contains(operation.node),
                faults.isCalm(operation.node, since: operation.began)
            else { continue }
            return Violation(
                .answeredInTime,
                "\(TestHost.name(of: operation.node)) has not answered a request \((now - operation.began) / 1_000_000_000) s after it was sent",
                key: operation.key, operation: operation.operation)
        }
        return nil
    }
}
