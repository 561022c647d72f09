import Causality
import ClusterMessages
import Gossip
import GroupKinds
import Logging
import NodeControl
import NodeRequests
import RPC
import Ring
import Storage

/// Logs the observations of a node, except for those about single requests, and about the connections of HTTP and
/// Redis clients. Nothing else in this module logs.
struct ObservationLogger: Sendable {
    let logger: Logger

    func note(_ observation: ServerObservation) {
        switch observation {
        case .node(let observation): note(observation)
        case .start(let observation): note(observation)
        case .message(let observation): note(observation)
        case .rpc(let observation): observation.log(to: logger)
        case .request, .siblings, .http, .redis: break
        }
    }

    /// Logs that the node waits for other holders before it votes, or that it no longer does.
    func note(catchUp problem: HealthProblem?) {
        guard let problem else { return logger.notice("this node no longer waits for the copies of other members") }
        logger.warning("\(problem.message)")
    }

    /// Logs that the node cannot tell whose clock is right, or that it can again.
    func note(clock problem: HealthProblem?) {
        guard let problem else { return logger.notice("enough clocks agree again") }
        logger.warning("\(problem.message)")
    }

    /// Logs that the node has fallen sick, or with `nil` that it has recovered.
    func note(ailment: String?) {
        guard let ailment else {
            return logger.notice("this node has recovered, and takes its share of the work again")
        }
        logger.warning("\(ailment); meanwhile it is passed over, and not ready")
    }

    func noteAbandonedState(of group: String) {
        logger.warning(
            "this node is behind, and has given up its last whole state of a database or of a shard of the tables, because it lacks room or hands the data over; only the other owners have all of that data now",
            metadata: ["group": "\(group)"])
    }

    /// Logs that two calls of DynamoDB's interface had the same invocation ID and the same body.
    func noteCollision(in table: String) {
        logger.warning(
            "a collision of invocation IDs: two calls had the same one, and both were served; but a retry can be taken for the other call, and its write is then lost. Give forked clients their own random numbers, or start the nodes with --invocation-ids ignore",
            metadata: ["table": "\(table)"])
    }

    func note(undeclaredDisks objection: String) {
        logger.warning("no table counts as encrypted, because \(objection)")
    }

    func note(tableShards count: Int, setting: Int) {
        logger.warning(
            "--table-shards \(setting) has no effect, because the cluster's first table has fixed the number of shards at \(count). Start this node with --table-shards \(count), or restore a backup into a new cluster to change it"
        )
    }

    /// Logs the problems that have begun.
    func note(problems: [HealthProblem], after earlier: [HealthProblem]) {
        for problem in problems where !earlier.contains(problem) { logger.warning("\(problem.message)") }
    }

    /// Logs the problems of the upkeep that have begun or ended.
    func note(upkeep problems: [UpkeepProblem], after earlier: [UpkeepProblem]) {
        for problem in problems where !earlier.contains(where: { $0.summary == problem.summary }) {
            logger.warning("\(problem.health.message)")
        }
        for problem in earlier where !problems.contains(where: { $0.summary == problem.summary }) {
            logger.notice("this node no longer finds that \(problem.summary)")
        }
    }

    private func note(_ observation: NodeObservation) {
        switch observation {
        case .shard: break
        case .control(let observation): note(observation)
        case .store(let observation): note(observation)
        case .unreadable(let reason): logger.warning("a message from another node cannot be decoded: \(reason)")
        case .notWritten(let reason): logger.error("the node's identity or membership could not be written: \(reason)")
        }
    }

    private func note(_ observation: StoreObservation) {
        switch observation {
        case .rejectsWrites(let failure):
            logger.error("this node cannot accept writes: \(failure); \(failure.advice)")
        case .acceptsWrites:
            logger.notice("this node accepts writes again")
        case .overloaded(true):
            logger.warning(
                "the disk is too slow: some writes are rejected until it has caught up; check its load and its health")
        case .overloaded(false):
            logger.notice("the disk has caught up: no more writes are rejected")
        case .rejected, .committed, .compacted:
            break
        case .checkpointed:
            logger.debug("checkpoint written")
        case .notCheckpointed(let failure):
            logger.warning("the checkpoint failed, so the next start may take longer: \(failure)")
        case .notCompacted(let failure):
            logger.warning("compaction failed: \(failure)")
        case .notSynced(let failure):
            logger.error("recent writes were not synced to the disk: \(failure)")
        case .notClosed(let failure):
            logger.error("the store was not closed cleanly: \(failure)")
        case .damaged(let files):
            for file in files {
                note(file)
            }
        }
    }

    private func note(_ damage: SegmentDamage) {
        if let failure = damage.failure {
            logger.error(
                "a file of the store cannot be read: \(failure); the node moves what is left of it, and restores the rest from other owners. Check the disk and the system log"
            )
        } else {
            logger.error(
                "stored records are damaged: they are answered as damaged until the other owners have sent their copies",
                metadata: [
                    "file": "\(damage.path)", "records": .stringConvertible(damage.records),
                    "bytes": .stringConvertible(damage.bytes),
                ])
        }
    }

    private func note(_ observation: ControlObservation) {
        switch observation {
        case .gossip(let gossip, let name):
            note(gossip, name: name)
        case .waiting:
            logger.notice(
                "this node is a member of the cluster, but owns nothing until an operator admits it with toystore plan --admit and --commit"
            )
        case .admitted:
            logger.notice("an operator has admitted this node, which gets its share of the data")
        case .up:
            logger.notice("this node is up, and has all partitions that it owns")
        case .leaving:
            logger.notice("this node is leaving the cluster, and hands over its data")
        case .stays:
            logger.notice("this node stays in the cluster: its departure was cancelled, or is held back")
        case .left:
            logger.notice(
                "this node has left the cluster, and has handed over its copies; it forwards requests until it is stopped; look at toystore quarantine before you delete its data directory"
            )
        case .removed:
            logger.warning(
                "this node was removed from the cluster, by an operator or by --evict-after; it still sends its copies to their owners; then look at toystore quarantine, stop it, and do not use its data directory again"
            )
        case .evicted(let member):
            logger.warning(
                "\(member.name) has been down for longer than --evict-after, and is removed; the other members restore its copies",
                metadata: ["member": "\(member.name)", "id": "\(member.id)"])
        case .notEvicted(let obstacle):
            logger.warning("\(obstacle)")
        case .conflict(_, let explanation):
            logger.warning("\(explanation)")
        case .awaitsHolders(let names):
            logger.warning(
                "this node waits for \(names.joined(separator: ", ")), which may have the only copies of some writes; start what is down, or give it up with toystore remove \(names.joined(separator: " "))"
            )
        case .acquired(let partitions):
            logger.info("partitions acquired", metadata: ["partitions": .stringConvertible(partitions)])
        case .restored(let partitions):
            logger.notice(
                "damaged partitions were restored from the other holders",
                metadata: ["partitions": .stringConvertible(partitions)])
        case .repair(let observation, let name):
            log(observation, name: name)
        case .relinquished(let partitions):
            logger.info(
                "partitions handed off to their owners", metadata: ["partitions": .stringConvertible(partitions.count)])
        case .ringChanged(let epoch, let members):
            logger.info(
                "ring changed",
                metadata: ["epoch": .stringConvertible(epoch.measure), "members": .stringConvertible(members)])
        case .foreignExchange(let configuration):
            logger.error(
                "a node of another cluster with this cluster's name was ignored; if it created a new cluster after it had lost its disk, stop it, empty its data directory, and start it with --seed",
                metadata: [
                    "partitions": .stringConvertible(configuration.partitions),
                    "replicas": .stringConvertible(configuration.replicas),
                    "cluster_id": "\(configuration.clusterID)",
                ])
        case .rolledBack:
            logger.warning(
                "other nodes hold a newer version of this node's record: its data directory was restored from a backup, or another process uses a copy of it; this node now writes as a new actor, and fetches its partitions again"
            )
        case .clockChanged(let change, let name):
            let offset = abs(change.offset)
            let seconds = "\(offset / 1000).\(offset % 1000 / 100)"
            if change.isWrong {
                logger.warning(
                    "the clock of \(name) is \(seconds) s \(change.offset > 0 ? "ahead of" : "behind") the median of all members' clocks, by which values expire; set the clock",
                    metadata: ["member": "\(name)", "id": "\(change.node)"])
            } else {
                logger.notice(
                    "the clock of \(name) is right again", metadata: ["member": "\(name)", "id": "\(change.node)"])
            }
        case .nameShared(let other):
            logger.warning(
                "another running member has the same name as this node, \"\(other.name)\"; rename one of them with --name",
                metadata: ["member": "\(other.name)", "id": "\(other.id)", "at": "\(other.endpoint)"])
        case .notPersisted:
            logger.error(
                "the membership or the incarnation cannot be written to the disk; the node tries again every second")
        }
    }

    /// Logs an observation of the gossip protocol. `name` is the name of the member that it is about.
    private func note(_ observation: GossipObservation, name: String?) {
        var metadata: Logger.Metadata = [:]
        metadata["member"] = name.map { "\($0)" }
        metadata["id"] = observation.member.map { "\($0)" }
        func log(_ level: Logger.Level, _ text: Logger.Message, _ more: Logger.Metadata = [:]) {
            logger.log(level: level, text, metadata: metadata.merging(more) { $1 })
        }
        switch observation {
        case .joined(let member): log(.notice, "member joined", ["at": "\(member.address)"])
        case .alive: log(.notice, "member reachable again")
        case .suspected(_, let accuser): log(.info, "member suspected", ["by": "\(accuser)"])
        case .unreachable(let member): log(.warning, "member unreachable", ["at": "\(member.address)"])
        case .left: log(.notice, "member left")
        case .refuted(let incarnation):
            log(
                .notice, "other nodes suspected this one, and were informed that it is running",
                ["incarnation": .stringConvertible(incarnation)])
        case .metNewerSelf(let member):
            log(
                .error, "another node has an incarnation of this node that this node has never used",
                ["incarnation": .stringConvertible(member.incarnation)])
        case .datagramsBlocked(let member):
            log(
                .warning,
                "UDP is blocked between this node and a member, while TCP works: requests are served, but failures are detected later; allow UDP at the ports of both nodes",
                ["udp": "\(member.address)"])
        case .datagramsPass(let member): log(.notice, "UDP passes again", ["udp": "\(member.address)"])
        case .wrongCluster: log(.debug, "gossip of another cluster was ignored")
        case .wokeLate(let delay): log(.warning, "the process was paused", ["for": "\(delay)"])
        case .full: log(.error, "the gossip has reached its maximum number of members, and ignores a new one")
        case .changed, .dropped, .digestDiffers, .healthChanged, .started, .departed:
            log(.debug, "gossip: \(observation)")
        }
    }
}
