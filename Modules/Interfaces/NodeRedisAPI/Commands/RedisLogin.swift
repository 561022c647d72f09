import NIOCore
import NodeControl
import NodeGate
import RedisCommands

/// The login of a connection. Without TLS, it answers like a Redis server without passwords.
struct RedisLogin {
    /// The user that clients name if they have only a password. It stands for any token's name.
    private static let defaultUser: ByteBuffer = ByteBuffer(string: "default")

    /// The client that is logged in; `nil` if the node has no secret.
    private(set) var caller: Requester?
    /// Whether the connection is in plaintext at a node that requires TLS.
    private(set) var isShutOut: Bool = false
    private let visitor: (any Visitor)?
    private let gate: Gate

    init(of visitor: (any Visitor)?, at gate: Gate) {
        self.visitor = visitor
        self.gate = gate
        caller = visitor?.caller
    }

    /// Whether the node has a secret.
    var isRequired: Bool { caller != nil }

    var isEncrypted: Bool { visitor?.isEncrypted == true }

    /// Throws unless the connection has logged in, or may use this command before that.
    mutating func admit(commandNamed name: ByteBuffer) throws(CommandError) {
        guard let visitor, case .stranger = caller?.principal else { return }
        guard !visitor.isEncrypted else {
            if ["auth", "hello", "quit", "reset"].contains(name.keyword) { return }
            throw CommandError("Authentication required.", code: "NOAUTH")
        }
        do throws(LoginRefusal) {
            try visitor.enterInPlaintext()
            caller = visitor.caller
        } catch {
            isShutOut = true
            throw CommandError(.refused, "\(error): use rediss://, or redis-cli --tls")
        }
    }

    /// Throws if the gate would deny one of several keys, so that a command is not carried out in part. Each request
    /// still passes the gate when it is served.
    func check(_ command: Command) throws(CommandError) {
        guard case .keys(let operations, _) = command, operations.count > 1 else { return }
        for operation in operations { try check(ClientOperation(operation.request)) }
    }

    /// Throws if the gate would deny a command of a transaction, as Redis does when that is queued.
    func check(queued command: KnownCommand, _ arguments: [ByteBuffer], in database: Database) throws(CommandError) {
        guard isRequired else { return }
        var (names, kind): ([ByteBuffer], ClientOperation.Kind) = ([], .put)
        switch command {
        case .value(let command, _):
            let step = command.keyStep > 0 ? command.keyStep : arguments.count
            names = stride(from: 1, to: arguments.count, by: step).map { arguments[$0] }
            if !command.isWrite { kind = .get }
        case .database:
            break
        case .other(.publish):
            try check(ClientOperation(.publish, of: .key(arguments[1])))
        case .other(let name):
            // Its further keys can only be channels.
            if name.runsScript, let key = try? Scripting.keys(in: arguments).first { names = [key] }
        }
        for key in names.compactMap({ try? database.key(named: $0) }) {
            // The writes of a transaction are atomic.
            try check(ClientOperation(kind, of: .key(key), alsoReads: kind == .put))
        }
    }

    /// Throws unless the client may use a database of the atomic port, or with `nil` any.
    func check(writing: Bool, atomicDatabase number: Int?) throws(CommandError) {
        if isRequired {
            try check(ClientOperation(writing ? .put : .get, of: .atomicDatabase(number), alsoReads: writing))
        }
    }

    /// Throws if the gate denies an operation.
    func check(_ operation: ClientOperation) throws(CommandError) {
        do {
            try gate.admit(operation, in: RequestContext(via: .redis, by: caller))
        } catch {
            if case .denied(let reason) = error { throw CommandError(reason, code: "NOPERM") }
        }
    }

    /// Throws if a `HELLO` has left the connection without a login.
    func checkHello() throws(CommandError) {
        guard case .stranger = caller?.principal else { return }
        throw CommandError("HELLO needs a login: use AUTH first, or HELLO 3 AUTH default TOKEN", code: "NOAUTH")
    }

    /// `AUTH [name] token`
    @discardableResult
    mutating func authenticate(_ credentials: ArraySlice<ByteBuffer>) throws(CommandError) -> Reply {
        guard credentials.count <= 2 else { throw .syntax }
        let name = credentials.count == 2 && credentials.first != Self.defaultUser ? credentials.first : nil
        guard let visitor, visitor.isEncrypted else {
            guard credentials.count == 2 else {
                throw CommandError(
                    "AUTH <password> called without any password configured for the default user. "
                        + "Are you sure your configuration is correct?")
            }
            guard name == nil else {
                throw CommandError("invalid username-password pair or user is disabled.", code: "WRONGPASS")
            }
            return .ok
        }
        defer { caller = visitor.caller }
        do {
            try visitor.logIn(token: credentials.last, name: name)
            return .ok
        } catch {
            throw CommandError("invalid username-password pair: \(error)", code: "WRONGPASS")
        }
    }

    mutating func logOut() {
        visitor?.logOut()
        caller = visitor?.caller
    }
}
