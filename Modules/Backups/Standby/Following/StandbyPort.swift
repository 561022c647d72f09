import ClusterBackup
import StateMachines

/// The port from a follower to its cluster. Each call ends in a bounded time, and a lost answer is `unavailable`.
package protocol StandbyPort: AnyObject {
    func describe(then next: @escaping (ApplyResult<ClusterDescription>) -> Void)
    /// Sends a request to a member of the last description, or to any node.
    func apply(_ request: ApplyRequest, at member: NodeID?, then next: @escaping (ApplyAnswer) -> Void)
    /// Adds the tokens and revocations of the archive's row to those of the cluster.
    func addTokens(_ row: ByteBuffer, then next: @escaping (ApplyResult<Void>) -> Void)
}
