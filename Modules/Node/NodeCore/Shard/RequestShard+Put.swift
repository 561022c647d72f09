import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines
import Storage

/// The beginning of a write: the choice of its coordinator, and the local store, which gives the write its dot.
extension RequestShard {
    /// Begins a write: coordinates it, or forwards it to the coordinator.
    mutating func beginPut(
        _ request: WriteRequest, from caller: Caller, began: Instant, deadline: Instant, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        let token = view.ring.tokenSpace.token(of: request.key)
        var plan = ReplicaPlan(view: view, token: token, down: down)
        let options: RequestOptions = request.options
        if !plan.map.owners.isEmpty,
            let flaw = options.flawOfWrite(
                owners: plan.map.owners.count, isDurable: configuration.isDurable)
        {
            failClient(KeyFailure(flaw), caller, into: &effects)
            return
        }
        let first: Int? = chooseCoordinator(of: &plan, besides: [], isSloppy: options.sloppy, at: now)
        let isOutOfTurn = first.map { goesOutOfTurn(request, token: token, under: plan, before: $0, at: now) } ?? false
        let put = ReceivedPut(
            request: request, caller: caller, token: token, began: began, deadline: deadline, latest: deadline,
            isFromPeer: false, isOutOfTurn: isOutOfTurn)
        if let operation = request.operation, let failure = view.refusal(of: operation) {
            return fail(failure, put, at: now, into: &effects)
        }
        if let refusal = view.refusalOfGroups, ClosedKeys.contains(put.key) {
            return fail(.invalid(refusal), put, at: now, into: &effects)
        }
        if !view.discardsPages, put.buriesHead, let refusal = Capabilities.pageDiscards.refusal(by: view.ring.members) {
            return fail(.invalid("a lost root record cannot be replaced yet: \(refusal)"), put, at: now, into: &effects)
        }
        guard let chosen = isOutOfTurn ? plan.ownPosition : first else {
            if PlantedBug.tooFewNodesAreWaitedFor.isPlanted { return }
            return fail(unavailable(options, plan), put, at: now, into: &effects)
        }
        if plan.node(at: chosen) == view.own {
            coordinate(put, plan, as: chosen, at: now, into: &effects)
        } else {
            forward(put, plan, to: chosen, at: now, into: &effects)
        }
    }

    /// Coordinates a write on this node, which has the position `own` in the plan.
    ///
    /// - Parameters:
    ///   - rejectedBy: The nodes that were asked to coordinate the write before, and rejected it.
    ///   - recovered: What the other replicas have of the key, if the local copy is damaged, and a generation
    ///     from before they were asked.
    mutating func coordinate(
        _ put: ReceivedPut, _ plan: ReplicaPlan, as own: Int, rejectedBy: PositionSet = [],
        recovered: (object: Object, generation: ReapGeneration)? = nil,
        at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        let request: PutRequest
        switch put.request {
        case .plain(let plain):
            request = plain
        case .atomic(let command):
            let work = SubmittedWork(put: put, plan: plan, own: own, rejectedBy: rejectedBy)
            return submit(command.operation, work, at: now, into: &effects)
        }
        let generation: ReapGeneration = recovered?.generation ?? view.generation
        var work = PutWork(
            put: put, generation: generation, plan: plan, own: own,
            coordination: coordination(of: put.options, plan, own: own),
            rejectedBy: rejectedBy)
        work.fallbackTime = min(put.deadline, now.advanced(byNanoseconds: configuration.fallbackDelay))
        var alarm: Instant = work.fallbackTime
        if put.isOutOfTurn, let time = awaitFirstOwner(&work, at: now) { alarm = min(time, alarm) }
        guard let slot = puts.insert(consume work, alarm: alarm) else {
            fail(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), put, at: now, into: &effects)
            return
        }
        // The first step does nothing, unless too few replicas can be reached. Then the put fails at once.
        applyPutStep(puts.change(slot) { $0.coordination.begin() }, of: slot, at: now, into: &effects)
        guard puts.contains(slot) else { return }
        var write: ClientWrite = put.localWrite(request, recovered: recovered?.object, under: generation)
        if put.deletesPage, view.discardsPages, !PlantedBug.deadPageLeavesTombstone.isPlanted { write.stage = .discard }
        effects.emit(.store(CallID(.puts, slot, position: own), .write(write)))
        reportIfNotOwner(put.token, into: &effects)
    }

    /// Coordinates a second write (``UnseenReports``), under the current view. No other node can take it over.
    mutating func coordinate(second put: ReceivedPut, at now: Instant, into effects: inout Effects<RequestEffect>) {
        var plan = ReplicaPlan(view: view, token: put.token, down: down)
        guard let own = plan.addOwnPosition(down: down) else {
            fail(unavailable(put.options, plan), put, at: now, into: &effects)
            return
        }
        coordinate(put, plan, as: own, at: now, into: &effects)
    }

    /// Handles the local store's result: the object with the new dot, which is now sent to the other replicas, or the
    /// reason why the store rejected the write.
    mutating func putPrepared(
        _ call: CallID, _ operation: PreparedOperation, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard let (own, hasDot) = puts.read(call.slot, { ($0.own, $0.local.hasDot) }), own == call.position else {
            return
        }
        if hasDot { return restartedPutPrepared(call, operation, at: now, into: &effects) }
        switch operation {
        case .written(let object, let dot):
            renewAlarmIfLate(ofPut: call.slot, at: now)
            let step = puts.change(call.slot) { work in
                work.local = .prepared((object, dot))
                return work.coordination.prepared()
            }
            applyPutStep(step, of: call.slot, at: now, into: &effects)
            if PlantedBug.coordinatorCountsItselfTooEarly.isPlanted {
                let isDurable = configuration.isDurable
                let step = puts.change(call.slot) { $0.coordination.acknowledge($0.own, isDurable: isDurable) }
                applyPutStep(step, of: call.slot, at: now, into: &effects)
            }
        case .refused(let refusal):
            if let work = puts[call.slot] { putRefused(call, work, refusal, at: now, into: &effects) }
        case .accepted, .partitionDirtied:
            break
        }
    }

    /// Gives the replicas the whole fallback delay if it has passed before they get the write. Without a new alarm, no
    /// fallback would take the place of a silent replica.
    private mutating func renewAlarmIfLate(ofPut slot: SlotID, at now: Instant) {
        let delay: Int64 = configuration.fallbackDelay
        guard let (began, deadline) = puts.read(slot, { ($0.put.began, $0.put.deadline) }),
            now >= began.advanced(byNanoseconds: delay)
        else { return }
        let time: Instant = min(deadline, now.advanced(byNanoseconds: delay))
        let isAwaiting: Bool? = puts.change(slot) { work in
            work.fallbackTime = time
            return work.coordination.isAwaiting
        }
        puts.setAlarm(isAwaiting == true ? now : time, of: slot)
    }

    /// Handles the local store's rejection of a write.
    private mutating func putRefused(
        _ call: CallID, _ work: PutWork, _ refusal: StoreRefusal, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        switch refusal {
        case _ where work.put.isSecond:
            puts.remove(call.slot)
            let failure = Self.failure(for: refusal, of: work.put.key, retryAfter: configuration.retryAfterMilliseconds)
            fail(failure, work.put, at: now, into: &effects)
        case _ where work.put.isOutOfTurn:
            // Usually the key has a register. Any other reason is for the first owner to judge too.
            puts.remove(call.slot)
            orderedKeys.insert(work.put.token, at: now)
            beginPut(
                work.put.request, from: work.put.caller, began: work.put.began, deadline: work.put.deadline, at: now,
                into: &effects)
        case .tooLate where work.put.isFromPeer:
            puts.remove(call.slot)
            effects.emit(.answerPeer(.tooLate(time(at: now)), to: work.put.caller))
        case .storage(.damaged):
            // The local copy is damaged, so read those of the other replicas first.
            let read = GetRequest(key: work.put.key, options: RequestOptions())
            let deadline = min(work.put.deadline, now.advanced(byNanoseconds: 2 * configuration.fallbackDelay))
            beginGet(read, for: .write(call.slot), began: now, deadline: deadline, at: now, into: &effects)
        default:
            puts.remove(call.slot)
            let failure = Self.failure(for: refusal, of: work.put.key, retryAfter: configuration.retryAfterMilliseconds)
            if refusal.isLocal, !work.put.isFromPeer {
                // The store of this node is out of service, but other nodes may be able to take the write.
                let forward = ForwardWork(
                    put: work.put, plan: work.plan, current: work.own, tried: work.rejectedBy, refusal: failure)
                coordinateElsewhere(forward, at: now, into: &effects)
            } else {
                fail(failure, work.put, at: now, into: &effects)
            }
        }
    }

    /// Retries a write that failed because the local copy is damaged, now with what the other replicas have of the key.
    ///
    /// - Parameter failure: Why the read of the other replicas failed, if too few of them have answered.
    mutating func retryPut(
        _ slot: SlotID, recovered: Object?, failure: KeyFailure?, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        guard let work = puts[slot], !work.coordination.hasReplied else { return }
        puts.remove(slot)
        let put = work.put
        if let failure, put.request.dependsOnValue {
            // Without their copies, this node cannot check the precondition.
            fail(failure, put, at: now, into: &effects)
            return
        }
        guard agrees(work.plan.placement, about: put.token) else {
            if put.isFromPeer {
                // The node that forwarded the write looks for another coordinator.
                fail(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), put, at: now, into: &effects)
            } else {
                beginPut(
                    put.request, from: put.caller, began: put.began, deadline: put.deadline, at: now, into: &effects)
            }
            return
        }
        // This uses a new call ID, because the store may still report the commit of the first attempt's batch.
        coordinate(
            put, work.plan, as: work.own, rejectedBy: work.rejectedBy,
            recovered: (recovered ?? Object(), work.generation), at: now,
            into: &effects)
    }

    /// Returns the state of a write that this node coordinates, before its first step.
    func coordination(of options: RequestOptions, _ plan: ReplicaPlan, own: Int) -> PutCoordination {
        let requirement = requirement(of: options, plan)
        if PlantedBug.strictWriteCountsFallbacks.isPlanted {
            return PutCoordination(map: plan.map, requirement: requirement, isSloppy: true, own: own)
        }
        return PutCoordination(
            map: plan.map, requirement: requirement, isSloppy: options.sloppy, own: own)
    }

    private func requirement(of options: RequestOptions, _ plan: ReplicaPlan) -> QuorumRequirement {
        QuorumRequirement.write(
            options.write ?? configuration.write, primaries: options.primaryWrite,
            durable: options.durableWrite, map: plan.map)
    }

    func unavailable(_ options: RequestOptions, _ plan: ReplicaPlan) -> KeyFailure {
        .unavailable(
            required: requiredCount(of: options, plan), available: 0, missing: plan.members(at: plan.map.owners),
            outcome: .notApplied)
    }

    /// Returns the number of acknowledgements that a write needs, for failures.
    func requiredCount(of options: RequestOptions, _ plan: ReplicaPlan) -> Int {
        max(requirement(of: options, plan).owners, 1)
    }

    static func failure(for refusal: StoreRefusal, of key: ByteBuffer, retryAfter: Int) -> KeyFailure {
        switch refusal {
        case .preconditionFailed: .preconditionFailed
        case .overLimit(.tooManySiblings(let limit)): .tooManySiblings(limit: limit)
        case .overLimit(.valueTooLarge(let limit)), .overLimit(.objectTooLarge(let limit)),
            .overLimit(.contentTypeTooLong(let limit)):
            .tooLarge(limit: limit)
        case .overLimit(.contextTooLarge(let limit)):
            .invalid("with this context, that of the key would exceed \(limit) entries")
        case .busy, .tooLate, .otherGeneration, .suspended: .busy(retryAfterMilliseconds: retryAfter)
        case .storage(let failure) where failure.isLackOfRoom && ClosedKeys.contains(key):
            .full(failure.description, outcome: .notApplied)
        case .storage(let failure): .storage(failure.description, outcome: .notApplied)
        }
    }
}

extension StoreRefusal {
    /// Whether the reason is the state of this node's store, and may last.
    fileprivate var isLocal: Bool {
        if case .storage = self { true } else { self == .suspended }
    }
}
