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
    /// Passes the batch to the state machine and carries out the effects, until neither events nor effects are left.
    func handleEvents() {
        isCarryingOut = true
        defer { isCarryingOut = false }
        repeat {
            if !events.isEmpty { passEvents() }
            effects.drain { carryOut($0) }
        } while !events.isEmpty
        calls.flush()
    }

    private func passEvents() {
        now = Clock.now()
        guard let tracing = activeTracing else { return machine.receive(all: &events, at: now, into: &effects) }
        events.drain { event in
            tracing.note(event)
            machine.receive(event, at: now, into: &effects)
        }
    }

    private func carryOut(_ effect: consuming RequestEffect) {
        activeTracing?.note(effect, of: machine)
        switch consume effect {
        case .send(let request, let node, let call):
            send(request, to: node, call: call)
        case .reply(let response, let caller):
            calls.reply(response, to: caller)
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
            events.emit(.notSent(call))
        }
    }

    func sendBundledReads() {
        let unsent: [CallID] = bundles.sendReads { node, bytes in
            peers?.send(to: node, kind: .reads, requestID: 0) { $0.writeImmutableBuffer(bytes) } == .queued
        }
        for call in unsent { events.emit(.notSent(call)) }
    }

    /// Answers the reads of a bundle from the index. Only those whose copies differ need the state machine.
    func serve(bundle: ByteBuffer, over connection: UInt32) throws(DecodingFailure) {
        defer { noteEvents() }
        try ReadBundles.compare(reads: bundle, with: storage.reader, under: machine.view) { id in
            bundleAnswer(to: id, over: connection)
        } others: { id, read in
            events.emit(.replicaRequest(read, from: .connection(connection, requestID: id)))
        }
    }

    private func bundleAnswer(to requestID: UInt64, over connection: UInt32) {
        if !bundles.hasRoom(forAnswerOver: connection) { sendBundledAnswers() }
        bundles.add(answerTo: requestID, over: connection)
    }

    func sendBundledAnswers() {
        guard let (id, bytes) = bundles.takeAnswers(), let connection = inbound[id] else { return }
        if connection.reply(kind: .reads, requestID: 0, { buffer in buffer.writeImmutableBuffer(bytes) }) {
            unflushed.append(connection)
        }
    }

    private func answerPeer(_ response: PeerResponse, to caller: Caller) {
        guard case .connection(let id, let requestID) = caller else { return }
        if bundles.takes(response) { return bundleAnswer(to: requestID, over: id) }
        guard let connection = inbound[id] else { return }
        if connection.reply(kind: .replica, requestID: requestID, { response.encode(into: &$0) }) {
            unflushed.append(connection)
        }
    }

    /// Reads some objects that are in memory, and handles them. Another thread reads the others from the disk.
    func performReads() {
        reads.performSome(on: storage.reader, into: &events) { read in
            storage.read(token: read.token, key: read.key) { [call = read.call] result in
                self.eventLoop.execute {
                    self.machine.note(forgettings: self.storage.reader.forgettings, into: &self.effects)
                    self.add(.loaded(call, result))
                    self.finishBatch()
                }
            }
        }
        machine.note(forgettings: storage.reader.forgettings, into: &effects)
        handleEvents()
    }
}
