import AccessControl
import ClusterSecrets
import Dispatch
import Logging
import NIOCore
import NodeControl
import NodeGate
import RPC
import RPCFraming
import StateMachines
import Storage
import Synchronization

/// The security of a node with a secret, as the node's driver uses it: at its ports, its gate, its gossip and its
/// connections to members.
package final class NodeGuard: Reception {
    /// What the metrics show.
    package struct Readings: Sendable {
        package let servesPlaintext: Bool
        package let own: MemberSecurity
        package let refusedLogins: Int
        package let deniedOperations: Int
    }

    private let files: CredentialFiles
    private let logins: Logins
    private let guests: GuestList
    private let audit: AuditLog
    private let logger: Logger
    private let file: AccessFile
    /// What the file had at the start.
    private let stored: StoredAccess
    /// For reading and writing files.
    private let queue: DispatchQueue = DispatchQueue(label: "toystore.security")
    private let isReloading: Atomic<Bool> = Atomic(false)
    private let running: Mutex<(runner: LedgerRunner, ticks: RepeatedTask)?> = Mutex(nil)

    /// Reads a node's secret and certificates.
    ///
    /// - Parameters:
    ///   - paths: Their files.
    ///   - names: The addresses and host names at which clients reach the node.
    ///   - oldest: The oldest version of TLS for HTTP and Redis.
    ///   - stored: What the node begins with. The caller writes it to `file` before the node opens a port.
    ///   - file: The file in the data directory.
    ///   - keepsPlaintext: Whether to serve plaintext for as long as the ledger allows that.
    ///   - strangerLimit: The most connections without a login.
    ///   - logger: The node's log.
    package init(
        _ paths: CredentialPaths, names: [String], oldest: OldestTLSVersion, stored: StoredAccess, in file: AccessFile,
        keepsPlaintext: Bool, strangerLimit: Int, logger: Logger
    ) throws(SecretFailure) {
        let cryptography = try BuiltInCryptography.get()
        files = try CredentialFiles(paths, names: names, oldest: oldest, cryptography: cryptography, logger: logger)
        logins = Logins(keepsPlaintext: keepsPlaintext) { cryptography.identity(ofToken: $0) }
        audit = AuditLog(logger: logger)
        guests = GuestList(
            logins: logins, signatures: Signatures(logins: logins, files: files, cryptography: cryptography),
            audit: audit, strangerLimit: strangerLimit)
        (self.stored, self.file, self.logger) = (stored, file, logger)
        // No token is valid until the node knows the time.
        logins.update(to: stored.ledger, at: .max)
        if let warning { logger.warning("\(warning)") }
    }

    /// A sentence for the log and the status, until the cluster requires TLS.
    package var warning: String? {
        guard logins.ledger.plaintext == .allowed else { return nil }
        return logins.servesPlaintext
            ? "the cluster is open despite its secret: anybody who reaches a port can read and delete all data in "
                + "plaintext, until you run toystore security require"
            : "this node refuses plaintext, but its cluster does not require TLS yet. Once all members have the secret, "
                + "run toystore security require. Until then, it only works with the others if it has --keep-plaintext"
    }

    /// Begins to watch the files and the connections. It ends with the event loop.
    package func watch(on eventLoop: any EventLoop) {
        eventLoop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [self] _ in
            audit.tick()
            guests.sweep(at: eventLoop.now, secrets: files.credentials.secrets)
            reload()
        }
    }

    /// Reads the secret and the certificates again, in the background.
    package func reload() {
        guard !isReloading.exchange(true, ordering: .relaxed) else { return }
        queue.async { [self] in
            // A handshake with each member proves the new secrets for the connections that are open.
            if files.reload() { running.withLock { $0?.runner.run(.report) { _ in } } }
            isReloading.store(false, ordering: .relaxed)
        }
    }

    // MARK: - Connections

    package func receive(_ channel: any Channel, via interface: RequestInterface) throws -> any Visitor {
        let watch = GuestWatch(guests.add(channel, via: interface))
        try channel.pipeline.syncOperations.addHandlers(TLSDetector(before: watch, files: files, audit: audit), watch)
        return watch.guest
    }

    /// Logs in the initiator of an RPC connection, or returns why it is refused. Only a member's key makes a peer.
    package func refusal(of hello: Hello, on channel: any Channel) -> HandshakeRefusal? {
        guard let guest = Self.guest(of: channel) else { return .unauthorized }
        do throws(LoginRefusal) {
            switch (guest.transport, hello.role) {
            case (.plaintext, _):
                guard !hello.features.contains(.prefersTLS) else {
                    return .other("it has a secret now, and speaks TLS")
                }
                try guest.enterInPlaintext(isClient: hello.role == .client)
            case (_, .peer) where guest.key?.role != .member:
                let reason = "only a node with the secret can be a member"
                audit.refused("login refused", from: guest.address, via: .rpc, because: reason)
                return .denied(reason)
            case _ where guest.key == nil:
                try guest.logIn(token: hello.credential.readableBytes > 0 ? hello.credential : nil, name: nil)
            default:
                break
            }
            return nil
        } catch .plaintext {
            let remedy =
                hello.role == .peer ? "start this node with --secret-file" : "give a token and the CA, or the secret"
            return .denied("it requires TLS, and the connection is in plaintext: \(remedy)")
        } catch {
            return .denied("\(error)")
        }
    }

    /// Returns who has logged in on an inbound channel, and whether it has proved to be a member.
    package static func login(on channel: any Channel) -> (caller: Requester, isMember: Bool)? {
        guest(of: channel).map { ($0.caller, $0.key?.role == .member) }
    }

    private static func guest(of channel: any Channel) -> Guest? {
        (try? channel.pipeline.syncOperations.handler(type: GuestWatch.self))?.guest
    }

    /// For the connections to other nodes.
    package var encryption: any ChannelEncryption { PeerEncryption(files: files, guests: guests) }

    package var gossip: GossipSeal { GossipSeal(files: files, logins: logins, audit: audit) }

    /// The policy of the node's gate.
    package func refusal(of operation: ClientOperation, in context: RequestContext) -> GateRefusal? {
        guard let reason = logins.denial(of: operation, to: context.principal) else {
            audit.admitted(operation, in: context)
            return nil
        }
        audit.denied(operation, in: context, because: reason)
        return .denied(reason)
    }

    // MARK: - The ledger

    package var ledger: AccessLedger { logins.ledger }

    /// Begins to keep the ledger in step with the other members.
    ///
    /// - Parameters:
    ///   - own: This node.
    ///   - isFounder: Whether it has just created its cluster, which then requires TLS from its birth.
    ///   - dialer: The node's dialer.
    ///   - eventLoop: The event loop for this work.
    ///   - members: Returns the members of the ring.
    ///   - time: Returns the time by which tokens expire, in milliseconds since 1970.
    package func start(
        _ own: NodeID, isFounder: Bool, dialer: PeerDialer, on eventLoop: any EventLoop,
        members: @escaping @Sendable () -> [SecuredMember], time: @escaping @Sendable () -> UInt64
    ) {
        var dialer = dialer
        dialer.encryption = PeerEncryption(files: files, guests: guests, insists: true)
        let surroundings = LedgerRunner.Surroundings(
            dialer: dialer,
            store: { [file, stored] in
                try file.replace(with: StoredAccess($0, hasJoinedWithSecret: stored.hasJoinedWithSecret))
            }, queue: queue,
            adopt: { [self] ledger in
                let before: AccessLedger.Plaintext = logins.ledger.plaintext
                logins.update(to: ledger, at: time())
                if before == .allowed, ledger.plaintext == .forbidden { logger.notice("TLS is required from now on") }
                if before != .allowed, let warning { logger.warning("\(warning)") }
                guests.sweep(at: eventLoop.now, secrets: files.credentials.secrets)
            }, describe: { [self] in description }, keyring: { [files] in files.credentials.keyring }, members: members,
            logger: logger)
        let runner = LedgerRunner(LedgerSync(of: own, stored: stored.ledger), on: eventLoop, in: surroundings)
        logins.update(at: time())
        if isFounder { runner.answer(AccessLedger(plaintext: .forbidden)) { _ in } }
        let ticks = eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(500)) { [self] _ in
            if logins.update(at: time()) { guests.sweep(at: eventLoop.now, secrets: files.credentials.secrets) }
            runner.tick()
        }
        running.withLock { $0 = (runner, ticks) }
    }

    /// Returns when a majority of the members has told its ledger, all have been tried, or three seconds have passed.
    /// The node then knows what has been acknowledged while it was away.
    package func catchUp() async {
        guard let runner = running.withLock({ $0?.runner }) else { return }
        await withCheckedContinuation { done in runner.run(nil) { _ in done.resume() } }
    }

    /// Runs a command that has passed the gate. The answer is `nil` if the node is stopping.
    package func run(
        _ command: SecurityCommand, in context: RequestContext,
        completion: @escaping @Sendable (SecurityAnswer?) -> Void
    ) {
        guard let runner = running.withLock({ $0?.runner }) else { return completion(nil) }
        let caller: AccessTokenID? = if case .token(let token) = context.principal { token.record.id } else { nil }
        runner.run(command, by: caller) { [audit] answer in
            audit.finished(command, with: answer, in: context)
            completion(answer)
        }
    }

    /// Merges the ledger of a member.
    package func answer(_ ledger: AccessLedger, completion: @escaping @Sendable (LedgerReply) -> Void) {
        running.withLock { $0?.runner }?.answer(ledger, completion: completion)
    }

    /// Returns when nothing is written to the data directory any more.
    package func stop() async {
        let stopped = running.withLock { $0.take() }
        stopped?.ticks.cancel()
        await stopped?.runner.stop()
    }

    /// Returns what locks clients out, or will soon, in a sentence each.
    package func lockouts() -> [String] { files.lockouts() }

    package var readings: Readings {
        Readings(
            servesPlaintext: logins.servesPlaintext, own: description,
            refusedLogins: audit.refusedLogins.load(ordering: .relaxed),
            deniedOperations: audit.deniedOperations.load(ordering: .relaxed))
    }

    private var description: MemberSecurity {
        let credentials = files.credentials
        var own = MemberSecurity(secrets: credentials.secrets, hasJoinedWithSecret: stored.hasJoinedWithSecret)
        (own.certificateExpiry, own.fileProblem) = (credentials.validity?.end, files.problem)
        own.plaintextUsers = guests.plaintextUsers(at: .now())
        return own
    }
}
