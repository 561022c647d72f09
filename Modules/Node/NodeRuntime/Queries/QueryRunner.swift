import Coordinator
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import RPC
import ReplicaSync
import StateMachines
import Storage

/// Drives the `QueryPlane` on the event loop of the control plane, and over its connections.
// Unchecked, because it is only used on that event loop.
final class QueryRunner: @unchecked Sendable {
    struct Client {
        let read: QueryService.Reader
        let completion: @Sendable (QueryAnswer) -> Void
    }

    private unowned let control: ControlRunner
    private let machine: QueryPlane
    private var effects: Effects<QueryEffect> = Effects()
    private var clients: [UInt64: Client] = [:]
    /// The events that arise while effects are carried out.
    private var pending: [QueryEvent] = []
    private var isHandling: Bool = false
    private var isStopping: Bool = false

    init(of control: ControlRunner, seed: UInt64) {
        self.control = control
        machine = QueryPlane(beside: control.machine, store: control.storage.reader, seed: seed, at: Clock.now())
    }

    var nextDeadline: Instant? { machine.nextDeadline }

    var consumerCount: Int { machine.consumerCount }

    func begin(_ query: KeyQuery, for client: Client, number: UInt64) {
        guard !isStopping else { return client.completion(.failed(.stopped)) }
        clients[number] = client
        handle(.requested(query, client: number))
    }

    func cancel(_ number: UInt64) {
        if clients.removeValue(forKey: number) != nil { handle(.cancelled(client: number)) }
    }

    /// Sends all clients away, so that they continue at another node. Other members are still answered.
    func beginStop() {
        isStopping = true
        for (number, client) in exchange(&clients, with: [:]) {
            handle(.cancelled(client: number))
            client.completion(.failed(.stopped))
        }
    }

    /// Passes an event to the state machine, and carries out the effects. The caller ends the batch.
    func handle(_ event: QueryEvent) {
        pending.append(event)
        carryOutEffects()
    }

    func expire(at now: Instant) {
        machine.expire(at: now, time: control.storage.time.milliseconds(), into: &effects)
        carryOutEffects()
    }

    private func carryOutEffects() {
        guard !exchange(&isHandling, with: true) else { return }
        defer { isHandling = false }
        while !pending.isEmpty || !effects.isEmpty {
            let (now, time): (Instant, UInt64) = (Clock.now(), control.storage.time.milliseconds())
            for event in exchange(&pending, with: []) { machine.receive(event, at: now, time: time, into: &effects) }
            for effect in effects.takeAll() { carryOut(effect) }
        }
    }

    private func carryOut(_ effect: QueryEffect) {
        let control: ControlRunner = control
        switch effect {
        case .ask(let question, let node, let requestID):
            let outcome = control.peers?.send(to: node, kind: .member, requestID: requestID) {
                question.encode(into: &$0)
            }
            if outcome != .queued { handle(.notSent(requestID: requestID)) }
        case .answer(let answer, let caller):
            control.answer(caller, kind: .member) { buffer in answer.encode(into: &buffer) }
        case .read(let read):
            control.storage.readAfterCommit { reader in
                control.receive(query: .read(reader.map(read.perform) ?? .failed, for: read.requester))
            }
        case .get(let request, let client, let number):
            guard let read = clients[client]?.read else { return handle(.got(.failed(.stopped), number: number)) }
            read(request) { control.receive(query: .got($0, number: number)) }
        case .reply(let answer, let client):
            clients.removeValue(forKey: client)?.completion(answer)
        case .exchangeNeeded(let node):
            control.receive(.exchangeNeeded(with: node))
        }
    }
}
