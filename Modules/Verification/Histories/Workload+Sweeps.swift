import Causality
import StateMachines

/// The sweeping client: whenever a node stops or starts, it overwrites or deletes each of its keys without a context,
/// and reads it back, all strictly.
///
/// A node that starts has missed the sweep that followed its stop. It is stale only until its hints arrive, so other
/// clients rarely meet it as a coordinator.
extension Workload {
    /// The progress of the sweeping client.
    struct Sweep {
        /// The nodes that were running at its last turn.
        var running: [Int] = []
        /// The node that has just started, if any.
        var node: Int?
        /// The keys that are still to be written.
        var keys = 0..<0
    }

    /// The number of the sweeping client, if there is one.
    var sweepingClient: Int? { options.sweptKeys > 0 ? sessionClients.upperBound : nil }

    /// How long the sweeping client pauses, in nanoseconds.
    var sweepPause: Int64 { sweep.keys.isEmpty ? 20_000_000 * slowdown : 1_000_000 }

    mutating func turnInSweep(_ client: Int, in cluster: some ClusterUnderTest) {
        let running = cluster.running
        if running != sweep.running {
            let keys = sessionKeys.lowerBound - options.sweptKeys..<sessionKeys.lowerBound
            sweep = Sweep(running: running, node: running.first { !sweep.running.contains($0) }, keys: keys)
        }
        guard let key = sweep.keys.popFirst(), let node = sweep.node ?? anyNode(for: client, cluster) else {
            pause(client, in: cluster)
            return
        }
        count(.blindWrite)
        clients[client].followUp = .read
        write(
            client, key, node, .everythingHere, past: WriteSet(),
            isDelete: clients[client].generator.chance(1, in: 3), strict: true, cluster)
    }
}
