import ClusterArchive
import ClusterMessages
import Coordinator
import Gossip
import Hashing
import NIOCore
import NodeControl
import NodeGate
import NodeMetrics
import NodeRequests
import NodeSecurity
import ReplicaSync
import Ring
import Standby
import StateMachines
import Storage
import Synchronization

/// The running node behind its gate. Requests for keys go to a shard, and questions about the cluster to the control
/// plane.
final class LocalNodeService: NodeService {
    let valueByteLimit: Int
    let clusterName: String
    let shards: [ShardRunner]
    let control: ControlRunner
    let backups: BackupService
    let groups: GroupRouter
    let archive: ArchiveDriver?
    let archiveWatch: ArchiveWatch
    let sizes: SizeCache
    private let security: NodeGuard?
    private let nextShard = Atomic(0)
    let lastQuery: Atomic<UInt64> = Atomic(0)
    /// The state at the time when the node stopped, since the event loop of the control plane no longer runs then.
    private let finalState = Mutex<FinalState?>(nil)
    /// Stops the process of the node; `nil` if it is part of another program.
    let stopAction = Mutex<(@Sendable () -> Void)?>(nil)

    struct FinalState: Sendable {
        var view: ClusterView
        var status: ClusterStatus
    }

    init(
        clusterName: String, valueByteLimit: Int, shards: [ShardRunner], control: ControlRunner, backups: BackupService,
        groups: GroupRouter, archive: ArchiveDriver?, security: NodeGuard?
    ) {
        self.archive = archive
        self.security = security
        self.groups = groups
        self.clusterName = clusterName
        self.valueByteLimit = valueByteLimit
        self.shards = shards
        self.control = control
        self.backups = backups
        archiveWatch = ArchiveWatch(place: archive?.settings.place)
        sizes = SizeCache(groups: groups, tables: groups.tables, meters: control.metrics.tables, on: control.eventLoop)
    }

    func perform(
        _ request: KeyRequest, via interface: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void
    ) {
        chooseShard().serve(request, via: interface, completion: completion)
    }

    func perform(_ series: ArraySlice<TaggedRequest>, via interface: RequestInterface, for caller: any SeriesCaller) {
        chooseShard().serve(series, via: interface, for: caller)
    }

    private func chooseShard() -> ShardRunner {
        // If the caller is on an event loop, the shard of that loop avoids two switches between threads.
        if let shard = shards.first(where: { $0.eventLoop.inEventLoop }) { return shard }
        let index = nextShard.wrappingAdd(1, ordering: .relaxed).newValue
        return shards[Int(UInt(bitPattern: index) % UInt(shards.count))]
    }

    /// Stores the current state for questions that come after the node has stopped.
    func keepFinalState() async {
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            control.eventLoop.execute {
                let view = self.control.machine.view
                let finalState = FinalState(view: view, status: self.status([view.own: self.control.ownStatistics()]))
                self.finalState.withLock { $0 = finalState }
                done.resume()
            }
        }
    }

    /// Runs `body` on the event loop of the control plane, or passes the final state to `stopped` if the node has
    /// stopped. Can be called on any thread.
    func onControlLoop(_ body: @escaping @Sendable () -> Void, stopped: (FinalState) -> Void) {
        let known = finalState.withLock { finalState in
            if finalState == nil {
                control.eventLoop.execute(body)
            }
            return finalState
        }
        if let known {
            stopped(known)
        }
    }

    /// Passes the current view to `body`, or the last one if the node has stopped.
    func readView(_ body: @escaping @Sendable (ClusterView) -> Void) {
        onControlLoop {
            body(self.control.machine.view)
        } stopped: {
            body($0.view)
        }
    }

    /// Returns the number of members in the ring.
    func memberCount(completion: @escaping @Sendable (Int) -> Void) {
        readView { completion($0.ring.members.count) }
    }

    func readiness(completion: @escaping @Sendable (Readiness) -> Void) {
        onControlLoop {
            completion(
                self.control.machine.readiness(
                    acceptsWrites: self.control.acceptsWrites, failure: self.control.storage.writeFailure))
        } stopped: { _ in
            completion(.notReady("this node has stopped"))
        }
    }

    func ringStatus(completion: @escaping @Sendable (RingStatus) -> Void) {
        readView { view in
            let ring = view.ring
            let names = ring.members.map(\.id.description)
            let owners = ring.partitions.map { partition in
                let replicas = ring.replicas(of: partition)
                return replicas.prefix(replicas.ownerCount).map { names[Int($0)] }
            }
            completion(
                RingStatus(
                    epoch: ring.epoch.measure, partitions: ring.configuration.partitions,
                    replicas: ring.configuration.replicas, owners: owners))
        }
    }

    func locate(_ key: ByteBuffer, completion: @escaping @Sendable (KeyLocation) -> Void) {
        readView { view in
            let token = view.ring.tokenSpace.token(of: key)
            let partition = view.ring.partition(of: token)
            let replicas = view.ring.replicas(of: partition)
            func replica(_ member: MemberIndex) -> KeyLocation.Replica {
                KeyLocation.Replica(
                    id: view.ring.members[Int(member)].id.description, name: view.ring.members[Int(member)].name,
                    reachable: view.isReachable(member), holds: replicas.isHolder(member))
            }
            completion(
                KeyLocation(
                    key: String(decoding: key.readableBytesView, as: UTF8.self), token: "\(token.value)",
                    partition: Int(partition.index), owners: replicas.prefix(replicas.ownerCount).map(replica),
                    fallbacks: view.ring.fallbacks(of: partition).map(replica)))
        }
    }

    func clusterStatus(completion: @escaping @Sendable (ClusterStatus) -> Void) {
        onControlLoop {
            self.archiveWatch.refresh(at: self) {
                let outline: ClusterOutline = self.control.machine.outline
                self.gatherStatistics(StatisticsRequest()) { statistics in
                    let status: ClusterStatus = self.status(statistics, in: outline)
                    self.add(statistics.values.flatMap(\.usage), to: status, completion: completion)
                }
            }
        } stopped: {
            completion($0.status)
        }
    }

    /// Adds what the members report of databases and tables, and the sizes of these.
    private func add(
        _ reports: [DataUsage], to status: ClusterStatus, completion: @escaping @Sendable (ClusterStatus) -> Void
    ) {
        guard !reports.isEmpty || control.storage.reader.hasGroups else { return completion(status) }
        let busiest = DataUsage.merging(reports)
        sizes.refresh(preferring: busiest.filter { $0.kind == .table }.map(\.name)) {
            let usage = DataUsage.merging(busiest + self.sizes.current)
            var whole = status
            whole.usage = usage.isEmpty ? nil : usage
            completion(whole)
        }
    }

    func knownStatus(completion: @escaping @Sendable (ClusterStatus) -> Void) {
        onControlLoop {
            completion(
                self.status([self.control.machine.view.own: self.control.ownStatistics()], expectsAnswers: false))
        } stopped: {
            completion($0.status)
        }
    }

    /// Collects the statistics of all reachable members, and calls `completion` on the event loop of the control plane.
    /// Those that do not answer within a second are left out.
    func gatherStatistics(
        _ request: StatisticsRequest, _ completion: @escaping @Sendable ([NodeID: NodeStatistics]) -> Void
    ) {
        let view = control.machine.view
        let others = view.ring.members.filter { $0.id != view.own && view.isReachable($0.id) }.map(\.id)
        let gathered = Mutex([view.own: control.ownStatistics(for: request)])
        let control = control
        let countdown = CountdownLatch(others.count) {
            control.eventLoop.execute {
                completion(gathered.withLock { $0 })
            }
        }
        for node in others {
            control.ask(node, for: request) { statistics in
                if let statistics {
                    gathered.withLock { $0[node] = statistics }
                }
                countdown.countDown()
            }
        }
    }

    private func status(
        _ statistics: [NodeID: NodeStatistics], in outline: ClusterOutline? = nil, expectsAnswers: Bool = true
    ) -> ClusterStatus {
        var statistics: [NodeID: NodeStatistics] = statistics
        if archiveWatch.verdict.standby != nil {
            // Each member judges the standby by its own last read, which can contradict this node's summary.
            for node in statistics.keys where node != control.machine.view.own {
                statistics[node]?.problems?.removeAll { $0.kind == HealthProblem.Kind.standby.rawValue }
            }
        }
        var status = control.machine.status(
            from: statistics, in: outline, expectsAnswers: expectsAnswers, at: Clock.now())
        // Not a problem, because the check has to pass between the restarts that switch TLS on.
        if let warning = security?.warning { status.notes = [warning] + (status.notes ?? []) }
        status.archive = archiveWatch.verdict.archive
        status.standby = archiveWatch.verdict.standby
        return status
    }
}
