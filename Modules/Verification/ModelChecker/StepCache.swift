import Coordinator
import StateMachines
import Storage
import Synchronization
import VirtualDisk

/// A job's copy of the ``StateTable``, so that it takes the table's lock only for what is new. It runs production nodes
/// for events whose result is not in the table.
struct StepCache {
    private let table: StateTable
    private(set) var states: [HostState] = []
    private var steps: [UInt64: HostStep] = [:]
    private(set) var environments: [Environment] = []
    private var environmentSteps: [EnvironmentEvent: Environment.Step] = [:]
    private(set) var networks: [NetworkState] = []
    private var changes: [UInt64: Int] = [:]
    /// Running nodes, by the index of their state.
    private var nodes: [Int: ModelHost] = [:]
    private static let nodeLimit = 256
    /// How many events nodes have handled, including those that were repeated to reach a state again.
    private var eventCount = 0

    private struct EnvironmentEvent: Hashable {
        let environment: Int
        let event: Environment.Event
    }

    init(_ table: StateTable) {
        self.table = table
    }

    /// Copies what other jobs have added: a task from another job refers to it.
    mutating func catchUp() {
        table.contents.withLock { contents in
            states += contents.states[states.count...]
            networks += contents.networks[networks.count...]
            environments += contents.environments[environments.count...]
        }
    }

    /// Returns how many events nodes have handled since the last call.
    mutating func takeEventCount() -> Int {
        defer { eventCount = 0 }
        return eventCount
    }

    // MARK: - Environment

    /// Returns the index of an environment.
    mutating func number(of environment: Environment) -> Int {
        let number = table.contents.withLock { $0.number(of: environment) }
        if number >= environments.count { catchUp() }
        return number
    }

    /// Returns the result of an event in the environment with this index.
    mutating func environmentStep(_ environment: Int, _ event: Environment.Event) -> Environment.Step {
        let key = EnvironmentEvent(environment: environment, event: event)
        if let step = environmentSteps[key] { return step }
        var state = environments[environment]
        var request: ClientRequest?
        switch event {
        case .begin(let client):
            request = ClientRequest(request: state.clients[client].begin(&state.history), client: client)
        case .answered(let client, let response):
            let response = table.contents.withLock { $0.responses[response] }
            state.clients[client].take(response, &state.history)
        case .lost(let client):
            state.clients[client].lose(&state.history)
        case .lostObjects:
            state.history.hasLostObjects = true
        }
        let step = Environment.Step(
            state: number(of: state), request: request.map { number(of: $0) } ?? 0)
        environmentSteps[key] = step
        return step
    }

    mutating func number(of request: ClientRequest) -> Int {
        table.contents.withLock { $0.number(of: request) }
    }

    func response(_ number: Int) -> KeyResponse {
        table.contents.withLock { $0.responses[number] }
    }

    // MARK: - Network

    /// Returns the index of a network state.
    mutating func number(of network: NetworkState) -> Int {
        let number = table.contents.withLock { $0.number(of: network) }
        if number >= networks.count { catchUp() }
        return number
    }

    /// Returns the index of a network state after a change.
    mutating func change(_ network: Int, _ change: NetworkState.Change) -> Int {
        let key = UInt64(network) << 32 | UInt64(change.code)
        if let number = changes[key] { return number }
        var after = networks[network]
        after.apply(change)
        let number = number(of: after)
        changes[key] = number
        return number
    }

    // MARK: - Hosts

    /// Returns the index of the state of a new node that has just started.
    mutating func first(of host: Int) throws(StorageFailure) -> Int {
        try state(after: ModelHost.Start(host: host, disk: table.emptyDisks[host]))
    }

    /// Returns the result of an event in the host state with this index.
    mutating func step(_ state: Int, _ event: HostEvent) throws(StorageFailure) -> HostStep {
        let key = UInt64(state) << 32 | UInt64(event.code)
        if let step = steps[key] { return step }
        let step: HostStep
        if let known = table.contents.withLock({ $0.steps[key] }) {
            step = known
        } else {
            step = try find(state, event, key)
        }
        steps[key] = step
        if step.state >= states.count { catchUp() }
        return step
    }

    private mutating func find(_ state: Int, _ event: HostEvent, _ key: UInt64) throws(StorageFailure) -> HostStep {
        let before = states[state]
        if event.kind == .crash || event.kind == .amnesia {
            var start = ModelHost.Start(
                host: before.start.host, disk: before.disk, cut: before.cut, milliseconds: before.milliseconds)
            if event.kind == .amnesia {
                let empty = table.emptyDisks[start.host]
                let (disk, blank) = table.contents.withLock { ($0.disks[start.disk], $0.disks[empty]) }
                start.disk = table.remembersEpochs ? try number(of: ModelHost.forget(disk, empty: blank)) : empty
            }
            let step = HostStep(state: try self.state(after: start))
            table.contents.withLock { $0.steps[key] = step }
            return step
        }
        let node = try node(at: state)
        let calls = node.callCount
        send(node, event)
        eventCount += 1
        let fingerprint = try node.fingerprint()
        let after = HostState(
            start: before.start, before: state, event: event,
            milliseconds: before.milliseconds + (event.kind == .wait ? event.number : 0), cut: node.cut,
            disk: node.callCount == calls ? before.disk : try number(of: node.disk),
            hasUncommitted: fingerprint.hasUncommitted)
        let step = table.contents.withLock { contents in
            if let step = contents.steps[key] { return step }
            var step = HostStep(state: contents.number(of: after, fingerprint.bytes))
            for output in node.outputs {
                switch output {
                case .frame(let frame, let peer): step.sent.append((peer, contents.number(of: frame)))
                case .reply(let response, let client): step.replies.append((client, contents.number(of: response)))
                }
            }
            contents.steps[key] = step
            return step
        }
        keep(node, at: step.state)
        return step
    }

    /// Returns the index of the state of a node that has just started.
    private mutating func state(after start: ModelHost.Start) throws(StorageFailure) -> Int {
        if let known = table.contents.withLock({ $0.starts[start] }) {
            if known >= states.count { catchUp() }
            return known
        }
        let node = try self.start(start)
        let fingerprint = try node.fingerprint()
        let state = HostState(
            start: start, before: nil, event: nil, milliseconds: start.milliseconds, cut: start.cut,
            disk: try number(of: node.disk), hasUncommitted: fingerprint.hasUncommitted)
        let number = table.contents.withLock { contents in
            let number = contents.number(of: state, fingerprint.bytes)
            contents.starts[start] = number
            return number
        }
        if number >= states.count { catchUp() }
        keep(node, at: number)
        return number
    }

    private func number(of disk: VirtualFileSystem) throws(StorageFailure) -> Int {
        let bytes = try ModelHost.contents(of: disk)
        return table.contents.withLock { $0.number(of: disk, bytes) }
    }

    // MARK: - Nodes

    private func start(_ start: ModelHost.Start) throws(StorageFailure) -> ModelHost {
        let disk = table.contents.withLock { $0.disks[start.disk] }
        return try ModelHost(start, on: disk)
    }

    private mutating func keep(_ node: ModelHost, at state: Int) {
        if nodes.count >= Self.nodeLimit { nodes.removeAll(keepingCapacity: true) }
        nodes[state] = node
    }

    /// Returns a node in the state with this index: a running one, or one that handles all events of that state's past
    /// again.
    private mutating func node(at state: Int) throws(StorageFailure) -> ModelHost {
        if let node = nodes.removeValue(forKey: state) { return node }
        var events: [HostEvent] = []
        var current = states[state]
        while let before = current.before, let event = current.event {
            events.append(event)
            if let node = nodes.removeValue(forKey: before) {
                return replay(events, node)
            }
            current = states[before]
        }
        return replay(events, try start(current.start))
    }

    private mutating func replay(_ events: [HostEvent], _ node: ModelHost) -> ModelHost {
        for event in events.reversed() {
            send(node, event)
        }
        eventCount += events.count
        return node
    }

    private func send(_ node: ModelHost, _ event: HostEvent) {
        switch event.kind {
        case .frame:
            node.take(table.contents.withLock { $0.frames[event.number] }, from: event.peer)
        case .request:
            node.take(table.contents.withLock { $0.requests[event.number] })
        case .commit: node.commit()
        case .lost: node.lose(event.peer, isCut: false)
        case .cut: node.lose(event.peer, isCut: true)
        case .reached: node.reach(event.peer)
        case .wait: node.wait(milliseconds: event.number)
        case .crash, .amnesia, nil: preconditionFailure("event \(event.code) begins another life")
        }
    }
}
