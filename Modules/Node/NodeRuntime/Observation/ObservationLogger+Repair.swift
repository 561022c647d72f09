import Logging
import ReplicaSync
import Ring
import StateMachines

extension ObservationLogger {
    /// Logs an observation of anti-entropy, the scrub or reaping. `name` is that of the member that it is about.
    func log(_ observation: RepairObservation, name: String?) {
        switch observation {
        case .compared(let peer, let repaired, let remaining):
            logger.log(
                level: remaining == 0 ? .info : .notice,
                remaining == 0
                    ? "repaired keys that differed from another owner's"
                    : "keys still differ from another owner's: repairs are paused, or a disk is full or damaged",
                metadata: [
                    "name": "\(name ?? peer.description)", "repaired": .stringConvertible(repaired),
                    "remaining": .stringConvertible(remaining),
                ])
        case .notCompared(let peer):
            logger.warning(
                "comparisons with another owner fail repeatedly: check both disks and the network between them",
                metadata: ["name": "\(name ?? peer.description)"])
        case .paused(true):
            logger.notice("repairs are paused until `toystore repair --resume`, or until this node restarts")
        case .paused(false):
            logger.notice("repairs are resumed")
        case .scrubbed(let records):
            logger.info("the scrub has read all objects", metadata: ["records": .stringConvertible(records)])
        case .wrongDigest(let partition):
            logger.error(
                "a partition's digest does not match its entries: restart this node, check its memory, and report this",
                metadata: ["partition": .stringConvertible(partition.index)])
        case .reaping(let observation):
            log(observation)
        }
    }

    private func log(_ observation: ReapingObservation) {
        switch observation {
        case .reaped(let keys):
            logger.debug(
                "reaped the tombstones of deleted or expired keys", metadata: ["keys": .stringConvertible(keys)])
        case .revalidating(let hasMissedGenerations):
            let cause =
                hasMissedGenerations
                ? "has missed deletes, as after a restore from a backup or its removal" : "has lost records"
            logger.warning(
                "this node's store \(cause): it serves nothing until other members have confirmed its copies")
        case .revalidated(let replaced, let unchecked):
            logger.notice(
                "the store was checked, and serves again; `toystore quarantine` lists values that only it had, most of which were deleted",
                metadata: ["outdatedKeys": .stringConvertible(replaced)])
            guard unchecked > 0 else { return }
            logger.warning(
                "no other member has a sound copy of some partitions, so they were kept unchecked: deleted keys may be back",
                metadata: ["partitions": .stringConvertible(unchecked)])
        }
    }
}
