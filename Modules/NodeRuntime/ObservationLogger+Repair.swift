import Logging
import ReplicaHandoff
import Ring
import StateMachines

extension ObservationLogger {
    /// Logs an observation of anti-entropy or of the scrub. `name` is that of the member that it is about.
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
        }
    }
}
