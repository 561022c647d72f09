import AccessControl
import ConnectionAdmission
import Dispatch
import Logging
import NIOCore
import RPC
import StateMachines

/// Drives a node's `LedgerSync` on one event loop. Each exchange has a connection of its own: they are rare, and the
/// handshake proves the secrets that both ends have now.
// Unchecked, because its state is only used on the event loop. The methods that are not private switch to it first.
final class LedgerRunner: @unchecked Sendable {
    /// What the runner needs of its node.
    struct Surroundings: Sendable {
        let dialer: PeerDialer
        let store: @Sendable (AccessLedger) throws -> Void
        /// The queue for what blocks.
        let queue: DispatchQueue
        let adopt: @Sendable (AccessLedger) -> Void
        let describe: @Sendable () -> MemberSecurity
        let keyring: @Sendable () -> Keyring
        let members: @Sendable () -> [SecuredMember]
        let logger: Logger
    }

    /// The time limit of each step of an exchange.
    private static let timeout: Duration = .seconds(2)

    private let eventLoop: any EventLoop
    private let node: Surroundings
    private let dialer: PeerDialer
    private let channels: OpenChannels = OpenChannels()
    private var machine: LedgerSync
    private var effects: Effects<LedgerSync.Effect> = Effects()
    private var members: [SecuredMember] = []
    private var lastNumber: UInt64 = 0
    private var calls: [UInt64: @Sendable (LedgerReply) -> Void] = [:]
    private var commands: [UInt64: @Sendable (SecurityAnswer?) -> Void] = [:]
    private var exchanges: [NodeID: Task<Void, Never>] = [:]
    private var timer: Scheduled<Void>?
    private var isStopped: Bool = false
    private var isDiskFailing: Bool = false

    init(_ machine: LedgerSync, on eventLoop: any EventLoop, in node: Surroundings) {
        (self.machine, self.eventLoop, self.node) = (machine, eventLoop, node)
        var dialer = node.dialer
        dialer.observer = nil
        (dialer.configuration.connectTimeout, dialer.configuration.handshakeTimeout) = (Self.timeout, Self.timeout)
        dialer.prepareChannel = { [channels] in
            guard channels.add($0) else { throw ChannelError.ioOnClosedChannel }
        }
        self.dialer = dialer
    }

    /// Looks for new members.
    func tick() {
        eventLoop.execute { self.readMembers() }
    }

    /// Runs a command. The answer is `nil` if the node stops first.
    func run(
        _ command: SecurityCommand?, by caller: AccessTokenID? = nil,
        completion: @escaping @Sendable (SecurityAnswer?) -> Void
    ) {
        eventLoop.execute {
            guard !self.isStopped else { return completion(nil) }
            self.readMembers()
            self.lastNumber += 1
            self.commands[self.lastNumber] = completion
            self.handle(.command(command, request: self.lastNumber, own: self.node.describe(), by: caller))
        }
    }

    /// Merges the ledger of a member.
    func answer(_ ledger: AccessLedger, completion: @escaping @Sendable (LedgerReply) -> Void) {
        eventLoop.execute {
            self.lastNumber += 1
            self.calls[self.lastNumber] = completion
            self.handle(.asked(ledger, call: self.lastNumber))
        }
    }

    /// Ends the exchanges, and returns when nothing needs the event loop or the data directory any more.
    func stop() async {
        let stopping = eventLoop.submit { () -> [Task<Void, Never>] in
            self.isStopped = true
            self.timer?.cancel()
            for completion in exchange(&self.commands, with: [:]).values { completion(nil) }
            return Array(self.exchanges.values)
        }
        let tasks = (try? await stopping.get()) ?? []
        await channels.close(grace: .zero)
        for task in tasks { await task.value }
        await withCheckedContinuation { done in node.queue.async { done.resume() } }
    }

    private func readMembers() {
        let current = node.members()
        guard current != members else { return }
        members = current
        handle(.members(Dictionary(current.map { ($0.id, $0.name) }) { first, _ in first }))
    }

    /// Passes an event to the state machine, or only the time, and carries out the effects.
    private func handle(_ event: LedgerSync.Event?) {
        guard !isStopped else { return }
        let now = Instant(eventLoop.now)
        let keyring: Keyring = node.keyring()
        if keyring.secrets != machine.keyring.secrets { machine.receive(.secrets(keyring), at: now, into: &effects) }
        if let event {
            machine.receive(event, at: now, into: &effects)
        } else {
            machine.expire(at: now, into: &effects)
        }
        for effect in effects.takeAll() { carryOut(effect) }
        timer?.cancel()
        timer = machine.nextDeadline.map { deadline in
            eventLoop.scheduleTask(in: .nanoseconds(now.nanoseconds(to: deadline))) { self.handle(nil) }
        }
    }

    private func carryOut(_ effect: LedgerSync.Effect) {
        switch effect {
        case .adopt(let ledger):
            node.adopt(ledger)
        case .store(let ledger):
            node.queue.async {
                let result = Result { try self.node.store(ledger) }
                self.eventLoop.execute { self.finishStoring(result) }
            }
        case .ask(let member, let ledger):
            let endpoint = members.first { $0.id == member }?.endpoint
            exchanges[member] = Task {
                let reply = await self.ask(member, at: endpoint, ledger)
                self.eventLoop.execute {
                    self.exchanges[member] = nil
                    self.handle(.replied(reply, by: member))
                }
            }
        case .reply(let ledger, let call):
            calls.removeValue(forKey: call)?(LedgerReply(ledger, security: machine.describing(node.describe())))
        case .finish(let answer, let request):
            commands.removeValue(forKey: request)?(answer)
        }
    }

    private func finishStoring(_ result: Result<Void, any Error>) {
        if case .failure(let error) = result {
            if !isDiskFailing { node.logger.error("the tokens cannot be written, and are only in memory: \(error)") }
            isDiskFailing = true
        } else {
            isDiskFailing = false
        }
        handle(.stored(isOnDisk: !isDiskFailing))
    }

    private func ask(_ member: NodeID, at endpoint: Endpoint?, _ ledger: AccessLedger) async -> LedgerSync.Reply {
        guard let endpoint else { return .silent("it is not a member any more") }
        var payload = ByteBuffer()
        ledger.encode(into: &payload)
        do {
            let connection = try await RPCClientConnection.connect(
                to: endpoint, with: dialer, expecting: member, on: eventLoop)
            let frame = try? await connection.call(.ledger, payload: payload, timeout: Self.timeout)
            await connection.close()
            guard var reply = frame?.payload, frame?.flags.contains(.failure) == false else {
                return .silent("no answer in time")
            }
            return .answered(try LedgerReply(decoding: &reply))
        } catch RPCFailure.notConnected(let reason) {
            return .silent("\(reason)")
        } catch {
            return .silent("\(error)")
        }
    }
}

/// A member of the ring, as far as its security needs to know it.
package struct SecuredMember: Equatable, Sendable {
    let id: NodeID
    let name: String
    let endpoint: Endpoint

    package init(id: NodeID, name: String, endpoint: Endpoint) {
        (self.id, self.name, self.endpoint) = (id, name, endpoint)
    }
}
