import Causality
import Coordinator
import Storage

/// Checks the outcome of a state: all faults end, everything in flight arrives, and the key is read from all owners.
extension TransitionRelation {
    /// Whether a transition that is possible in any case is the first on the way to the outcome. Then the state after
    /// it has the same outcome and is checked instead.
    private func isCheckedLater(_ state: ModelState) -> Bool {
        if isolated(in: state) != nil { return true }
        let isQuiet = (0..<ModelState.nodeCount * ModelState.nodeCount).allSatisfy { !isBusy($0, of: state) }
        if isQuiet { return Self.all.contains { hostState($0, of: state).hasUncommitted } }
        return state.budget.deliveries > 0
    }

    /// Checks a state: its history, and its outcome if no faults follow. Returns the first violation.
    mutating func check(_ state: ModelState) throws(StorageFailure) -> String? {
        if let violation = environment(of: state).history.violation { return violation }
        guard !isCheckedLater(state) else { return nil }
        var state = state
        try deliverAll(&state)
        if let violation = environment(of: state).history.violation { return violation }
        state.budget = .none
        guard finalStates.insert(state) == .new else { return nil }
        finalStateCount += 1
        return try end(of: state)
    }

    /// Applies a list of transitions, then lets the faults end. Returns the violation that this shows and the number of
    /// transitions that were needed; `nil` if there is none, or if one of the transitions is not possible.
    mutating func replay(
        _ path: [Transition], from first: ModelState
    ) throws(StorageFailure) -> (violation: String, length: Int)? {
        var state = first
        var possible: [Transition] = []
        for (index, transition) in path.enumerated() {
            transitions(of: state, into: &possible)
            guard possible.contains(transition) else { return nil }
            try apply(transition, to: &state)
            if let violation = environment(of: state).history.violation { return (violation, index + 1) }
        }
        try heal(in: &state)
        try deliverAll(&state)
        return try end(of: state).map { ($0, path.count) }
    }

    /// Reads the key from all owners of a state in which nothing is in flight, and returns the first violation.
    private mutating func end(of state: ModelState) throws(StorageFailure) -> String? {
        var state = state
        var history = environment(of: state).history
        if let violation = history.violation { return violation }
        let acknowledged = history.acknowledged
        var found: Object?
        for round in Self.all where found == nil {
            try wait(milliseconds: 10_000, in: &state)
            try deliverAll(&state)
            found = try read(at: round, from: .all, in: &state)
        }
        if found == nil, history.hasLostObjects {
            // A node that has lost its objects cannot say that a key never existed until it has copied them from its
            // peers, which is not part of the model. It does not answer such a read, so ask all others.
            found = try read(at: 0, from: .count(UInt8(ModelState.nodeCount - 1)), in: &state)
        }
        if let found { history.check(read: found, after: acknowledged) }
        history.check(end: found)
        return history.violation
    }

    /// Delivers all frames and commits all stores, in one fixed order.
    private mutating func deliverAll(_ state: inout ModelState) throws(StorageFailure) {
        while true {
            let busy = (0..<ModelState.nodeCount * ModelState.nodeCount).first { isBusy($0, of: state) }
            if let busy {
                try deliver(busy, in: &state)
            } else if let host = Self.all.first(where: { hostState($0, of: state).hasUncommitted }) {
                try step(host, HostEvent(.commit), in: &state)
            } else {
                return
            }
        }
    }

    /// Reads the key and returns what was found; `nil` if the read fails.
    private mutating func read(
        at host: Int, from replicas: QuorumSize, in state: inout ModelState
    ) throws(StorageFailure) -> Object? {
        let client = environment(of: state).clients.count
        let request = cache.number(
            of: ClientRequest(
                request: .get(GetRequest(key: ModelState.key, options: RequestOptions(read: replicas))), client: client)
        )
        var event = HostEvent(.request, number: request)
        var host = host
        while true {
            let step = try cache.step(Int(state.hosts[host]), event)
            record(step, of: host, in: &state)
            for reply in step.replies where reply.client == client {
                switch cache.response(reply.response) {
                case .found(let object): return object
                case .absent: return Object()
                case .written, .returned, .failed: return nil
                }
            }
            let busy = (0..<ModelState.nodeCount * ModelState.nodeCount).first { isBusy($0, of: state) }
            guard let link = busy else { return nil }
            let sender = link / ModelState.nodeCount
            host = link % ModelState.nodeCount
            let frame = cache.networks[Int(state.network)].links[link][0]
            change(.arrived(link: link), in: &state)
            event = HostEvent(.frame, peer: sender, number: Int(frame))
        }
    }
}
