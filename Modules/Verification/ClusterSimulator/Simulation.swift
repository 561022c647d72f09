import Causality
import Coordinator
import Hashing
import Histories
import Ring
import StateMachines
import Storage

/// A simulated run: a cluster starts, clients use it while faults happen, the faults end, and the result is checked.
///
/// ``run()`` has its steps in order, and the page of the module describes them.
///
/// A run is deterministic: the same options give the same result and trace hash, in every build and process.
package final class Simulation {
    let options: RunOptions
    let world: World
    let clientSide: ClientSide
    var workload: Workload
    var injector: FaultInjector
    var answers = AnswerChecker()
    /// Chooses the keys whose copies are checked.
    var sampler: SeededGenerator
    var hints = HintChecker()
    var handovers = HandoverChecker()
    var deaths = DeathChecker()
    var reaping = ReapChecker()
    var quarantine = QuarantineChecker()
    var listing: ListingClient
    let atomic: AtomicClients?
    var races: Races?
    let feeds: FeedClients?
    let groups: ClusterGroups?
    let tables: ClusterTables?
    private(set) var archive: WorldArchive?
    /// The members that have left or were removed, according to any node at any time.
    var formerMembers: Set<NodeID> = []
    /// A fingerprint of each key's owners and holders at the last check.
    var fingerprints: [UInt64] = []
    var losses = LossTimes()
    /// When the faults ended, in nanoseconds.
    var faultsEnded = Int64.max
    /// The results of the final reads, by key.
    var audited: [Object?] = []
    var auditedKeys: [Bool] = []
    /// See ``RunOutcome/furtherChecks``.
    var furtherChecks: [String] = []
    /// What the last steps have found that switches a rule off (``RulesInForce``).
    var hasTooFewRequestsForGoodput: Bool = false
    var isReapingBlocked: Bool = false

    /// The maximum time for the start of the cluster, and for coming to rest, in nanoseconds.
    private static let startLimit: Int64 = 300 * FaultInjector.second
    static let restLimit: Int64 = 600 * FaultInjector.second
    static let recoveryTime: Int64 = 20 * FaultInjector.second

    /// Creates a run.
    package convenience init(_ options: RunOptions) {
        self.init(options) { _ in }
    }

    /// Creates a run whose clients differ from those that the seed draws.
    ///
    /// The seed determines everything: the cluster, its clients, the classes of faults and their rates
    /// (`FaultOptions`), and the seeds of the world, the workload and the fault injector. Another order of these draws
    /// gives each seed another run, as does any change of a protocol.
    init(_ options: RunOptions, adjust: (inout WorkloadOptions) -> Void) {
        var options: RunOptions = options
        let sites: RunSites? = RunSites.draw(for: &options)
        self.options = options
        listing = ListingClient(seed: options.seed)
        var generator = SeededGenerator(seed: options.seed)
        var cluster = Self.drawCluster(for: options, using: &generator)
        sites?.adjust(&cluster)
        var load = Self.drawClients(of: cluster, seed: options.seed, using: &generator)
        sites?.adjust(&load)
        races = options.isRacing ? Races(options, cluster: &cluster, load: &load) : nil
        adjust(&load)
        var faults = FaultOptions(drawing: options.faults, isEach: options.areFaultsFixed, seed: generator.next())
        sites?.adjust(&faults)
        if faults[.evict] > 0 { cluster.evictAfter = .seconds(5 << Int(options.seed % 3)) }
        cluster.firstEvictionFactor = 1 + Int(options.seed % 2)
        world = World(options: cluster, seed: generator.next())
        clientSide = ClientSide(of: world)
        atomic = options.isAtomic ? AtomicClients(options, in: world) : nil
        feeds = options.hasFeeds ? FeedClients(in: world, seed: options.seed) : nil
        switch (options.hasGroups ? atomic : nil, options.hasTables) {
        case (nil, _): (groups, tables) = (nil, nil)
        case (let atomic?, false):
            (groups, tables) = (ClusterGroups(in: world, beside: atomic, seed: options.seed), nil)
        case (let atomic?, true): (groups, tables) = (nil, ClusterTables(in: world, beside: atomic, for: options))
        }
        let omissions = options.omissions
        workload = Workload(load, replicas: sites?.home == nil ? cluster.ring.replicas : 3, seed: generator.next()) {
            client, turn in
            omissions.contains(turn, of: .client(client))
        }
        let nodes = min(max(options.nodes, 1), 12)
        injector = FaultInjector(
            faults, length: Int64(options.seconds) * FaultInjector.second, hosts: nodes, omissions: omissions,
            seed: generator.next())
        // Each node that cannot reach the others accepts up to the limit, and two nodes may join.
        answers.siblingLimit = min(answers.siblingLimit, cluster.siblingLimit * (nodes + 2))
        sampler = generator.split()
        world.trace.printer = options.tracer
        if options.hasArchive, let tables { archive = WorldArchive(in: self, beside: tables.users) }
    }

    /// Runs until the end, or until a rule is broken.
    package func run() -> RunOutcome {
        var violation: Violation?
        do throws(Violation) {
            // The numbers are those of the steps on the module's page.
            try startCluster()  // 3
            try runLoadWithFaults()  // 4
            try recover()  // 5
            try comeToRest()  // 6
            try endRun(if: races?.check(workload.history))
            try finishAtomicKeys()
            try groups?.audit(in: self)
            try tables?.audit(in: self)
            try awaitRepair()
            try readEverything()
            try checkFinalState()  // 7
            try finishFeeds()
            try divergeAndRepair()  // 8
            try reapAll()  // 9
            try readAtomicKeys()  // 10: once more, because reaping must not have changed them
            try checkAtomicCalls()
            try RecordGrowth(in: ScriptedCluster(in: world)).check()
        } catch {
            violation = error
            violation?.story = story(of: error)
        }
        let drill: (name: String, violation: Violation)? = violation == nil ? runDrills() : nil
        var marks = world.marks
        marks.merge(Marks(workload.counts))
        if let atomic { marks.atomic.count(atomic.workload.keys, judgedUntil: atomic.checker.end) }
        if let own = groups?.marks ?? tables?.marks { marks.groups = own }
        if let archive { marks.archive = archive.marks }
        return RunOutcome(
            options: options, faults: injector.options, violation: violation ?? drill?.violation,
            seconds: Double(world.now) / 1e9,
            events: world.trace.eventCount, traceHash: world.trace.hash.value,
            operations: workload.history.operations.count,
            parts: injector.parts + workload.activeClients.map { (.client($0), workload.turns(of: $0)) }
                + (atomic?.parts ?? []),
            marks: marks, failedDrill: drill?.name, furtherChecks: furtherChecks,
            exceptions: rules.exceptions,
            drawn: Self.describe(world.options, workload.options))
    }

    /// Returns the events that have led to a violation: those of its key, or else the state of the cluster.
    private func story(of violation: Violation) -> [String] {
        let incidents = world.trace.incidents
        if let key = workload.history.keys.first(where: { $0.name == violation.key }) {
            return Story.lines(leadingTo: violation, workload.history, incidents: incidents)
                + Story.copies(of: key.key, world)
        }
        if let key = atomic?.workload.keys.first(where: { $0.name == violation.key }) {
            return key.story(of: violation, incidents: incidents) + Story.copies(of: key.key, world)
                + (violation.invariant == .goodput ? Story.states(of: world) : [])
        }
        return violation.story + Story.states(of: world)
    }

    // MARK: - Phases

    private func startCluster() throws(Violation) {
        races?.arrangeLinks(in: world)
        do throws(StorageFailure) {
            try world.add(joining: nil)
            for _ in 1..<max(options.nodes, 1) {
                try world.add(joining: world.invitation(from: 0))
            }
        } catch {
            throw Violation(.starts, "a node does not start on an empty disk: \(error)")
        }
        guard try run(for: Self.startLimit, until: membersAgree) else {
            throw Violation(
                .membershipConverges, "the cluster has not started within \(Duration.nanoseconds(Self.startLimit))")
        }
    }

    private func runLoadWithFaults() throws(Violation) {
        let clients: [(name: String, areOn: Bool)] = [
            ("atomic operations", options.isAtomic), ("listings", options.isListing), ("feeds", options.hasFeeds),
            ("groups", groups != nil), ("tables", tables != nil), ("the archive", archive != nil),
            ("races", races != nil),
        ]
        furtherChecks = clients.filter(\.areOn).map(\.name)
        workload.start(in: clientSide)
        if let atomic { atomic.workload.start(in: atomic) }
        world.after(FaultInjector.second, .check)
        if options.isListing { world.after(0, .listingTurn) }
        feeds?.start(keys: workload.history.keys)
        if let groups { groups.clients.start(in: groups) }
        tables?.users.start()
        archive?.start()
        injector.begin(in: world)
        if options.isReaping, injector.options[.replay] > 0 { world.lateCopies = LateCopies(seed: ~options.seed) }
        let began = world.now
        if options.partitionDays > 0 { try partitionForDays() }
        // A long partition or pause extends the run.
        while world.now < began + injector.length {
            try run(for: began + injector.length - world.now)
        }
    }

    /// Ends all faults, lets the clients go on for some time, stops them, and checks their goodput.
    private func recover() throws(Violation) {
        injector.end(in: world)
        archive?.users.faults.end()
        world.lateCopies = nil
        // With pages, the slowest stores are overloaded, and each step of a recovery waits a second in their queues.
        if options.hasGroups { world.speedUpSmallCommits() }
        faultsEnded = world.now
        feeds?.isHurried = true
        try run(for: Self.recoveryTime)
        workload.isStopped = true
        try run(for: workload.options.timeout + FaultInjector.second)
        try endRun(if: checkGoodput() ?? checkListingGoodput())
    }

    /// Runs until a partition of days is nearly over. Clients rest for most of it, because the time that the checkers
    /// take grows with the square of the requests.
    private func partitionForDays() throws(Violation) {
        let margin = 30 * FaultInjector.second
        try run(for: injector.requestedLength / 2)
        let time = injector.partition(world, days: options.partitionDays)
        try run(for: margin)
        (workload.isStopped, injector.isResting) = (true, true)
        try run(for: time - 2 * margin)
        (workload.isStopped, injector.isResting) = (false, false)
        workload.start(in: clientSide)
        if let atomic {
            atomic.workload.isStopped = false
            atomic.workload.start(in: atomic)
        }
    }

    private func comeToRest() throws(Violation) {
        guard try run(for: Self.restLimit, until: membersAgree) else {
            throw Violation(.membershipConverges, "the members do not all see each other after the faults")
        }
        guard try run(for: Self.restLimit, until: isAliveInGossip) else {
            throw Violation(
                .membershipConverges, "the gossip of a node considers a running member dead after the faults")
        }
        try pauseReaping()
        var hasRested = try run(for: Self.restLimit, until: isAtRest)
        if !hasRested, injector.acceptLoss(in: world), try run(for: Self.restLimit, until: isAtRest) {
            // That has restarted a node, which ends its pause.
            try pauseReaping()
            hasRested = try run(for: Self.restLimit, until: isAtRest)
        }
        guard hasRested else {
            throw Violation(.comesToRest, "the cluster does not come to rest after the faults")
        }
        try endRun(if: checkDelivery())
    }

    /// Reads every key, and waits for the repairs that this causes.
    private func readEverything() throws(Violation) {
        try audit()
        try readAtomicKeys()
        // Repairs that are in flight do not count as work of any node.
        try run(for: FaultInjector.second)
        guard try run(for: Self.restLimit, until: isAtRest) else {
            throw Violation(.comesToRest, "the cluster does not come to rest after the final reads")
        }
    }

    /// Reads every key from all of its owners.
    private func audit() throws(Violation) {
        audited = Array(repeating: nil, count: workload.history.keys.count)
        auditedKeys = Array(repeating: false, count: workload.history.keys.count)
        for key in workload.history.keys.indices {
            // Each attempt goes through another node.
            for attempt in 0...max(world.running.count, 4) where !auditedKeys[key] {
                let running = world.running
                workload.audit(key, at: running[(key + attempt) % running.count], in: clientSide)
                _ = try run(for: workload.options.timeout + FaultInjector.second) { $0.workload.isIdle }
            }
            guard auditedKeys[key] || isLost(workload.history.keys[key].key) else {
                throw Violation(
                    .goodput, "a key cannot be read from all owners after the faults",
                    key: workload.history.keys[key].name)
            }
        }
    }

    private func checkFinalState() throws(Violation) {
        let limit = world.options.siblingLimit
        for (key, history) in workload.history.keys.enumerated() {
            // Any key may reach a low limit. Few reach the default, and their reads show it.
            let mayReachLimit = limit < SiblingLimits().siblings || history.mostSiblings >= limit / 2
            let checker = FinalChecker(disksLost: injector.disksLost, siblingLimit: mayReachLimit ? limit : .max)
            try endRun(if: checker.check(audited[key], of: history))
        }
        try endRun(if: ClusterChecker(world: world).checkCopies() ?? checkLinearity())
    }

    /// Runs the drills that belong to this run, each in clusters of its own. Returns the first violation.
    private func runDrills() -> (name: String, violation: Violation)? {
        guard options.isReaping, !options.isRacing else { return nil }
        let (seed, tracer, isDrawn) = (options.seed, options.tracer, !options.areFaultsFixed)
        let hasStreams = options.usesStreams
        let drills: [(name: String, isDue: Bool, run: () -> Violation?)] = [
            (
                "damage", injector.options[.rot] > 0 || injector.options[.unreadable] > 0,
                { DamageDrill(seed: seed, usesCommand: seed % 2 == 1, tracer: tracer).run() }
            ),
            ("races", injector.options.kinds.isEmpty || isDrawn && seed % 3 == 1, { Races.drill(after: self.options) }),
            ("a cut", isDrawn, { CutDrill(seed: seed).run() }),
            ("security", isDrawn, { SecurityDrill(seed: seed, tracer: tracer).run() }),
            ("sites", isDrawn, { SiteDrill(seed: seed, tracer: tracer).run() }),
            ("empty volumes", isDrawn, { EmptyVolumeDrill(seed: seed).run() }),
            ("a returning member", isDrawn, { ReturnDrill(seed: seed).run() }),
            ("a sick member", options.hasGroups, { SickMemberDrill(seed: seed).run() }),
            ("groups", groups != nil, { GroupDrill(seed: seed).run() }),
            ("a long absence", groups != nil, { AbsenceDrill(seed: seed).run() }),
            ("the last disk", groups != nil, { LastDiskDrill(seed: seed).run() }),
            ("tables", tables != nil, { TableDrill(hasStreams: hasStreams, seed: seed).run() }),
            ("lost pages", tables != nil, { LossDrill(hasStream: hasStreams && seed % 3 == 0, seed: seed).run() }),
            ("lost partitions", tables != nil, { LostPartitionDrill(seed: seed).run() }),
            ("full disks", tables != nil, { DrainDrill(filling: .disks, hasStream: hasStreams, seed: seed).run() }),
            ("full memory", tables != nil, { DrainDrill(filling: .memory, seed: seed).run() }),
            ("the standby", tables != nil, { StandbyDrill.run(seed: seed, tracer: tracer) }),
            ("races of early expiry", options.hasCache, { CacheScript(seed: seed).run() }),
            ("caches", options.hasCache, { CacheDrill(seed: seed, tracer: tracer).run() }),
            // The seed also chooses the kind of load, so this period has no factor in common with their number.
            ("load", isDrawn && seed % 7 == 5, { LoadDrill(seed: seed, tracer: tracer).run() }),
            ("backups", isDrawn && seed % 4 == 3, { BackupDrill(seed: seed, tracer: tracer).run() }),
        ]
        // Runs without an archive have all other drills, which would take most of the time.
        let ofArchive = [
            (name: "the archive", isDue: true, run: { ArchiveDrill(seed: seed).run() }),
            (name: "the archive's health", isDue: true, run: { HealthDrill(seed: seed).run() }),
        ]
        for drill in archive == nil ? drills : ofArchive where drill.isDue {
            furtherChecks.append("the drill for \(drill.name)")
            if let violation = drill.run() { return (drill.name, violation) }
        }
        return nil
    }

    /// Ends the run if a checker has found a violation.
    func endRun(if violation: Violation?) throws(Violation) {
        if let violation {
            throw violation
        }
    }
}
