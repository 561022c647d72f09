import Coordinator
import Histories
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualTime

/// The event loop of a run.
extension Simulation {
    /// Runs for some time, or until a condition holds. Returns whether it does.
    @discardableResult
    func run(
        for duration: Int64, until isReached: (Simulation) -> Bool = { _ in false }
    ) throws(Violation) -> Bool {
        let end = world.now + duration
        // The conditions are more expensive than events, so they are checked only every 50 ms.
        var nextLook = world.now
        while true {
            if world.now >= nextLook {
                if isReached(self) {
                    return true
                }
                nextLook = world.now + 50 * FaultInjector.millisecond
            }
            guard let next = world.schedule.popFirst(until: end) else {
                world.now = end
                return isReached(self)
            }
            world.now = max(world.now, next.time)
            try handle(next.event)
            try finishEvent()
        }
    }

    /// Judges what the nodes have done during an event, and lets the operator and the clients react to it.
    private func finishEvent() throws(Violation) {
        try endRun(if: world.evidence.violation)
        if !world.evidence.removals.isEmpty { try judgeAndExcuseRemovals() }
        if !world.evidence.handoverEvents.isEmpty { try endRun(if: checkHandovers()) }
        if quarantine.isWaiting { try endRun(if: quarantine.check(workload.history, in: world)) }

        let hasRingChanged = world.evidence.hasRingChanged
        if hasRingChanged { reactToRing() }
        world.evidence.hasRingChanged = false
        losses.noteFaults(of: injector, at: world.now)
        restartEndedProcesses()

        // These rules depend on the former members and the losses.
        if hasRingChanged { try endRun(if: checkMovedPartitions()) }
        try endRun(if: world.evidence.lateWrites.check(workload.history))
    }

    /// Notes the members that a new ring has lost, and lets the operator react to it.
    private func reactToRing() {
        noteFormerMembers()
        injector.retireRemovedNodes(in: world)
        injector.cancelTooLate(in: world)
    }

    /// Schedules the restart of each process that has ended, whatever the cause, and tells its clients.
    private func restartEndedProcesses() {
        guard !world.ended.isEmpty else { return }
        for (host, life) in world.ended {
            world.after(FaultInjector.millisecond, .clientsLost(host: Int32(host), life: life))
            injector.scheduleRestart(of: world.hosts[host], in: world)
        }
        world.ended.removeAll(keepingCapacity: true)
    }

    /// Handles the next event of the schedule: of the world, a client, a fault or the regular checks.
    private func handle(_ event: consuming WorldEvent) throws(Violation) {
        if let atomic {
            try endRun(if: atomic.checkVote(in: event))
            keepInStep(atomic)
        }
        switch consume event {
        case .cluster(let event):
            world.handleClusterEvent(event)
        case .client(let event):
            try handleClient(event)
        case .fault(let kind):
            injector.inject(kind, in: world)
            if injector.hasLongPartition || injector.hasLongPause {
                workload.slowdown = 32
            }
        case .remedy(let remedy):
            injector.remedy(remedy, in: world)
        case .check:
            try tick()
        }
    }

    private func handleClient(_ event: ClientEvent) throws(Violation) {
        if let atomic, try handle(event, for: atomic) { return }
        switch event {
        case .reply(let operation, let response):
            try reply(operation, response)
        case .clientsLost(let host, let life):
            workload.nodeStopped(Int(host), life: life, in: clientSide)
        case .giveUp(let operation):
            try giveUp(operation)
        case .turn(let client):
            workload.handle(.turn(client: client), in: clientSide)
        case .feedTurn(let turn, let client):
            feeds?.take(turn: turn, of: client)
        case .queried(let number, let answer) where number >= WorldArchive.firstQuery:
            archive?.receive(answer, to: number)
        case .queried(let number, let answer):
            try endRun(if: check(answer, to: number))
        case .groupTurn(let client):
            groups?.takeTurn(of: client)
            tables?.takeTurn(client)
        case .groupOutcome(let outcome, let request):
            try groups?.receive(outcome, of: request)
            tables?.receive(outcome, of: request)
        case .listingTurn:
            requestPage()
        case .listed(let request, let response):
            try endRun(if: checkPage(response, to: request))
        }
    }

    /// Does what is due once a second: an operator's rounds, the regular checks, compaction, and very late messages.
    private func tick() throws(Violation) {
        if let atomic { provokeDuel(atomic) }
        if !injector.isOver { races?.tick(in: world) }
        supervise()
        if !injector.isResting {
            try endRun(if: checkRegularly() ?? archive?.users.inspector.violation)
            if groups != nil { try endRun(if: KeptStateChecker(world: world).check(GroupClients.names)) }
            if options.isListing || options.hasFeeds || options.hasArchive {
                for host in world.hosts where host.busyUntil <= world.now {
                    host.node?.reader.buildKeyTables(byteLimit: 1)
                }
            }
            let lackOfRoom = world.compactAll()
            try endRun(if: lackOfRoom)
        }
        for (frame, host) in world.lateCopies?.draw() ?? [] where world.hosts[host].node != nil {
            world.connections.inject(frame, into: world.hosts[host])
        }
        world.after(FaultInjector.second, .check)
    }

    /// Lets the operator look after bad disks and removed nodes, and notes who could be evicted.
    private func supervise() {
        injector.superviseBadDisk(in: world)
        injector.restartUnreadStores(in: world)
        injector.retireRemovedNodes(in: world)
        if world.options.evictAfter != nil { world.evidence.evictions.sample(world.hosts, at: world.now) }
    }

    /// Records the owners and holders that the coordinator of an acknowledged write knew, and how many copies there
    /// must be.
    private func noteReplicas(of write: Int, at operation: Operation, in known: HashRing?, or merged: HashRing?) {
        let token = workload.history.keys[operation.key].token
        if let known {
            workload.history.keys[operation.key].writes[write].replicas =
                known.replicas(of: known.partition(of: token)).map { known.members[Int($0)].id }
        }
        if let ring = known ?? merged {
            // There may be fewer owners than N.
            let owners = ring.replicas(of: ring.partition(of: token)).ownerCount
            let copies = (operation.options.write ?? .quorum).resolved(owners: owners)
            workload.history.keys[operation.key].writes[write].copies = min(
                copies, workload.history.keys[operation.key].writes[write].copies)
        }
    }

    /// Passes a response to its client, and checks it: by the history, and by the copies at the nodes if it
    /// acknowledges a write.
    private func reply(_ number: Int, _ response: KeyResponse) throws(Violation) {
        let operation = workload.history.operations[number]
        let reading = world.evidence.clockReadings.removeValue(forKey: number)
        guard workload.handle(response, to: number, in: clientSide) else { return }
        if case .write(let write) = operation.kind {
            workload.history.keys[operation.key].writes[write].hasComparedClocks =
                world.evidence.lastUncomparedClock < operation.began
        }
        losses.noteOlderCopies(in: world, after: injector)
        try checkAnswer(response, to: number, operation, seen: reading)
        if case .written(let dot, _) = response, case .write(let write) = operation.kind {
            let ring = world.mergedRing
            noteReplicas(of: write, at: operation, in: world.ring(ofMakerOf: dot), or: ring)
            try checkCopies(of: write, at: operation, in: ring)
        }
        if operation.client == workload.auditor { noteFinalRead(response, to: operation) }
    }

    /// Judges a response by the history.
    private func checkAnswer(
        _ response: KeyResponse, to number: Int, _ operation: Operation, seen reading: ExpiryChecker.ClockReading?
    ) throws(Violation) {
        answers.isRegular = rules.readsAreRegular
        answers.keepsSessions = rules.sessionsHold
        try endRun(if: answers.check(response, to: number, in: &workload.history))
        try endRun(if: checkReaped(response, to: operation))
        if let reading {
            try endRun(if: ExpiryChecker().check(response, to: operation, seen: reading, in: &workload.history))
        }
    }

    /// Checks that the nodes have the copies of a write that was just acknowledged.
    private func checkCopies(of write: Int, at operation: Operation, in ring: HashRing?) throws(Violation) {
        let copies = copies(of: workload.history.keys[operation.key])
        try endRun(if: copies.check(write) ?? copies.checkHolders(of: write, in: ring))
        if rules.newHoldersHaveAll { try endRun(if: copies.checkNewHolders(of: write, in: ring)) }
    }

    /// Keeps the result of a read at the end of the run, for `checkFinalState`.
    private func noteFinalRead(_ response: KeyResponse, to operation: Operation) {
        switch response {
        case .found(let object):
            audited[operation.key] = object
            auditedKeys[operation.key] = true
        case .absent:
            auditedKeys[operation.key] = true
        case .written, .returned, .failed:
            break
        }
    }

    /// Ends a request without a response.
    private func giveUp(_ number: Int) throws(Violation) {
        let operation = workload.history.operations[number]
        guard operation.outcome == .pending else { return }
        workload.giveUp(number, in: clientSide)
        let key = workload.history.keys[operation.key].name
        try checkSilence(of: world.hosts[operation.node], operation.life, since: operation.began, key: key)
    }

    /// Checks that a host which has not answered a request has stopped or was busy.
    func checkSilence(of host: SimulatedHost, _ life: UInt32, since began: Int64, key: String) throws(Violation) {
        if host.life == life, host.node != nil, host.lastBusy < began, host.eventCost == 0 {
            throw Violation(
                .answeredInTime, "host \(host.index) has not answered a request, although it was not busy", key: key)
        }
    }
}
