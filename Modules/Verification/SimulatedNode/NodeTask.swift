import Consensus
import NodeRequests
import Ring
import RowGroups
import StateMachines

/// An internal task that takes time in production: a write of the node's own files, a read that waits for the disk, the
/// run of a batch with programs, or the switch of a shard to a new view.
///
/// With ``NodeConfiguration/isAsynchronous``, the driver gets the task as ``NodeEffect/begin(_:)``, and returns it as
/// ``NodeEvent/finish(_:)`` when it is to be performed. If the node crashes before, the task has no effect.
package struct NodeTask: Sendable {
    enum Work: Sendable {
        case persistIncarnation(UInt64)
        case persistMembership(Membership, isPublished: Bool)
        case adoptActor(NodeID)
        case acceptWrites
        case forgetLoss
        case adopt(ClusterView, shard: Int, publication: UInt64)
        /// The end of a turn of a shard's event loop (``HostedBundles``).
        case endTurn(shard: Int)
        case load(CallID, shard: Int, token: UInt64, key: ByteBuffer)
        case run(BatchRun, CallID, shard: Int)
        indirect case runGroup(GroupBatch)
    }

    /// The kinds of threads that perform tasks.
    package enum Queue: Hashable, Sendable {
        /// The thread that writes. It performs one task at a time, in order.
        case disk
        /// The event loop of a shard. It performs one task at a time, in order.
        case shard(Int)
        /// One of several threads that read, or run programs. They perform tasks in any order.
        case reader
    }

    let work: Work

    /// The thread that performs the task.
    package var queue: Queue {
        switch work {
        case .persistIncarnation, .persistMembership, .adoptActor, .acceptWrites, .forgetLoss: .disk
        case .adopt(_, let shard, _), .endTurn(let shard): .shard(shard)
        case .load, .run, .runGroup: .reader
        }
    }
}
