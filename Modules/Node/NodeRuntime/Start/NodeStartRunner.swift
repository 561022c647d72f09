import NIOCore
import NodeControl
import RPC
import Ring
import StateMachines
import Storage

/// Drives the start of a node until it belongs to a cluster: asks the seeds, and carries out what ``NodeStart`` decides
/// from their answers.
struct NodeStartRunner {
    let node: NodeID
    let directory: DataDirectory
    let contents: DirectoryContents
    let configuration: ServerConfiguration
    /// The address at which other nodes reach this one.
    let endpoint: Endpoint
    /// `nil` if other machines can reach this node.
    let loopback: LoopbackCheck?
    let exposure: Exposure
    let inquiries: InquiryClient
    let responder: StartupResponder
    let observers: NodeObservers

    private var seeds: [Endpoint] { configuration.seeds }
    private var name: String { configuration.nodeName(atPort: endpoint.port) }

    /// Returns the node's files once it belongs to a cluster. Waits for a seed for as long as ``NodeStart`` requires
    /// it.
    func run() async throws(StartFailure) -> NodeHome {
        var start = NodeStart(configuration, directory: directory.path, contents: contents)
        var formation = try makeFormationRunner()
        // Until the node knows that it expects enough nodes, it neither sends nor answers notes.
        var mayForm: Bool = false
        var all: [InquiryClient.SeedAnswers] = []
        var progress = StartProgress(observers: observers)
        while true {
            try await loopback?.check(seeds, role: "seed")
            let note = mayForm ? formation?.expire() : nil
            let contacts = formation?.contacts.map(\.endpoint) ?? []
            all = await inquiries.ask(seeds: seeds + contacts.filter { !seeds.contains($0) }, sending: note, after: all)
            let asked = all.flatMap { each in each.relevant.map { (seed: each.seed, answer: $0) } }
            let answers = asked.map(\.answer)
            for answer in answers {
                if let note = answer.note {
                    formation?.receive(note)
                }
            }
            if let newCluster = formation?.newCluster {
                return try createClusterTogether(newCluster)
            }
            start.followedClusterID = formation?.followedClusterID ?? 0
            start.seeds = asked.map { endpoint, answer in
                var finding = answer.finding
                if case .otherName = finding, !seeds.contains(endpoint) {
                    // A node of another cluster now uses the address of a new node. Only seeds must belong to the right
                    // cluster.
                    finding = .new
                }
                return SeedReport(seed: "\(endpoint)", finding: finding)
            }
            switch start.outcome {
            case .createCluster:
                try exposure.admit(at: configuration.host, through: nil, in: directory)
                return try createCluster()
            case .resume(let problems):
                for problem in problems {
                    observers.observe(.start(.resumed(despite: problem)))
                }
                return try await resume(answers.compactMap(\.exchange))
            case .join(let index):
                // ``NodeStart`` only joins running members, and these always send their membership.
                guard let exchange = answers[index].exchange else { break }
                // Stop making promises. The node may have made one since it asked the seeds, to the first nodes of
                // another cluster. Then it goes on with those.
                responder.setFormationRunner(nil)
                let promised = formation?.followedClusterID ?? 0
                guard promised == 0 || promised == exchange.configuration.clusterID else {
                    responder.setFormationRunner(mayForm ? formation : nil)
                    break
                }
                try exposure.admit(at: configuration.host, through: answers[index], in: directory)
                if let home = try await join(exchange, progress: &progress) { return home }
                // The cluster exists, so the nodes that wait for it must not create another.
                (formation, start.expected) = (nil, nil)
            case .createClusterTogether:
                let objection: String? = formation?.objection(
                    withSeeds: InquiryClient.nodeCount(of: all.prefix(seeds.count)))
                mayForm = objection == nil
                responder.setFormationRunner(mayForm ? formation : nil)
                if let reason = objection ?? formation?.disagreement {
                    progress.waitsForOperator(reason, about: [])
                } else if note != nil {
                    progress.waits(for: .newNodes(formation?.obstacle ?? ""))
                }
            case .wait(let problem):
                if case .tooOld = problem {
                    // A formation may have begun while that seed was silent.
                    mayForm = false
                    responder.setFormationRunner(nil)
                }
                progress.waits(for: .seed(problem))
            case .refuse(let refusal):
                throw StartFailure(refusal)
            }
            do {
                // Nodes that start together need a moment to answer. The pause grows, to spare those that are down.
                try await Task.sleep(for: progress.pause(isFormingCluster: formation != nil))
            } catch {
                throw .cancelled
            }
        }
    }

    // MARK: - Outcomes

    private func createCluster() throws(StartFailure) -> NodeHome {
        // The first member often has no seed. A cluster that its replacement created would take the clients' writes.
        // But a node that keeps its data in memory needs the setting at every start, also at the first.
        if let member = configuration.replacedMember, configuration.engine != .memory || member != name {
            throw .configuration(
                "--replace \(member) needs a running member of that cluster as --seed; to create a new cluster, omit --replace"
            )
        }
        let ring = try ringConfiguration(clusterID: UInt64.random(in: 1...UInt64.max))
        var record: Member = try newRecord(.up, ring)
        record.chooseBalancedTables()
        return try create(Membership([record]), ring)
    }

    private func createClusterTogether(_ newCluster: ClusterFormationRunner.NewCluster) throws(StartFailure) -> NodeHome
    {
        observers.observe(
            .start(
                .created(cluster: configuration.cluster, members: newCluster.membership.records.map(\.name))))
        return try create(newCluster.membership, newCluster.configuration)
    }

    /// Returns `nil` if the node has to wait before it joins, or takes the place of a member.
    private func join(_ exchange: MembershipExchange, progress: inout StartProgress) async throws(StartFailure)
        -> NodeHome?
    {
        var membership = exchange.membership
        if membership[node] != nil {
            // This node is one of the founding members, so the cluster already has its record.
            try checkZone(in: membership)
            membership.restart(node, bootID: UInt64.random(in: 0...UInt64.max), wasPublished: true, updateRecord)
        } else {
            // The seed may be on this machine, although other members are not.
            try await checkLoopback(among: membership)
            let replaced: Replacement? = configuration.replacedMember.flatMap {
                Replacement(of: $0, by: name, isInMemory: configuration.engine == .memory, in: membership)
            }
            try await rejectTakenName(in: membership, reportsDead: replaced == nil)
            let waits = configuration.joinMode == .manual && replaced == nil
            let record: Member = try newRecord(waits ? .waiting : .joining, exchange.configuration)
            if !waits, replaced == nil,
                let reason = ZoneRules.obstacle(
                    toJoin: record, in: membership, replicas: exchange.configuration.replicas)
            {
                progress.waitsForOperator(reason, about: [])
                return nil
            }
            guard membership.enroll(record) else {
                throw .configuration(
                    "the cluster has no room for another member: its members, and the former ones whose places they have taken, are \(Membership.limit); let a member leave first"
                )
            }
            if let replaced, try await !carryOut(replaced, in: &membership, exchange.configuration, progress: &progress)
            {
                return nil
            }
        }
        return try create(membership, exchange.configuration)
    }

    /// Starts a member again. `exchanges` are the answers of its seeds.
    private func resume(_ exchanges: [MembershipExchange]) async throws(StartFailure) -> NodeHome {
        guard case .member(let identity, _) = contents,
            let ring = RingConfiguration(of: identity)
        else {
            throw .dataDirectory(
                "the data in \(directory.path) does not belong to a cluster; move it away, and start with --seed as a new node"
            )
        }
        var record = Member(id: node, name: name, host: endpoint.host, port: 0, holdings: .none(of: ring.partitions))
        updateRecord(&record)
        try check(record)
        let known = try directory.membership()
        let others: [Membership] = exchanges.filter { $0.configuration == ring }.map(\.membership)
        if known.hasRemoved(node, consulting: others) {
            throw StartFailure(.removed(directory: directory.path))
        }
        try checkZone(in: known, consulting: others)
        // If no seed has resolved, the node has got a loopback address, which it must not announce to other machines.
        if configuration.hostFollowsSeeds { try await checkLoopback(among: known) }
        try await reconsiderReplacement(in: known)
        if let before = known[node], before.name != name {
            try await rejectTakenName(in: known)
        }
        // The record must be on disk before another node receives it. Otherwise, two records with the same version
        // could look like those of a cloned identity.
        let home = try directory.open(updateRecord)
        if let before = known[node],
            let changes = RestartChanges(from: before, in: home.membership, configuration: ring)
        {
            observers.observe(.start(.changed(changes)))
        }
        return home
    }

    private func checkZone(in known: Membership, consulting others: [Membership] = []) throws(StartFailure) {
        if let reason = ZoneRules.refusal(ofRestart: node, in: configuration.zone, known: known, consulting: others) {
            throw .configuration(reason)
        }
    }

    private func checkLoopback(among membership: Membership) async throws(StartFailure) {
        let members: [Member] = membership.records.filter { $0.effectiveState.isInRing && $0.id != node }
        try await loopback?.check(members.map(\.endpoint), role: "member")
    }

    private func create(_ membership: Membership, _ ring: RingConfiguration) throws(StartFailure) -> NodeHome {
        guard let record = membership[node] else {
            throw .configuration("the cluster has no record of this node")
        }
        return try directory.create(record, joining: membership, cluster: configuration.cluster, ring: ring)
    }

    /// Rejects the start if a running member has the same name, since two members with one name would confuse
    /// operators.
    private func rejectTakenName(
        in membership: Membership, reportsDead: Bool = true
    ) async throws(StartFailure) {
        let others = membership.records.filter {
            $0.id != node && $0.name == name && $0.effectiveState.isInRing
        }
        let answers = await inquiries.ask(others.map(\.endpoint))
        for (other, answer) in zip(others, answers) {
            guard answer.node != other.id else {
                throw StartFailure(.nameTaken(name: name, id: other.id, address: "\(other.endpoint)"))
            }
            if reportsDead {
                observers.observe(.start(.nameReused(other)))
            }
        }
    }

    // MARK: - The record of the node

    private func updateRecord(_ record: inout Member) {
        record.name = name
        record.host = endpoint.host
        record.port = UInt16(clamping: endpoint.port)
        record.httpPort = UInt16(exactly: configuration.httpPort(withPort: endpoint.port)) ?? 0
        record.respPort = UInt16(clamping: configuration.respPort ?? 0)
        record.zone = configuration.zone
        record.weight = configuration.weight
        record.softwareVersion =
            configuration.disksAreEncrypted ? Capabilities.encryptedVersion : Member.ownSoftwareVersion
    }

    private func newRecord(_ state: MemberState, _ ring: RingConfiguration) throws(StartFailure) -> Member {
        var record = Member(
            id: node, name: name, host: endpoint.host, port: UInt16(clamping: endpoint.port), state: state,
            holdings: state == .up ? .all(of: ring.partitions) : .none(of: ring.partitions),
            bootID: UInt64.random(in: 0...UInt64.max))
        updateRecord(&record)
        try check(record)
        return record
    }

    private func check(_ record: Member) throws(StartFailure) {
        do throws(DecodingFailure) {
            try record.check()
        } catch {
            throw .configuration("the settings of this node cannot be used: \(error)")
        }
    }

    private func ringConfiguration(clusterID: UInt64) throws(StartFailure) -> RingConfiguration {
        guard
            let ring = RingConfiguration(
                partitions: configuration.partitions ?? RingConfiguration.standard.partitions,
                replicas: configuration.replicas ?? RingConfiguration.standard.replicas, clusterID: clusterID,
                hash: configuration.hash ?? RingConfiguration.standard.hash)
        else {
            throw .configuration(
                "--partitions must be a power of two up to \(RingConfiguration.partitionLimits.upperBound), and --replicas 1 to \(RingConfiguration.replicaLimits.upperBound)"
            )
        }
        return ring
    }

    /// Returns the driver of ``ClusterFormation`` if the node is new and configured to create a cluster together with
    /// others.
    private func makeFormationRunner() throws(StartFailure) -> ClusterFormationRunner? {
        let record: FormationRecord
        switch contents {
        case .nothing: record = FormationRecord(node: node)
        case .promise(let promise): record = promise
        default: return nil
        }
        guard let expected = configuration.expectedNodes else { return nil }
        guard FormationNote.nodeLimits.contains(expected) else {
            throw .configuration(
                "--expect must be \(FormationNote.nodeLimits.lowerBound) to \(FormationNote.nodeLimits.upperBound)")
        }
        let ring = try ringConfiguration(clusterID: 0)
        let machine = ClusterFormation(
            expected: expected, configuration: ring, member: try newRecord(.up, ring), record: record,
            seed: UInt64.random(in: 0...UInt64.max))
        return ClusterFormationRunner(machine, in: directory, observers: observers)
    }
}

extension NodeStart {
    /// Creates the start of a node with this configuration.
    init(_ configuration: ServerConfiguration, directory: String, contents: DirectoryContents) {
        self.init(directory: directory, contents: contents, cluster: configuration.cluster)
        partitions = configuration.partitions
        replicas = configuration.replicas
        hash = configuration.hash
        expected = configuration.expectedNodes
    }
}

/// Reports what the start is waiting for, when that changes and every 15 seconds.
struct StartProgress {
    private let observers: NodeObservers
    private var last: (obstacle: StartObstacle, at: Instant)?
    private var attempt = 0
    /// The members that have kept the node from replacing one.
    private(set) var awaited: Set<NodeID> = []
    private var lastWarning: (reason: String, at: Instant)?

    init(observers: NodeObservers) {
        self.observers = observers
    }

    mutating func waits(for obstacle: StartObstacle) {
        let now = Clock.now()
        // A text that contains a time always differs, so a changed one is also limited to one every two seconds.
        if let last, now < last.at.advanced(by: obstacle == last.obstacle ? .seconds(15) : .seconds(2)) { return }
        (last, lastWarning) = ((obstacle, now), nil)
        observers.observe(.start(.waiting(obstacle)))
    }

    /// Reports what only an operator can change, when that changes and every minute.
    mutating func waitsForOperator(_ reason: String, about members: Set<NodeID>) {
        awaited = members
        let now: Instant = Clock.now()
        if let lastWarning, lastWarning.reason == reason, now < lastWarning.at.advanced(by: .seconds(60)) { return }
        (last, lastWarning) = (nil, (reason, now))
        observers.log?.note(awaitingOperator: reason)
        observers.onOperatorNeeded?(reason)
    }

    mutating func pause(isFormingCluster: Bool) -> Duration {
        attempt += 1
        return .milliseconds(min(200 * attempt, isFormingCluster ? 500 : 2000))
    }
}
