import Causality
import Consensus
import Coordinator
import Gossip
import NodeControl
import NodeRequests
import PlantedBugs
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Storage

extension SingleThreadedNode {
    func executeShardEffects(_ index: Int, into effects: inout Effects<NodeEffect>) {
        shardEffects.drain { execute($0, ofShard: index, into: &effects) }
    }

    private func execute(_ effect: AtomicEffect, ofShard index: Int, into effects: inout Effects<NodeEffect>) {
        switch effect {
        case .submit(let submission):
            inbox.emit(.atomic(submission.shard(of: shards.count), .submitted(submission)))
        case .respond(let response, let origin):
            inbox.emit(.atomic(origin.shard, .responded(response, to: origin)))
        case .send(let exchange, let node, let call):
            effects.emit(
                .ask(question(.consensus, call.rawValue) { exchange.encode(into: &$0) }, of: node, lane: index))
        case .answer(let reply, .connection(let connection, let requestID)):
            answer(.consensus, .reply, requestID, over: connection, into: &effects) { reply.encode(into: &$0) }
        case .answer(_, .client), .countAttempt:
            break
        case .store(let task):
            storage.submit(task, ofShard: index, into: &inbox)
        case .run(let run, let call):
            begin(.run(run, call, shard: index), at: now, into: &effects)
        case .storeHasForgotten(let count):
            inbox.emit(.storeHasForgotten(count))
        }
    }

    private func execute(
        _ effect: consuming RequestEffect, ofShard index: Int, into effects: inout Effects<NodeEffect>
    ) {
        switch consume effect {
        case .reply(let response, .client(let client)) where client & HostedQueries.getBit != 0:
            inbox.emit(.query(.got(response, number: client ^ HostedQueries.getBit)))
        case .reply(let response, .client(let client)) where groups != nil && client & HostedGroups.callBit != 0:
            groups?.post(response, client: client)
        case .reply(let response, .client(let client)):
            effects.emit(.reply(response, client: client))
        case .reply(let response, .connection(let connection, let requestID)):
            answer(.request, .reply, requestID, over: connection, into: &effects) {
                response.encode(into: &$0)
            }
        case .answerPeer(let response, .connection(let connection, let requestID)):
            if bundles?.add(response, to: requestID, over: connection, &effects) == true { return }
            answer(.replica, .reply, requestID, over: connection, into: &effects) {
                response.encode(into: &$0)
            }
        case .answerPeer(_, .client):
            break
        case .send(let request, let node, let call):
            if bundles?.add(request, to: node, call: call, shard: index, &effects) == true { return }
            let frame = question(.replica, call.rawValue) { request.encode(into: &$0) }
            effects.emit(.ask(frame, of: node, lane: index))
        case .load(let call, let token, let key, let known):
            if let known, store.reader.has(known, at: token) { return inbox.emit(.shard(index, .matched(call))) }
            let rarity = configuration.slowReadRarity
            if rarity > 0, generator.chance(1, in: rarity) {
                effects.emit(.begin(NodeTask(work: .load(call, shard: index, token: token, key: key))))
            } else {
                inbox.emit(.shard(index, .loaded(call, load(token: token, key: key))))
            }
        case .store(let call, let operation):
            storage.submit(operation, call, ofShard: index, into: &inbox)
        case .exchangeNeeded(let node):
            inbox.emit(.control(.exchangeNeeded(with: node)))
        case .paceTransfers:
            inbox.emit(.control(.requestsServed))
        case .followUp:
            break
        case .transferNeeded(let cause):
            inbox.emit(.control(.transfer(TransferEvent(cause))))
        case .observe(let observation):
            effects.emit(.observe(.shard(observation)))
        case .atomic(let effect):
            execute(effect, ofShard: index, into: &effects)
        }
    }

    func executeControlEffects(at now: Instant, into effects: inout Effects<NodeEffect>) {
        controlEffects.drain { execute($0, at: now, into: &effects) }
        if let task = control.earlyExpiry?.takeTask() { storage.perform(task, into: &inbox) }
    }

    private func execute(
        _ effect: consuming ControlEffect, at now: Instant, into effects: inout Effects<NodeEffect>
    ) {
        switch consume effect {
        case .send(let datagram, let address):
            var bytes = ByteBuffer(capacity: Self.usualByteCount)
            datagram.encode(into: &bytes)
            effects.emit(.send(bytes, to: address))
        case .pushPull(let state, let address):
            effects.emit(.pushPull(question(.pushPull, 0) { state.encode(into: &$0) }, with: address))
        case .answerPushPull(let id, let state):
            if let caller = calls.caller(of: id) { answer(.pushPull(.state(state)), to: caller, into: &effects) }
        case .refusePushPull(let id, let refusal):
            if let caller = calls.caller(of: id) { answer(.pushPull(.refused(refusal)), to: caller, into: &effects) }
        case .persistIncarnation(let incarnation):
            begin(.persistIncarnation(incarnation), at: now, into: &effects)
        case .persistMembership(let membership, let isPublished):
            begin(.persistMembership(membership, isPublished: isPublished), at: now, into: &effects)
        case .adoptActor(let actor):
            begin(.adoptActor(actor), at: now, into: &effects)
        case .acceptWrites:
            begin(.acceptWrites, at: now, into: &effects)
        case .forgetLoss:
            begin(.forgetLoss, at: now, into: &effects)
        case .exchange(let exchange, let node):
            ask(.exchange(exchange), of: node, for: .exchange, at: now, into: &effects)
        case .reconnect(let node):
            effects.emit(.reconnect(node))
        case .answerExchange(let exchange, let caller):
            answer(.exchange(exchange), to: caller, into: &effects)
        case .answerCommit(let outcome, let request):
            effects.emit(.answerCommit(outcome, request: request))
        case .answerListing(let response, let client) where groups != nil && client & HostedGroups.callBit != 0:
            groups?.post(response, client: client)
        case .answerListing(let response, let client):
            effects.emit(.answerListing(response, client: client))
        case .publish(let view):
            inbox.emit(.query(.viewChanged(view, control.membership)))
            groups?.adopt(view)
            lastPublication += 1
            adoptions[lastPublication] = shards.count
            for index in shards.indices {
                begin(.adopt(view, shard: index, publication: lastPublication), at: now, into: &effects)
            }
        case .handoff(let request, let node, let ticket):
            ask(.handoff(request), of: node, for: .handoff(ticket), at: now, into: &effects)
        case .answerHandoff(let response, let caller):
            answer(.handoff(response), to: caller, into: &effects)
        case .storage(let task, let ticket):
            storage.submit(task, ticket, into: &inbox)
        case .observe(let observation):
            effects.emit(.observe(.control(observation)))
        }
    }

    // MARK: - Tasks

    func begin(_ work: NodeTask.Work, at now: Instant, into effects: inout Effects<NodeEffect>) {
        if configuration.isAsynchronous {
            effects.emit(.begin(NodeTask(work: work)))
        } else {
            perform(work, at: now, into: &effects)
        }
    }

    func perform(_ work: NodeTask.Work, at now: Instant, into effects: inout Effects<NodeEffect>) {
        switch work {
        case .persistIncarnation(let incarnation):
            let isWritten = write(into: &effects) { () throws(StorageFailure) in
                try identity.update { $0.incarnation = max($0.incarnation, incarnation) }
            }
            inbox.emit(
                .control(isWritten ? .incarnationPersisted(incarnation) : .incarnationNotPersisted(incarnation)))
        case .persistMembership(let membership, let isPublished):
            let isWritten = write(into: &effects) { () throws(StorageFailure) in
                try membershipFile.replace(with: membership, isPublished: isPublished)
            }
            inbox.emit(.control(isWritten ? .membershipPersisted : .membershipNotPersisted))
        case .adoptActor(let actor):
            store.take(actor: actor)
        case .acceptWrites:
            store.acceptWrites()
            acceptsWrites = true
        case .forgetLoss:
            storage.maintenance.repairEnded()
            // If this fails, the next start recovers all lost records again.
            _ = write(into: &effects) { () throws(StorageFailure) in try store.forgetLoss() }
            if !store.isBatchEmpty { storage.submit(.commitOnly, .transfer(.inbound, .ignored), into: &inbox) }
        case .adopt(let view, let shard, let publication):
            inbox.emit(.shard(shard, .viewChanged(view)))
            guard let left = adoptions[publication] else { return }
            adoptions[publication] = left > 1 ? left - 1 : nil
            if left == 1 { inbox.emit(.control(.viewAdopted(view.ring.epoch))) }
        case .endTurn(let shard):
            bundles?.endTurn(of: shard, into: &effects)
        case .load(let call, let shard, let token, let key):
            inbox.emit(.shard(shard, .loaded(call, load(token: token, key: key))))
        case .runGroup(let batch):
            groups?.perform(batch)
        case .run(let run, let call, let shard):
            inbox.emit(.atomic(shard, .ran(call, run.perform(at: commonTime, interpreter: interpreter) { now })))
        }
    }

    // MARK: - The store

    private func load(token: UInt64, key: ByteBuffer) -> Result<Object?, StorageFailure> {
        do throws(StorageFailure) {
            return .success(try store.reader.read(token: token, key: key))
        } catch {
            if PlantedBug.failedReadIsAbsence.isPlanted { return .success(nil) }
            return .failure(error)
        }
    }

    private func write(
        into effects: inout Effects<NodeEffect>, _ body: () throws(StorageFailure) -> Void
    ) -> Bool {
        do throws(StorageFailure) {
            try body()
            return true
        } catch {
            effects.emit(.observe(.notWritten("\(error)")))
            return false
        }
    }

    // MARK: - Outgoing frames

    func ask(
        _ question: ControlRequest, of node: NodeID, for purpose: ControlCalls.Purpose, at now: Instant,
        into effects: inout Effects<NodeEffect>
    ) {
        guard let number = calls.begin(purpose, to: node, at: now) else {
            handle(ControlCalls.failure(of: purpose, to: node))
            return
        }
        let frame = self.question(question.kind, number) { question.encode(into: &$0) }
        effects.emit(.ask(frame, of: node, lane: shards.count))
    }

    func answer(_ answer: ControlResponse, to caller: ControlCaller, into effects: inout Effects<NodeEffect>) {
        self.answer(answer.kind, .reply, caller.requestID, over: caller.connection, into: &effects) {
            answer.encode(into: &$0)
        }
    }

    /// The initial capacity of a message, in bytes; most messages fit.
    private static let usualByteCount = 256

    func question(_ kind: FrameKind, _ requestID: UInt64, _ body: (inout ByteBuffer) -> Void) -> Frame {
        // The encoders of replica messages reserve the exact size.
        var payload = kind == .replica ? ByteBuffer() : ByteBuffer(capacity: Self.usualByteCount)
        body(&payload)
        return Frame(header: FrameHeader(kind: kind, requestID: requestID), payload: payload)
    }

    func answer(
        _ kind: FrameKind, _ flags: FrameFlags, _ requestID: UInt64, over connection: UInt32,
        into effects: inout Effects<NodeEffect>, _ body: (inout ByteBuffer) -> Void
    ) {
        var frame = question(kind, requestID, body)
        frame.header.flags = flags
        effects.emit(.answer(frame, connection: connection))
    }
}
