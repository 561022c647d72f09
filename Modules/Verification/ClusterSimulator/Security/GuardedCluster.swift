import AccessControl
import Histories
import StateMachines
import VirtualTime

/// Drives the `LedgerSync` of each host as a node does (`LedgerRunner` and `NodeGuard` in the module `NodeSecurity`).
///
/// Each exchange is a new connection, which needs a secret that both ends have. The ring is not simulated: every node
/// learns of a change of the members within half a second, even across a network partition.
final class GuardedCluster {
    /// The time limit of each step of an exchange, in milliseconds.
    static let timeout: Int64 = 2000
    /// The longest delay of a message, in milliseconds.
    static let delayLimit: Int64 = 3000

    var generator: SeededGenerator
    private(set) var members: [GuardedHost] = []
    /// The removed members that still run.
    private(set) var formerMembers: [GuardedHost] = []
    /// How many of 100 messages are lost.
    var losses: Int = 0
    /// How many of 100 messages are late.
    var delays: Int = 0
    /// The number of effects so far.
    private(set) var effectCount: Int = 0
    private(set) lazy var checker: SecurityChecker = SecurityChecker(of: self)
    var trace: Trace = Trace()
    /// Milliseconds since the beginning.
    private(set) var now: Int64 = 0
    private var schedule: Schedule<Int64, () throws(Violation) -> Void> = Schedule()
    private var lastNumber: UInt64 = 0
    private var hostCount: Int = 0

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    private var instant: Instant { Instant(nanoseconds: now * 1_000_000) }

    func draw(below limit: Int) -> Int { Int(generator.below(UInt64(limit))) }

    func pick<Element>(_ list: [Element]) -> Element? { list.isEmpty ? nil : list[draw(below: list.count)] }

    func report(_ what: String) { trace.report(what, at: instant.nanoseconds) }

    // MARK: - Time

    func after(_ milliseconds: Int64, _ action: @escaping () throws(Violation) -> Void) {
        schedule.insert(action, at: now + milliseconds)
    }

    /// Runs for some milliseconds, or until a condition holds.
    func run(for milliseconds: Int64, until isReached: () -> Bool = { false }) throws(Violation) {
        let end = now + milliseconds
        while !isReached() {
            try checker.checkConnections()
            guard let (time, action) = schedule.popFirst(until: end) else { return now = end }
            now = time
            try action()
        }
    }

    /// Drops all that waits, which refers to the cluster and would keep it in memory.
    func close() {
        schedule = Schedule()
        for host in members + formerMembers { host.node = nil }
    }

    // MARK: - Hosts

    /// Starts a new node, whose data directory is empty.
    func add(file: [String], isFounder: Bool = false) throws(Violation) {
        let host = GuardedHost(number: hostCount, file: file)
        hostCount += 1
        members.append(host)
        try start(host, isMember: false)
        if isFounder, let node = host.node {
            try handle(.asked(AccessLedger(plaintext: .forbidden), call: 0), by: node, at: host)
        }
        announceMembers()
    }

    /// Removes a member. It goes on running until ``stopFormerMembers()``.
    func remove(_ host: GuardedHost) {
        report("\(host.name) is removed")
        host.isHeldDown = true
        members.removeAll { $0 === host }
        formerMembers.append(host)
        announceMembers()
    }

    func stopFormerMembers() {
        for host in exchange(&formerMembers, with: []) { kill(host) }
    }

    private var names: [NodeID: String] { Dictionary(uniqueKeysWithValues: members.map { ($0.id, $0.name) }) }

    private func announceMembers() {
        for host in members + formerMembers {
            after(Int64(draw(below: 500))) { [self] () throws(Violation) in
                if let node = host.node { try handle(.members(names), by: node, at: host) }
            }
        }
    }

    /// Starts a node that is down. It stays down if it has to write its file, and cannot.
    func start(_ host: GuardedHost, isMember: Bool = true) throws(Violation) {
        guard !host.isRunning, !host.isHeldDown else { return }
        switch StoredAccess.start(from: host.disk, isMember: isMember, hasSecret: !host.file.isEmpty) {
        case .refused:
            throw Violation(.nobodyIsLockedOut, "\(host.name) refuses to start")
        case .open:
            report("\(host.name) starts without a secret")
            host.isRunning = true
        case .guarded(let stored):
            guard stored == host.disk || !host.isDiskFull else { return }
            report("\(host.name) starts with the secrets \(host.file), and plaintext \(stored.ledger.plaintext)")
            let node = GuardedHost.Node(host.id, stored: stored, secrets: host.file)
            (host.disk, host.node, host.isRunning) = (stored, node, true)
            try handle(.members(names), by: node, at: host)
            try send(nil, to: host) { _ in node.hasCaughtUp = true }
        }
    }

    /// Ends a node at once. A write that is under way has either replaced the file or not.
    func kill(_ host: GuardedHost) {
        guard host.isRunning else { return }
        report("\(host.name) is killed")
        if let node = host.node {
            if let ledger = node.writing, !host.isDiskFull, draw(below: 2) == 0 { write(ledger, of: node, at: host) }
            let commands = exchange(&node.commands, with: [:])
            for (_, completion) in commands.sorted(by: { $0.key < $1.key }) { completion(nil) }
            node.calls = [:]
        }
        (host.node, host.isRunning) = (nil, false)
    }

    /// Replaces the secret file of a host. Its node reads it within a second.
    func copy(_ file: [String], to host: GuardedHost) {
        report("\(host.name) gets the secrets \(file)")
        host.file = file
        after(Int64(draw(below: 1000))) { [self] () throws(Violation) in
            guard let node = host.node, node.secrets != host.file else { return }
            node.secrets = host.file
            try send(.report, to: host) { _ in }
        }
    }

    /// Runs a command at a host. The answer is `nil` if its node ends first.
    func send(
        _ command: SecurityCommand?, to host: GuardedHost, by caller: AccessTokenID? = nil,
        completion: @escaping (SecurityAnswer?) -> Void
    ) throws(Violation) {
        guard let node = host.node else { return completion(nil) }
        lastNumber += 1
        let request = lastNumber
        checker.begin(command, request: request, by: caller, at: host)
        node.commands[request] = { [checker] answer in
            checker.forget(request)
            completion(answer)
        }
        try handle(.command(command, request: request, own: node.security, by: caller), by: node, at: host)
    }

    // MARK: - The driver

    /// Passes an event to a node, or only the time, unless the node has ended.
    private func handle(_ event: LedgerSync.Event?, by node: GuardedHost.Node, at host: GuardedHost) throws(Violation) {
        guard host.node === node else { return }
        var effects = Effects<LedgerSync.Effect>()
        if node.secrets != node.machine.keyring.secrets {
            node.machine.receive(.secrets(node.keyring(at: host.name)), at: instant, into: &effects)
        }
        if let event {
            node.machine.receive(event, at: instant, into: &effects)
        } else {
            node.machine.expire(at: instant, into: &effects)
        }
        for effect in effects.takeAll() { try carryOut(effect, of: node, at: host) }
        guard let deadline = node.machine.nextDeadline, deadline != node.timer else { return }
        node.timer = deadline
        after(instant.nanoseconds(to: deadline) / 1_000_000) { [self] () throws(Violation) in
            if node.timer == deadline { try handle(nil, by: node, at: host) }
        }
    }

    private func carryOut(
        _ effect: LedgerSync.Effect, of node: GuardedHost.Node, at host: GuardedHost
    ) throws(Violation) {
        effectCount += 1
        switch effect {
        case .adopt(let ledger):
            try checker.checkAdoption(of: ledger, after: node.adopted, at: host)
            node.adopted = ledger
        case .store(let ledger):
            node.writing = ledger
            after(generator.logUniform(host.isDiskSlow ? 100...5000 : 1...20)) { [self] () throws(Violation) in
                guard host.node === node else { return }
                node.writing = nil
                if !host.isDiskFull { write(ledger, of: node, at: host) }
                try handle(.stored(isOnDisk: !host.isDiskFull), by: node, at: host)
            }
        case .ask(let member, let ledger):
            ask(member, ledger, from: node, at: host)
        case .reply(let ledger, let call):
            node.calls.removeValue(forKey: call)?(LedgerReply(ledger, security: node.machine.describing(node.security)))
        case .finish(let answer, let request):
            try checker.check(answer, to: request, at: host)
            node.commands.removeValue(forKey: request)?(answer)
        }
    }

    private func write(_ ledger: AccessLedger, of node: GuardedHost.Node, at host: GuardedHost) {
        host.disk = StoredAccess(ledger, hasJoinedWithSecret: node.hasJoinedWithSecret)
        checker.noteWrite(of: ledger, at: host)
    }

    // MARK: - The network

    /// Performs an action when a message arrives, if it does.
    private func transmit(
        from sender: GuardedHost, to recipient: GuardedHost, _ arrival: @escaping () throws(Violation) -> Void
    ) {
        guard sender.side == recipient.side, draw(below: 100) >= losses else { return }
        after(generator.logUniform(draw(below: 100) < delays ? 10...Self.delayLimit : 1...4), arrival)
    }

    private func ask(_ member: NodeID, _ ledger: AccessLedger, from node: GuardedHost.Node, at host: GuardedHost) {
        var (isConnected, isOver) = (false, false)
        let end = { [self] (reply: LedgerSync.Reply) throws(Violation) in
            guard !exchange(&isOver, with: true) else { return }
            try handle(.replied(reply, by: member), by: node, at: host)
        }
        after(Self.timeout) { () throws(Violation) in if !isConnected { try end(.silent("no connection in time")) } }
        guard let peer = members.first(where: { $0.id == member }) else { return }
        transmit(from: host, to: peer) { [self] () throws(Violation) in
            guard !isOver, host.node === node else { return }
            guard let other = peer.node, host.sharesSecret(with: peer) else { return try end(.silent("no TLS")) }
            isConnected = true
            after(Self.timeout) { () throws(Violation) in try end(.silent("no answer in time")) }
            transmit(from: host, to: peer) { [self] () throws(Violation) in
                guard peer.node === other else { return }
                lastNumber += 1
                other.calls[lastNumber] = { [self] reply in
                    transmit(from: peer, to: host) { () throws(Violation) in try end(.answered(reply)) }
                }
                try handle(.asked(ledger, call: lastNumber), by: other, at: peer)
            }
        }
    }
}
