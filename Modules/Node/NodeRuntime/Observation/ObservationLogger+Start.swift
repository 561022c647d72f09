import Logging
import NodeControl
import Ring
import Storage

extension ObservationLogger {
    func note(_ observation: StartObservation) {
        switch observation {
        case .waiting(.newNodes(let obstacle)):
            logger.notice("waiting for new nodes: \(obstacle)")
        case .waiting(.seed(let problem)):
            logger.notice("waiting for a seed: \(problem)")
        case .waiting(.ownName(let name)):
            logger.notice(
                "waiting for this node's own name: \"\(name)\", which it advertises, cannot be resolved yet; check its spelling and DNS"
            )
        case .resumed(let problem):
            logger.log(
                level: problem.isForeign ? .error : .notice,
                "\(problem); this node continues as a member of its cluster")
        case .promised(let record):
            guard let promise = record.promise else { break }
            logger.info(
                record.clusterID == 0
                    ? "promised to create the cluster with \(promise)"
                    : "this node leads the creation of the cluster")
        case .notPromised(let failure, let directory):
            logger.error(
                "the promise to create a cluster with other nodes cannot be written to \(directory): \(failure)")
        case .created(let cluster, let members):
            logger.notice(
                "\(members.count) new nodes create the cluster \"\(cluster)\" together",
                metadata: ["members": "\(members.joined(separator: ", "))"])
        case .changed(let changes):
            logger.notice("this node has changed since its last start: \(changes)")
        case .nameReused(let other):
            logger.warning(
                "another member named \"\(other.name)\" does not answer; if it has failed for good, remove it: toystore remove \(other.id)",
                metadata: ["member": "\(other.name)", "id": "\(other.id)", "at": "\(other.endpoint)"])
        case .replaces(let member, let isAlive):
            logger.notice(
                isAlive
                    ? "this node takes the place of \(member.name), which hands over its data and leaves"
                    : "this node takes the place of \(member.name), which no member can reach, and which is removed for good",
                metadata: ["id": "\(member.id)"])
        case .opened(let store):
            note(store)
        case .lossAccepted:
            logger.notice("lost records were given up: keys that are not found are absent from now on")
        case .mayLackRecords:
            logger.error(
                "records may be lost: keys that are not found are answered as damaged until the other owners have sent their copies; if toystore status says that too few intact copies exist, restore a backup, or give up the records with toystore repair --accept-loss"
            )
        }
    }

    func note(awaitingOperator reason: String) { logger.warning("\(reason)") }

    /// Logs that the name which the node advertises no longer has the address that it had at the start.
    func noteMovedName(_ name: String, from advertised: String, to addresses: [String]) {
        logger.warning(
            "this node advertises \(advertised), but its name \"\(name)\" now resolves to \(addresses.joined(separator: ", ")), so other nodes may not reach it; restart it, and give --advertise an IP address if it moves often"
        )
    }

    /// Logs in one line what was found on the disk, and in a second one what is damaged.
    private func note(_ store: OpenedStore) {
        let recovery = store.recovery
        let ending =
            recovery.isNew
            ? store.hasLostData ? "its previous data is lost" : "it is new"
            : recovery.wasClean ? "the last stop was clean" : "the last stop was not clean, so the log was read"
        logger.notice(
            "the store is open: \(ending)",
            metadata: [
                "keys": .stringConvertible(store.objects.keys),
                "tombstones": .stringConvertible(store.objects.deleted),
                "records": .stringConvertible(store.statistics.records),
                "segments": .stringConvertible(store.statistics.segments),
                "recordsRead": .stringConvertible(recovery.recordsReplayed),
                "bytesCut": .stringConvertible(recovery.bytesCut),
                "damagedRegions": .stringConvertible(recovery.damagedRegions),
                "damagedBytes": .stringConvertible(recovery.damagedBytes),
                "milliseconds": .stringConvertible(store.nanoseconds / 1_000_000),
            ])
        if recovery.isDamaged {
            logger.error(
                "acknowledged data is damaged",
                metadata: [
                    "regions": .stringConvertible(recovery.damagedRegions),
                    "bytes": .stringConvertible(recovery.damagedBytes),
                    "recordsKnown": .stringConvertible(recovery.lost.count),
                    "segmentsLost": .stringConvertible(recovery.segmentsLost),
                    "isListLost": .stringConvertible(recovery.manifestLost),
                ])
        }
        if recovery.isPartial {
            logger.error(
                "the disk fails to read a part of the store's log, and until a start can, no member reaps tombstones, and this one cannot leave: see the system log, and restart this node; if that does not help, replace the disk, and start this node with --replace"
            )
        }
    }
}
