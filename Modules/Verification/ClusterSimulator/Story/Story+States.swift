import Causality
import Histories
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

extension Story {
    /// Describes the state of each node.
    static func states(of world: World) -> [String] {
        world.hosts.map { host in
            guard let node = host.node else {
                return "host \(host.index) is down" + (host.failure.map { ": \($0)" } ?? "")
            }
            let membership = node.exchange.membership
            let members = membership.records.filter { world.directory.enrolled[$0.id] != nil }.map { record in
                "\(record.name) \(record.effectiveState) holding \(record.holdings.count)"
                    + (node.view.isReachable(record.id) ? "" : ", unreachable")
            }
            let outbound = node.outboundPartitions.map { partition in
                let owners = node.view.ring.ownerIDs(of: partition).map { "\($0.description.prefix(8))" }
                return "\(partition.index) of \(owners)"
            }
            let progress = node.inboundProgress
            let sources = progress.sources.filter { $0.partitionsLeft > 0 }.map { "\($0.node.description.prefix(8))" }
            let pulls =
                "pulls \(progress.partitionsTotal - progress.partitionsDone) partitions, "
                + "\(progress.partitionsDamaged) of them damaged, from \(sources)"
            let name = "host \(host.index) (\(host.id.description.prefix(8)))"
            let hints = "\(node.reader.hintCount) hints for \(node.hintRecipients.map { $0.description.prefix(8) })"
            return
                "\(name): members \(members), work \(node.workCount), outbound \(outbound), \(hints), \(pulls), "
                + "\(node.reader.damagedRecords) damaged records\(node.reader.mayLackRecords ? " or more" : ""), epoch "
                + "\(membership.epoch.measure), generation \(node.reader.generation.number)"
                + (node.damage.map { ", \($0)" } ?? "")
                + (node.catchingUpCount > 0 ? ", catches up with \(node.catchingUpCount) partitions" : "")
                + (node.reader.isSuspended ? ", suspended" : "") + (host.failure.map { ", failed: \($0)" } ?? "")
        }
    }
}
