import Causality
import ClusterMessages
import Gossip
import NodeRequests
import Ring
import StateMachines

/// The ring and the members' records at one time.
package struct ClusterOutline: Sendable {
    let view: ClusterView
    let membership: Membership
}

/// Describes the cluster as this node sees it. The functions are documented where ``ControlPlane`` offers them.
struct ClusterReport {
    let cluster: ClusterState
    let evictionObstacle: EvictionObstacle?
    /// A former member that is still handing over.
    let lateMember: NodeID?
    var outline: ClusterOutline

    private var view: ClusterView { outline.view }
    private var membership: Membership { outline.membership }

    func status(
        from statistics: [NodeID: NodeStatistics], expectsAnswers: Bool, at now: Instant
    ) -> ClusterStatus {
        let missing = view.ring.missingCounts
        let members = membership.records.map { record in
            let numbers = statistics[record.id]
            let index = view.ring.index(of: record.id)
            let place = view.addresses(of: record.id).first
            var status = MemberStatus(
                id: record.id.description, name: record.name,
                address: "\(place?.endpoint ?? record.endpoint)",
                http: record.httpPort == 0 ? "" : "\(Endpoint(host: record.host, port: Int(record.httpPort)))",
                zone: record.effectiveZone,
                weight: Int(record.effectiveWeight), state: "\(record.effectiveState)",
                reachable: view.isReachable(record.id),
                downSeconds: downtime(of: record.id, at: now).map {
                    Int($0.components.seconds)
                },
                partitionsOwned: index.map { view.ring.ownedCount(of: $0) } ?? 0,
                partitionsHeld: record.holdings.count, partitionsMissing: index.map { missing[Int($0)] } ?? 0,
                partitionsToMove: numbers.flatMap {
                    $0.partitionsToMove > 0 ? Int(clamping: $0.partitionsToMove) : nil
                },
                inboundRate: numbers?.inboundRate.map { Int(clamping: $0) }, answered: numbers != nil,
                keys: Int(clamping: numbers?.keys ?? 0), tombstones: numbers?.tombstones.map { Int(clamping: $0) },
                bytes: Int(clamping: numbers?.bytes ?? 0), hintsPending: Int(clamping: numbers?.hintsPending ?? 0),
                damagedRecords: numbers.map { Int(clamping: $0.damagedRecords) },
                clockOffsetMilliseconds: clockOffset(of: record.id).map { Int($0) },
                version: record.release)
            if let count = numbers?.quarantinedKeys, count > 0 { status.quarantinedKeys = Int(clamping: count) }
            if let count = numbers?.partitionsCopied, count > 0 { status.partitionsCopied = Int(clamping: count) }
            status.freeBytes = numbers?.freeBytes.map { Int(clamping: $0) }
            status.diskBytes = numbers?.diskBytes.map { Int(clamping: $0) }
            status.load = numbers?.load.map(MemberLoad.init(_:))
            status.problems = numbers?.problems
            if record.respPort != 0 { status.redis = "\(Endpoint(host: record.host, port: Int(record.respPort)))" }
            if record.isHeldBack { status.heldBack = true }
            return status
        }
        var transfers: [TransferStatus] = []
        for (_, numbers) in statistics.sorted(by: { $0.key < $1.key }) {
            transfers += numbers.transfers.map { transfer in
                TransferStatus(
                    partition: Int(transfer.partition.index), from: transfer.from.description,
                    to: transfer.to.description, bytes: Int(clamping: transfer.bytes),
                    bytesTotal: Int(clamping: transfer.bytesTotal),
                    percent: transfer.bytesTotal == 0
                        ? 0 : min(100, Double(transfer.bytes) / Double(transfer.bytesTotal) * 100),
                    etaSeconds: transfer.millisecondsLeft.map { Double($0) / 1000 })
            }
        }
        let sites: SiteSurvey = SiteSurvey(cluster)
        let advice: SiteAdvice = SiteAdvice(
            ring: view.ring, areQuorumsLocal: statistics.values.contains(where: \.usesLocalQuorums))
        var status = ClusterStatus(
            cluster: cluster.configuration.cluster, epoch: view.ring.epoch.measure,
            partitions: view.ring.configuration.partitions,
            replicas: view.ring.configuration.replicas, self: view.own.description, members: members,
            transfers: transfers,
            notes: notes + [advice.note].compactMap(\.self) + earlyExpiry(in: statistics)
                + disagreements(in: statistics))
        if !sites.names.isEmpty { status.sites = sites.statuses(from: statistics) }
        status.problems = ClusterHealth.problems(in: status, besides: advice.problem, expectsAnswers: expectsAnswers)
        return status
    }

    var notes: [String] {
        let absence =
            cluster.isInRing ? nil : "the node that answers is not a member any more: it has left, or was removed"
        let sites: SiteSurvey = SiteSurvey(cluster)
        // The obstacle would suggest to remove the members of a site that is only cut off.
        let obstacle: String? = sites.cut.isEmpty ? evictionObstacle?.description : nil
        let address: String? = cluster.foreignClaim.note.map { "\(cluster.ownRecord?.name ?? "") \($0)" }
        return [absence, address, redundancy].compactMap(\.self) + membership.conflicts.map(membership.explain)
            + [obstacle, lateHandover].compactMap(\.self)
            + cluster.names(of: view.distances.far.filter { !sites.isFarWithItsSite($0) }).map {
                "\($0) is far from most members: it keeps its copies, but is the last to coordinate requests"
            }
    }

    private func earlyExpiry(in statistics: [NodeID: NodeStatistics]) -> [String] {
        membership.records.compactMap { record in
            guard let count = statistics[record.id]?.expiredEarly, count > 0 else { return nil }
            return "\(record.name) has expired \(Wording.count(count, "key")) early since its start, to make room"
        }
    }

    /// They are not problems, because the check has to pass between the restarts that change a setting.
    private func disagreements(in statistics: [NodeID: NodeStatistics]) -> [String] {
        let members = view.ring.members.sorted { $0.name < $1.name }
        return Set(statistics.values.flatMap(\.sharedSettings.keys)).sorted().compactMap { setting in
            let values = members.compactMap { member in
                statistics[member.id]?.sharedSettings[setting].map { (name: member.name, value: $0) }
            }
            guard let first = values.first, let other = values.first(where: { $0.value != first.value }) else {
                return nil
            }
            return "\(first.name) and \(other.name) differ in --\(setting): give all members the same"
        }
    }

    private var lateHandover: String? {
        lateMember.flatMap { membership[$0] }.map {
            "\($0.name) is not a member any more, but still hands over copies: reaping waits for it, for up to an hour"
        }
    }

    func downtime(of member: NodeID, at now: Instant) -> Duration? {
        guard view.ring.index(of: member) != nil, !view.isReachable(member) else { return nil }
        return cluster.reachability.lostSince(member).map { .nanoseconds($0.nanoseconds(to: now)) }
    }

    func clockOffset(of node: NodeID) -> Int64? {
        cluster.clocks.clock.hasMajority ? cluster.clocks.clock.offset(of: node) : nil
    }

    private var redundancy: String? {
        let replicas = cluster.configuration.ring.replicas
        let placed = view.ring.members.filter(\.effectiveState.isPlaced)
        if placed.isEmpty { return Wording.noMemberRemains }
        if placed.count < replicas {
            return "\(Wording.count(placed.count, "copy", "copies")) of each key: "
                + "\(Wording.count(replicas - placed.count, "more member is", "more members are")) needed for \(replicas)"
        }
        // With three zones, none has a majority of the copies. With three copies for each, two serve on their own.
        let needed: Int = replicas >= SiteLayout.leastReplicas ? 2 : min(replicas, 3)
        let zones: [String] = view.ring.siteLayout.zones.map(\.name)
        guard zones != [""], zones.count < needed else { return nil }
        return
            "the \(replicas) copies of each key are in \(Wording.count(zones.count, "zone")), so several can fail "
            + "together: \(Wording.count(needed - zones.count, "more zone is", "more zones are")) needed"
    }
}
