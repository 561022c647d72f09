import Causality
import Coordinator
import Hashing
import NIOCore
import NodeControl
import NodeGate
import NodeMetrics
import NodeRequests
import RPC
import ReplicaSync
import RequestTracing
import Ring
import StateMachines
import Storage

extension ShardRunner {
    /// Carries out the effects, and handles the events that result from them, until neither are left.
    func carryOutEffects() {
        isCarryingOut = true
        defer { isCarryingOut = false }
        while true {
            effects.drain { carryOut($0) }
            guard !pendingEvents.isEmpty else { return }
            pendingEvents.drain { event in
                activeTracing?.note(event)
                machine.receive(event, at: now, into: &effects)
            }
        }
    }

    private func carryOut(_ effect: consuming RequestEffect) {
        activeTracing?.note(effect, of: machine)
        switch consume effect {
        case .send(let request, let node, let call):
            send(request, to: node, call: call)
        case .reply(let response, let caller):
            reply(response, to: caller)
        case .answerPeer(let response, let caller):
            answerPeer(response, to: caller)
        case .load(let call, let token, let key, let known):
            reads.add(LocalReads.Read(call: call, token: token, key: key, known: known))
        case .store(let call, let operation):
            operations.append(StoreQueue.Operation(call: call, operation: operation))
        case .exchangeNeeded(let node):
            control(.exchangeNeeded(with: node))
        case .paceTransfers:
            control(.requestsServed)
        case .transferNeeded(let cause):
            transferCauses.append(cause)
        case .followUp:
            break
        case .observe(let observation):
            observers.observe(.shard(observation))
        case .atomic(let effect):
            carryOut(atomic: effect)
        }
    }

    private func send(_ request: PeerRequest, to node: NodeID, call: CallID) {
        if bundles.takes(request), activeTracing == nil {
            if !bundles.hasRoom(forReadOf: node) { sendBundledReads() }
            return bundles.add(request, to: node, call: call)
        }
        func transmit(as call: CallID, trace: TraceCarrier?) -> Bool {
            peers?.send(to: node, kind: .replica, requestID: call.rawValue) { buffer in
                request.encode(into: &buffer, trace: trace)
            } == .queued
        }
        let isSent =
            activeTracing?.send(request, to: node, call: call, of: machine, transmit) ?? transmit(as: call, trace: nil)
        if !isSent {
            pendingEvents.emit(.notSent(call))
        }
    }

    func sendBundledReads() {
        let unsent: [CallID] = bundles.sendReads { node, bytes in
            peers?.send(to: node, kind: .reads, requestID: 0) { $0.writeImmutableBuffer(bytes) } == .queued
        }
        for call in unsent { pendingEvents.emit(.notSent(call)) }
    }

    /// Answers the reads of a bundle from the index. Only those whose copies differ need the state machine.
    func serve(bundle: [(id: UInt64, read: PeerRequest)], over connection: UInt32) {
        let (view, reader): (ClusterView, ObjectReader) = (machine.view, storage.reader)
        for (id, read) in bundle {
            let caller: Caller = .connection(connection, requestID: id)
            if ReadBundles.findsSameCopy(read, in: reader, under: view) {
                answerPeer(.same, to: caller)
            } else {
                pendingEvents.emit(.replicaRequest(read, from: caller))
            }
        }
        handleBundle()
    }

    func sendBundledAnswers() {
        guard let (id, bytes) = bundles.takeAnswers(), let connection = inbound[id] else { return }
        if connection.reply(kind: .reads, requestID: 0, { buffer in buffer.writeImmutableBuffer(bytes) }) {
            unflushed.append(connection)
        }
    }

    private func answerPeer(_ response: PeerResponse, to caller: Caller) {
        if bundles.takes(response), case .connection(let id, let requestID) = caller {
            if !bundles.hasRoom(forAnswerOver: id) { sendBundledAnswers() }
            return bundles.add(answerTo: requestID, over: id)
        }
        guard case .connection(let id, let requestID) = caller, let connection = inbound[id] else { return }
        if connection.reply(kind: .replica, requestID: requestID, { response.encode(into: &$0) }) {
            unflushed.append(connection)
        }
    }

    /// Sends a response to a client: in this process, or over an RPC connection.
    private func reply(_ response: KeyResponse, to caller: Caller) {
        // Not `now`, which has not advanced if the request was served from memory.
        let end = Clock.now()
        let request = pendingRequests.finish(caller, with: response, at: end)
        if let request {
            observers.observe(.request(request))
            if case .found(let object) = response, let read = SiblingRead(of: object, at: commonTime.wall) {
                observers.observe(.siblings(read))
            }
        }
        switch caller {
        case .client(let slot):
            localCallers.remove(SlotID(rawValue: slot))?.completion(response)
        case .connection(let id, let requestID):
            passes.removeValue(forKey: caller)?.finish(with: response)
            guard let connection = inbound[id] else { return }
            let isUnflushed = connection.reply(kind: .request, requestID: requestID) {
                withoutExpiredValues(response, began: end.advanced(byNanoseconds: -(request?.nanoseconds ?? 0)))
                    .encode(into: &$0)
            }
            if isUnflushed {
                unflushed.append(connection)
            }
        }
    }

    /// Removes expired values by the common time, so that the result does not depend on the client's clock. The time is
    /// that of the request's arrival: a lock that has expired since may still be renewed.
    private func withoutExpiredValues(_ response: KeyResponse, began: Instant) -> KeyResponse {
        func arrival() -> UInt64 {
            let now = storage.time.milliseconds()
            return now - min(now, UInt64(max(began.nanoseconds(to: Clock.now()), 0) + 999_999) / 1_000_000)
        }
        return switch response {
        case .found(let object): .found(object.ended(at: arrival()))
        case .written(let dot, let object?): .written(dot: dot, object: object.ended(at: arrival()))
        case .written, .returned, .absent, .failed: response
        }
    }

    /// Reads some objects that are in memory, and handles them. Another thread reads the others from the disk.
    func performReads() {
        reads.performSome(on: storage.reader, into: &pendingEvents) { read in
            storage.read(token: read.token, key: read.key) { [call = read.call] result in
                self.eventLoop.execute {
                    self.machine.note(forgettings: self.storage.reader.forgettings, into: &self.effects)
                    self.handle(.loaded(call, result))
                    self.finishBatch()
                }
            }
        }
        machine.note(forgettings: storage.reader.forgettings, into: &effects)
        carryOutEffects()
    }
}
