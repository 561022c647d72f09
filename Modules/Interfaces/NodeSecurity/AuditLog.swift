import AccessControl
import ClusterSecrets
import Logging
import NIOCore
import NodeControl
import NodeGate
import Synchronization

/// The lines of the node's log that begin with `audit:`, whatever its level is. They never have a token or a value.
final class AuditLog: Sendable {
    /// The most refusals that are logged in a second, so that a stranger cannot fill the disk.
    private static let refusalLimit: Int = 50
    private static let keyByteLimit: Int = 128

    private let logger: Logger
    private let refusalsThisSecond: Atomic<Int> = Atomic(0)
    /// The seconds until a datagram is logged again. A member with another secret sends several each second.
    private let datagramPause: Atomic<Int> = Atomic(0)
    let refusedLogins: Atomic<Int> = Atomic(0)
    let deniedOperations: Atomic<Int> = Atomic(0)

    init(logger: Logger) {
        var logger = logger
        logger.logLevel = .info
        self.logger = logger
    }

    /// Notes a connection or a login that is refused, or a connection that is ended.
    func refused(_ what: String, from address: String, via interface: RequestInterface, because reason: String) {
        refusedLogins.add(1, ordering: .relaxed)
        guard hasRoom else { return }
        logger.notice(
            "audit: \(what)", metadata: ["from": "\(address)", "interface": "\(interface)", "reason": "\(reason)"])
    }

    func ignoredDatagram(from address: String, because reason: String) {
        guard datagramPause.compareExchange(expected: 0, desired: 60, ordering: .relaxed).exchanged else { return }
        logger.notice("audit: gossip ignored", metadata: ["from": "\(address)", "reason": "\(reason)"])
    }

    func denied(_ operation: ClientOperation, in context: RequestContext, because reason: String) {
        deniedOperations.add(1, ordering: .relaxed)
        guard hasRoom else { return }
        var fields = Self.fields(of: context, operation)
        fields["reason"] = "\(reason)"
        logger.notice("audit: operation denied", metadata: fields)
    }

    /// Notes an operation that has passed the gate, if it is an administrative action.
    func admitted(_ operation: ClientOperation, in context: RequestContext) {
        switch operation.kind {
        case .commit, .stop, .repairAction, .quarantineAction:
            break
        case .backup, .restore:
            // Each has thousands of requests.
            guard context.caller?.isFirst(operation.kind) != false else { return }
        case .get, .put, .delete, .list, .watch, .publish, .subscribe, .readiness, .status, .ring, .locate, .explain,
            .metrics, .events, .plan,
            .repairStatus, .quarantineListing, .connections, .security:
            return
        }
        logger.notice("audit: administrative action", metadata: Self.fields(of: context, operation))
    }

    func finished(_ command: SecurityCommand, with answer: SecurityAnswer?, in context: RequestContext) {
        var fields = Self.fields(of: context)
        switch command {
        case .report: return
        case .create(let token), .createSigner(let token, _):
            (fields["operation"], fields["token"]) = ("createToken", "\(token.name)")
        case .revoke(let name): (fields["operation"], fields["token"]) = ("revokeToken", "\(name)")
        case .require: fields["operation"] = "requireTLS"
        case .restore: fields["operation"] = "restoreTokens"
        }
        fields["outcome"] = answer.map { "\($0.outcome)" } ?? "unknown"
        logger.notice("audit: administrative action", metadata: fields)
    }

    /// Begins the next second.
    func tick() {
        if datagramPause.load(ordering: .relaxed) > 0 { datagramPause.subtract(1, ordering: .relaxed) }
        let excess = refusalsThisSecond.exchange(0, ordering: .relaxed) - Self.refusalLimit
        if excess > 0 { logger.notice("audit: further refusals were not logged", metadata: ["count": "\(excess)"]) }
    }

    private var hasRoom: Bool { refusalsThisSecond.add(1, ordering: .relaxed).newValue <= Self.refusalLimit }

    private static func fields(of context: RequestContext, _ operation: ClientOperation? = nil) -> Logger.Metadata {
        var fields: Logger.Metadata = ["by": "\(context.principal.name)", "interface": "\(context.interface)"]
        fields["from"] = context.caller.map { "\($0.address)" }
        fields["operation"] = operation.map { "\($0.kind)" }
        switch operation?.keys {
        case .key(let key): fields["key"] = "\(text(of: key))"
        case .prefix(let prefix), .databaseZero(let prefix):
            if prefix.readableBytes > 0 { fields["prefix"] = "\(text(of: prefix))" }
        case .atomicDatabase(let number): fields["atomic-db"] = number.map { "\($0)" } ?? "any"
        case .atomicChannels(let prefix): fields["channel"] = "\(text(of: prefix))"
        // The reason of a denial names the table.
        case .tables, nil: break
        }
        return fields
    }

    /// Returns the beginning of a key, percent-encoded. It ends where a token may begin.
    private static func text(of key: ByteBuffer) -> String {
        let text = key.readableBytesView.prefix(keyByteLimit).map { byte in
            (0x21...0x7E).contains(byte) && byte != UInt8(ascii: "%")
                ? String(Unicode.Scalar(byte)) : "%" + String(Int(byte) | 0x100, radix: 16, uppercase: true).dropFirst()
        }.joined()
        return text.firstRange(of: TokenText.prefix).map { text[..<$0.upperBound] + "…" } ?? text
    }
}

extension RequestContext.Principal {
    /// The name in the log.
    fileprivate var name: String {
        switch self {
        case .program: "program"
        case .anonymous: "anonymous"
        case .stranger: "stranger"
        case .administrator: "secret"
        case .token(let token): "token:\(token.record.name)"
        }
    }
}
