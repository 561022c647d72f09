import ClusterMessages
import NodeControl
import Ring
import StateMachines

extension MetricCatalogue {
    static let membership: [Metric] = [
        .gauge(
            "toystore_node_info", "Always 1; the labels describe this node.",
            labels: ["cluster", "name", "id", "zone", "version"]
        ) { node in
            guard let own = node.own else { return [] }
            let labels = [node.runtime.cluster, own.name, own.id.description, own.effectiveZone, own.release]
            return [Series(labels, true)]
        },
        .gauge(
            "toystore_node_state", "1 for the state of this node: waiting, joining, up, leaving, left or removed.",
            labels: ["state"]
        ) { node in MemberState.allCases.map { Series(["\($0)"], node.own?.effectiveState == $0) } },
        .gauge("toystore_node_ready", "1 if /readyz answers 200.") { $0.runtime.isReady },
        .gauge("toystore_node_has_quorum", "1 if this node can reach a majority of the replicas of every partition.") {
            $0.hasQuorum
        },
        .gauge(
            "toystore_health_problem",
            "1 if this node knows of a problem of this kind, for which toystore status --check fails.", labels: ["kind"]
        ) { node in
            HealthProblem.Kind.allCases.map(\.rawValue).map { kind in
                Series([kind], node.problems.contains { $0.kind == kind })
            }
        },
        .gauge("toystore_members", "Members in each state, as this node knows them.", labels: ["state"]) { node in
            MemberState.allCases.map { Series(["\($0)"], node.memberCounts[$0, default: 0]) }
        },
        .gauge("toystore_unreachable_members", "Members of the ring that this node cannot reach.") {
            $0.unreachableCount
        },
        .gauge(
            "toystore_member_down_seconds",
            "For how long this node has been unable to reach a member; only the \(NodeReadings.memberLimit) longest.",
            labels: NodeReadings.NamedMember.labelNames + ["zone"]
        ) { node in node.downMembers.map { Series($0.member.labels + [$0.member.zone], $0.downtime) } },
        .gauge("toystore_ring_epoch", "The epoch of the membership. It is the same at all nodes that agree.") {
            $0.epoch
        },
        .gauge("toystore_partitions", "Partitions of the cluster.") { $0.partitionCount },
        .gauge("toystore_owned_partitions", "Partitions that this node should have.") { $0.ownedPartitions },
        .gauge("toystore_held_partitions", "Partitions of which this node has all data.") { $0.own?.holdings.count },
        .gauge(
            "toystore_under_replicated_partitions",
            "Partitions of the cluster of which this node can reach fewer holders than they have owners."
        ) { $0.underReplicatedPartitions },
        .gauge(
            "toystore_clock_offset_seconds",
            "How far this node's clock is ahead of the median of all members. Absent until they were compared."
        ) { $0.clockOffset },
        .counter(
            "toystore_evictions_total", "Members that this node has removed because of --evict-after.",
            of: .memberEvicted),
        .counter(
            "toystore_foreign_clusters_total", "Times that a node of another cluster with the same name was noticed.",
            of: .foreignExchange),
    ]

    static let sites: [Metric] = [
        .gauge(
            "toystore_node_has_local_quorum",
            "1 if this node can reach a local quorum of every partition. Absent unless it is in a site."
        ) { $0.ownSite?.localQuorum },
        .gauge("toystore_site_reachable", "1 if this node can reach any member of another site.", labels: ["zone"]) {
            node in node.otherSites.map { Series([$0.name], $0.reachable) }
        },
        .gauge(
            "toystore_site_pending_writes",
            "An upper bound of the copies that wait at this node for the members of another site. Absent if it is unknown after a start.",
            labels: ["zone"]
        ) { node in
            node.otherSites.map {
                Series([$0.name], $0.predatesRestart && $0.pendingWrites == 0 ? nil : $0.pendingWrites)
            }
        },
        .gauge(
            "toystore_site_behind_seconds",
            "For how long the oldest of them has waited; 0 if none does. Absent if it is older than this node's start.",
            labels: ["zone"]
        ) { node in node.otherSites.map { Series([$0.name], $0.predatesRestart ? nil : $0.behindSeconds) } },
    ]

    static let gossip: [Metric] = [
        .gauge("toystore_gossip_suspects", "Members that have missed a probe, and have not refuted that yet.") {
            $0.suspectCount
        },
        .gauge("toystore_gossip_health_score", "How much this node doubts its own health, from 0 (healthy) to 8.") {
            $0.gossipHealthScore
        },
        .counter(
            "toystore_gossip_events_total",
            "What this node has learned about other members: joined, suspected, unreachable, alive, left, udp_blocked.",
            by: "event",
            [
                ("joined", .memberJoined), ("suspected", .memberSuspected), ("unreachable", .memberUnreachable),
                ("alive", .memberAlive), ("left", .memberLeft), ("udp_blocked", .datagramsBlocked),
            ]),
        .counter(
            "toystore_gossip_refutations_total", "Times that others suspected this node while it was running.",
            of: .suspicionRefuted),
        .counter(
            "toystore_gossip_failed_exchanges_total", "Exchanges of the whole gossip state that have failed.",
            of: .gossipExchangeFailed),
        .counter("toystore_pauses_total", "Times that this node did not run for a second or more.", of: .processPaused),
    ]

    static let transfers: [Metric] = [
        .counter(
            "toystore_hints_total", "Hints that this node has created for replicas that missed a write.", of: .hint),
        .gauge("toystore_pending_hints", "Hints and non-owned copies that this node still has to deliver.") {
            $0.statistics.hintsPending
        },
        .gauge("toystore_hint_recipients", "Members for which this node has hints.") { $0.hintRecipientCount },
        .gauge(
            "toystore_transfer_pending_partitions",
            "Partitions that this node still has to receive (inbound), or to send to their owners (outbound).",
            labels: ["direction"]
        ) { [Series(["inbound"], $0.inboundPartitions), Series(["outbound"], $0.outboundPartitions)] },
        .counter(
            "toystore_transferred_partitions_total",
            "Partitions that this node has received (inbound), or has handed off (outbound).", by: "direction",
            [("inbound", .partitionAcquired), ("outbound", .partitionRelinquished)]),
        .gauge("toystore_transfer_remaining_bytes", "An estimate of the data that this node still has to receive.") {
            $0.inboundBytes
        },
        .gauge(
            "toystore_transfer_remaining_seconds",
            "An estimate of the time until it has received that. Absent if there is no transfer, or no rate yet."
        ) { $0.inboundTime },
    ]
}
