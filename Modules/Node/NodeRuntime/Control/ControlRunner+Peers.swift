import NIOCore
import NodeControl
import NodeRequests
import RPC
import RPCFraming
import ReplicaSync
import Ring
import StateMachines

/// Requests to other nodes, on the control plane's event loop.
extension ControlRunner {
    /// Requests the statistics of another node. The completion gets `nil` if that node does not answer in time.
    func ask(
        _ node: NodeID, for request: StatisticsRequest, _ completion: @escaping @Sendable (NodeStatistics?) -> Void
    ) {
        lastRequest += 1
        statisticsRequests[lastRequest] = completion
        ask(.statistics(request), of: node, for: .statistics(lastRequest))
        carryOutEffects(at: Clock.now())
        finishBatch()
    }

    /// Puts a query to any member, which may be this one. The completion gets `nil` if it does not answer in time.
    func ask(_ node: NodeID, _ query: CopyQuery, _ completion: @escaping @Sendable (CopyReport?) -> Void) {
        lastRequest += 1
        let number = lastRequest
        reportRequests[number] = completion
        guard node == machine.view.own else {
            ask(.handoff(.inspect(query, epoch: machine.view.ring.epoch)), of: node, for: .report(number))
            carryOutEffects(at: Clock.now())
            return finishBatch()
        }
        let timeout = eventLoop.scheduleTask(in: TimeAmount(ControlCalls.Purpose.report(number).timeout)) {
            self.apply(.report(number, nil))
        }
        storage.submit(.inspect(query)) { answer in
            guard case .inspected(let report) = answer else { return }
            timeout.cancel()
            self.eventLoop.execute { self.apply(.report(number, report)) }
        }
    }

    /// Has an owner merge an entry. It may be this node. The completion gets whether the entry is on its disk.
    func deliver(_ entry: TransferEntry, to node: NodeID, _ completion: @escaping @Sendable (Bool) -> Void) {
        guard node != machine.view.own else { return storage.submit(.merge([entry])) { completion($0 == .done) } }
        lastRequest += 1
        deliveries[lastRequest] = completion
        ask(.handoff(.deliver(entries: [entry], epoch: machine.view.ring.epoch)), of: node, for: .delivery(lastRequest))
        carryOutEffects(at: Clock.now())
        finishBatch()
    }

    func ask(_ question: ControlRequest, of node: NodeID, for purpose: ControlCalls.Purpose) {
        guard let number = calls.begin(purpose, to: node, at: Clock.now()) else {
            apply(ControlCalls.failure(of: purpose, to: node))
            return
        }
        guard case .handoff(.deliver(let entries, _)) = question, entries.storedByteCount > ObjectSize.large else {
            return send(number, of: question.kind, to: node) { question.encode(into: &$0) }
        }
        // Gossip and the status need this event loop, and several owners may get the object at once.
        storage.runOnTaskThread { _ in
            var bytes: ByteBuffer = ByteBuffer()
            question.encode(into: &bytes)
            self.eventLoop.execute { [bytes] in
                self.send(number, of: question.kind, to: node) { $0.writeImmutableBuffer(bytes) }
                self.carryOutEffects(at: Clock.now())
                self.finishBatch()
            }
        }
    }

    private func send(_ number: UInt64, of kind: FrameKind, to node: NodeID, _ body: (inout ByteBuffer) -> Void) {
        let outcome = peers?.send(to: node, kind: kind, requestID: number, body)
        if outcome != .queued, let outcome = calls.notSent(number) {
            apply(outcome)
        }
    }

    func apply(_ outcome: ControlCalls.Outcome) {
        switch outcome {
        case .event(let event): pendingEvents.append(event)
        case .statistics(let number, let statistics): statisticsRequests.removeValue(forKey: number)?(statistics)
        case .report(let number, let report): reportRequests.removeValue(forKey: number)?(report)
        case .delivery(let number, let isStored): deliveries.removeValue(forKey: number)?(isStored)
        }
    }
}

extension ControlRunner: PeerConnectionsDelegate {
    func peers(_ peers: PeerConnections, received frame: Frame, from peer: NodeID) {
        guard frame.flags.contains(.reply) else { return }
        guard frame.kind != .member else { return queries.handle(.answered(frame, by: peer)) }
        guard frame.kind != .channel else { return channels.receive(frame, from: peer) }
        guard frame.kind != .redis else { return channels.polls.receive(frame, from: peer) }
        var flaw: String?
        let outcome = calls.answered(frame, by: peer, knowing: machine.membership, flaw: &flaw)
        if let flaw { observers.observe(.unreadable("\(peer): \(flaw)")) }
        guard let outcome else { return }
        apply(outcome)
        carryOutEffects(at: readClock())
    }

    func peersReadComplete(_ peers: PeerConnections, from peer: NodeID) {
        finishBatch()
    }

    func peers(_ peers: PeerConnections, reached peer: NodeID) {
        handle(.reached(peer))
        finishBatch()
    }

    func peers(_ peers: PeerConnections, lost peer: NodeID, reason: ConnectionCloseReason) {
        calls.lost(peer).forEach { apply($0) }
        handle(.lost(peer))
        queries.handle(.lost(peer))
        channels.lost(peer)
        finishBatch()
    }
}
