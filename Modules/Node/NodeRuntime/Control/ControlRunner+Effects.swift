import Causality
import Gossip
import GossipNetwork
import NIOCore
import NodeControl
import NodeRequests
import RPC
import Ring
import StateMachines
import Storage
import Synchronization

/// Carries out the effects of the control plane, on its event loop.
extension ControlRunner {
    func carryOutEffects(at now: Instant) {
        while true {
            effects.drain { carryOut($0) }
            guard !pendingEvents.isEmpty else { return }
            let events = pendingEvents
            pendingEvents = []
            for event in events {
                machine.receive(event, at: now, into: &effects)
            }
        }
    }

    private func carryOut(_ effect: ControlEffect) {
        switch effect {
        case .send(let datagram, let address):
            datagrams?.send(datagram, to: address)
        case .pushPull(let state, let address):
            pushPullClient?.exchange(state, with: address) { self.receive(.pushPullAnswered($0)) }
        case .answerPushPull(let id, let state):
            if let caller = calls.caller(of: id) { answer(.pushPull(.state(state)), to: caller) }
        case .refusePushPull(let id, let refusal):
            if let caller = calls.caller(of: id) { answer(.pushPull(.refused(refusal)), to: caller) }
        case .persistIncarnation(let incarnation):
            storage.change { _, identity in
                do throws(StorageFailure) {
                    try identity.update { $0.incarnation = max($0.incarnation, incarnation) }
                    self.receive(.incarnationPersisted(incarnation))
                } catch {
                    self.observers.observe(.notWritten("\(error)"))
                    self.receive(.incarnationNotPersisted(incarnation))
                }
            }
        case .persistMembership(let membership, let isPublished):
            storage.persist(membership, isPublished: isPublished) { isOnDisk in
                self.receive(isOnDisk ? .membershipPersisted : .membershipNotPersisted)
            }
        case .adoptActor(let actor):
            storage.change { store, _ in store.take(actor: actor) }
        case .acceptWrites:
            storage.change { store, _ in
                store.acceptWrites()
                self.eventLoop.execute {
                    self.acceptsWrites = true
                    self.notifyIfServing()
                }
            }
        case .forgetLoss:
            storage.endRepair()
        case .exchange(let exchange, let node):
            ask(.exchange(exchange), of: node, for: .exchange)
        case .reconnect(let node):
            peers?.retry(node)
            groups?.reconnect(to: node)
            for shard in shards {
                shard.reconnect(to: node)
            }
        case .answerExchange(let exchange, let caller):
            answer(.exchange(exchange), to: caller)
        case .answerCommit(let outcome, let request):
            commits.removeValue(forKey: request)?(outcome)
        case .answerListing(let response, let request):
            listings.removeValue(forKey: request)?(response)
        case .publish(let view):
            giveToShards(view)
        case .handoff(let request, let node, let ticket):
            ask(.handoff(request), of: node, for: .handoff(ticket))
        case .answerHandoff(let response, let caller):
            answer(.handoff(response), to: caller)
        case .storage(let task, let ticket):
            storage.submit(task) { self.receive(.stored(ticket, $0)) }
        case .observe(let observation):
            observers.observe(.control(observation))
        }
    }

    private func giveToShards(_ view: ClusterView) {
        isStandby.store(view.ring.role == .standby, ordering: .relaxed)
        publishedView.withLock { $0 = view }
        peerEndpoints.update(from: view, on: peers)
        groups?.adopt(view)
        queries.handle(.viewChanged(view, machine.membership))
        let epoch = view.ring.epoch
        let adoptions = CountdownLatch(shards.count) { self.receive(.viewAdopted(epoch)) }
        for shard in shards {
            shard.adopt(view) { adoptions.countDown() }
        }
    }
}
