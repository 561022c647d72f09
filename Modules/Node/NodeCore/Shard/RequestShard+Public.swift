import Coordinator
public import StateMachines

/// The shard for drivers of other packages, which forwards atomic operations, but cannot propose them.
extension RequestShard: StateMachine {
    /// What happens to a shard.
    public typealias Event = ShardEvent
    /// What a shard requests from its driver.
    public typealias Effect = ShardEffect

    /// Handles an event in O(replicas). A lost connection or a new view takes O(requests in progress).
    public mutating func receive(
        _ event: consuming ShardEvent, at now: Instant, into effects: inout Effects<ShardEffect>
    ) {
        var own: Effects<RequestEffect> = Effects()
        handle(RequestEvent(event), at: now, into: &own)
        own.drain { if let effect = ShardEffect($0) { effects.emit(effect) } }
    }

    /// Handles the alarms that are due: ends requests at their deadline, hedges slow reads, uses fallbacks for replicas
    /// that have not answered, and restarts requests after a disagreement.
    public mutating func expire(at now: Instant, into effects: inout Effects<ShardEffect>) {
        var own: Effects<RequestEffect> = Effects()
        handleAlarms(at: now, into: &own)
        own.drain { if let effect = ShardEffect($0) { effects.emit(effect) } }
    }
}

extension RequestEvent {
    fileprivate init(_ event: ShardEvent) {
        self =
            switch event {
            case .request(let request, let caller): .request(KeyRequest(request), from: caller)
            case .replicaRequest(let request, let caller): .replicaRequest(PeerRequest(request), from: caller)
            case .replicaResponse(let call, let answer): .replicaResponse(call, PeerResponse(answer, to: call.question))
            case .notSent(let call): .notSent(call)
            case .reached(let node): .reached(node)
            case .lost(let node): .lost(node)
            case .loaded(let call, let result): .loaded(call, result)
            case .prepared(let call, let operation): .prepared(call, operation)
            case .committed(let call, let failure): .committed(call, failure)
            case .viewChanged(let view): .viewChanged(view)
            }
    }
}

extension ShardEffect {
    /// Returns `nil` for an effect of an atomic operation, which has no public form.
    fileprivate init?(_ effect: RequestEffect) {
        switch effect {
        case .reply(let response, let caller): self = .reply(Response(response), to: caller)
        case .answerPeer(let response, let caller): self = .answerPeer(ReplicaResponse(response), to: caller)
        case .send(let request, let node, let call): self = .send(ReplicaRequest(request), to: node, call: call)
        case .load(let call, let token, let key, _): self = .load(call, token: token, key: key)
        case .store(let call, let operation): self = .store(call, operation)
        case .exchangeNeeded(let node): self = .exchangeNeeded(with: node)
        case .transferNeeded(let cause): self = .transferNeeded(cause)
        case .paceTransfers(let latencies): self = .paceTransfers(latencies)
        case .followUp(let caller): self = .followUp(for: caller)
        case .observe(let observation): self = .observe(observation)
        case .atomic: return nil
        }
    }
}
