import Storage

/// Says which transitions are possible in a ``ModelState``, and which state each leads to.
struct TransitionRelation {
    var cache: StepCache
    static let all = 0..<ModelState.nodeCount
    /// The final states that any job has checked.
    let finalStates: VisitedStates
    var finalStateCount = 0

    init(_ table: StateTable, _ finalStates: VisitedStates) {
        cache = StepCache(table)
        self.finalStates = finalStates
    }

    /// Returns how many final states were checked and how many events nodes have handled since the last call.
    mutating func takeCounts() -> (finalStates: Int, nodeEvents: Int) {
        defer { finalStateCount = 0 }
        return (finalStateCount, cache.takeEventCount())
    }

    /// Returns the state in which nothing has happened yet.
    mutating func initial(steps: [[ModelClient.Step]], budget: Budget) throws(StorageFailure) -> ModelState {
        var hosts = SIMD3<UInt32>()
        for host in Self.all {
            hosts[host] = UInt32(try cache.first(of: host))
        }
        return ModelState(
            hosts: hosts, network: UInt32(cache.number(of: NetworkState())),
            environment: UInt32(cache.number(of: Environment(steps: steps))), budget: budget)
    }

    func hostState(_ host: Int, of state: ModelState) -> HostState { cache.states[Int(state.hosts[host])] }

    func environment(of state: ModelState) -> Environment { cache.environments[Int(state.environment)] }

    /// Whether frames are in flight over a link.
    func isBusy(_ link: Int, of state: ModelState) -> Bool {
        !cache.networks[Int(state.network)].links[link].isEmpty
    }

    /// Returns the host that no other can reach.
    func isolated(in state: ModelState) -> Int? {
        Self.all.first { hostState($0, of: state).cut.nonzeroBitCount == ModelState.nodeCount - 1 }
    }

    /// Replaces `transitions` by those that are possible in a state.
    func transitions(of state: ModelState, into transitions: inout [Transition]) {
        transitions.removeAll(keepingCapacity: true)
        let budget = state.budget
        if budget.deliveries > 0 {
            for link in 0..<ModelState.nodeCount * ModelState.nodeCount where isBusy(link, of: state) {
                transitions.append(.deliver(link))
            }
        }
        let clients = cache.environments[Int(state.environment)].clients
        for client in clients.indices where clients[client].nextHost != nil {
            transitions.append(.begin(client))
        }
        let isolated = isolated(in: state)
        for host in Self.all {
            if hostState(host, of: state).hasUncommitted {
                transitions.append(.commit(host))
            }
            if budget.crashes > 0 { transitions.append(.crash(host)) }
            if budget.amnesias > 0 { transitions.append(.amnesia(host)) }
            if budget.partitions > 0, isolated == nil { transitions.append(.isolate(host)) }
        }
        if isolated != nil { transitions.append(.heal) }
        if budget.fallbackTimeouts > 0, clients.contains(where: \.isWaiting) { transitions.append(.fallbackTimeout) }
    }

    /// Applies one of the possible transitions.
    mutating func apply(_ transition: Transition, to state: inout ModelState) throws(StorageFailure) {
        switch transition {
        case .deliver(let link):
            state.budget.deliveries -= 1
            try deliver(link, in: &state)
        case .begin(let client):
            guard let host = environment(of: state).clients[client].nextHost else { return }
            let begun = cache.environmentStep(Int(state.environment), .begin(client))
            state.environment = UInt32(begun.state)
            try step(host, HostEvent(.request, number: begun.request), in: &state)
        case .commit(let host):
            try step(host, HostEvent(.commit), in: &state)
        case .crash(let host):
            state.budget.crashes -= 1
            try restart(host, HostEvent(.crash), in: &state)
        case .amnesia(let host):
            state.budget.amnesias -= 1
            stepEnvironment(.lostObjects, in: &state)
            try restart(host, HostEvent(.amnesia), in: &state)
        case .isolate(let host):
            state.budget.partitions -= 1
            for other in Self.all where other != host {
                change(.lost(host, other), in: &state)
                try step(host, HostEvent(.cut, peer: other), in: &state)
                try step(other, HostEvent(.cut, peer: host), in: &state)
            }
        case .heal:
            try heal(in: &state)
        case .fallbackTimeout:
            state.budget.fallbackTimeouts -= 1
            try wait(milliseconds: 700, in: &state)
        }
    }

    /// Applies an event to a host, and gives the clients its responses.
    mutating func step(_ host: Int, _ event: HostEvent, in state: inout ModelState) throws(StorageFailure) {
        let step = try cache.step(Int(state.hosts[host]), event)
        record(step, of: host, in: &state)
        for reply in step.replies where reply.client < environment(of: state).clients.count {
            stepEnvironment(.answered(reply.client, response: reply.response), in: &state)
        }
    }

    mutating func record(_ step: HostStep, of host: Int, in state: inout ModelState) {
        state.hosts[host] = UInt32(step.state)
        for (peer, frame) in step.sent {
            change(.sent(link: host * ModelState.nodeCount + peer, frame: frame), in: &state)
        }
    }

    mutating func change(_ change: NetworkState.Change, in state: inout ModelState) {
        state.network = UInt32(cache.change(Int(state.network), change))
    }

    private mutating func stepEnvironment(_ event: Environment.Event, in state: inout ModelState) {
        state.environment = UInt32(cache.environmentStep(Int(state.environment), event).state)
    }

    mutating func deliver(_ link: Int, in state: inout ModelState) throws(StorageFailure) {
        let (sender, receiver) = link.quotientAndRemainder(dividingBy: ModelState.nodeCount)
        let frame = cache.networks[Int(state.network)].links[link][0]
        change(.arrived(link: link), in: &state)
        try step(receiver, HostEvent(.frame, peer: sender, number: Int(frame)), in: &state)
    }

    mutating func wait(milliseconds: Int, in state: inout ModelState) throws(StorageFailure) {
        for host in Self.all {
            try step(host, HostEvent(.wait, number: milliseconds), in: &state)
        }
    }

    mutating func heal(in state: inout ModelState) throws(StorageFailure) {
        guard let host = isolated(in: state) else { return }
        for other in Self.all where other != host {
            try step(other, HostEvent(.reached, peer: host), in: &state)
            try step(host, HostEvent(.reached, peer: other), in: &state)
        }
    }

    /// Cuts a host's power and starts it again. All frames between it and its peers are lost.
    private mutating func restart(
        _ host: Int, _ event: HostEvent, in state: inout ModelState
    ) throws(StorageFailure) {
        let clients = environment(of: state).clients
        for client in clients.indices where clients[client].host == host {
            stepEnvironment(.lost(client), in: &state)
        }
        let cut = hostState(host, of: state).cut
        for other in Self.all where other != host {
            change(.lost(host, other), in: &state)
            try step(other, HostEvent(.lost, peer: host), in: &state)
        }
        try step(host, event, in: &state)
        for other in Self.all where other != host && cut & 1 << UInt8(other) == 0 {
            try step(other, HostEvent(.reached, peer: host), in: &state)
        }
    }
}
