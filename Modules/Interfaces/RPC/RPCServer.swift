public import ConnectionAdmission
import Glibc
import NIOCore
import NIOPosix
public import StateMachines
import WireFormat

/// Answers calls over TCP with a function. ``RPCClientConnection/connect(to:)`` makes its client.
///
/// It has neither TLS nor logins: anybody who reaches its port can call it.
public final class RPCServer: Sendable {
    /// Returns the reply to a request. The caller gets the text of an error as an ``RPCRefusal``.
    public typealias Handler = @Sendable (_ request: ByteBuffer) async throws -> ByteBuffer

    private let listener: RPCListener

    /// Where it listens, with the port that the system has chosen if 0 was given.
    public var endpoint: Endpoint { listener.endpoint }

    /// Listens on a port, and runs the handler for each call in a task of its own. That task is cancelled if the
    /// connection ends. A connection has up to 1,024 calls at a time, and 32 MiB of unsent replies; a call beyond
    /// these is refused.
    public init(host: String = Endpoint.standardHost, port: Int, handler: @escaping Handler) async throws(ListenFailure)
    {
        let endpoint = Endpoint(host: host, port: port)
        guard (0...Endpoint.portLimit).contains(port) else {
            throw ListenFailure(IOError(errnoCode: EINVAL, reason: "no such port"), of: .rpc, at: endpoint)
        }
        let hello: Hello = .ofApplication(as: .peer)
        listener = try await RPCListener.bind(
            to: endpoint, acceptor: RPCAcceptor(hello: hello) { _ in ServedCalls(handler) },
            group: MultiThreadedEventLoopGroup.singleton)
    }

    /// Closes the port and all connections.
    public func close() async { await listener.closeWithConnections(grace: .zero) }
}

/// The calls of one connection that have no reply yet. It is only used on that connection's event loop.
private final class ServedCalls: RPCConnectionDelegate {
    private static let callLimit: Int = 1024

    private let handler: RPCServer.Handler
    private var tasks: [UInt64: Task<Void, Never>] = [:]
    private var lastTask: UInt64 = 0

    init(_ handler: @escaping RPCServer.Handler) {
        self.handler = handler
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        let (id, request): (UInt64, ByteBuffer) = (frame.requestID, frame.payload)
        guard frame.kind == .application else {
            return reply(.failure("this is not a Toystore node"), to: id, over: connection)
        }
        guard tasks.count < Self.callLimit else {
            return reply(.failure("\(RPCFailure.busy)"), to: id, over: connection)
        }
        lastTask += 1
        let bound = NIOLoopBound((calls: self, connection: connection), eventLoop: connection.eventLoop)
        tasks[lastTask] = Task { [handler, number = lastTask] in
            let answer: Answer
            do { answer = .reply(try await handler(request)) } catch { answer = .failure("\(error)") }
            bound.eventLoop.execute {
                bound.value.calls.tasks[number] = nil
                bound.value.calls.reply(answer, to: id, over: bound.value.connection)
                bound.value.connection.flush()
            }
        }
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        for task in tasks.values { task.cancel() }
    }

    private enum Answer {
        case reply(ByteBuffer)
        case failure(String)
    }

    private func reply(_ answer: Answer, to id: UInt64, over connection: RPCConnection) {
        let outcome: SendOutcome =
            switch answer {
            case .reply(let bytes): connection.send(kind: .application, flags: .reply, requestID: id, payload: bytes)
            case .failure(let text):
                connection.send(
                    kind: .application, flags: [.reply, .failure], requestID: id,
                    payload: ByteBuffer(string: String(text.unicodeScalars.prefix(4096))))
            }
        switch outcome {
        case .queued, .closed: break
        case .tooLarge(let limit):
            reply(.failure("the reply is over the limit of \(limit) bytes"), to: id, over: connection)
        case .busy:
            // If even a refusal has no room, the caller does not read. It must not wait for this reply.
            guard case .reply = answer else { return connection.close() }
            reply(.failure("the reply is over the limit of what may wait to be sent"), to: id, over: connection)
        }
    }
}

extension FrameKind {
    /// A call of an ``RPCServer``. No node knows it.
    static let application: FrameKind = FrameKind(rawValue: 255)
}

extension Hello {
    static func ofApplication(as role: ConnectionRole) -> Hello {
        let id: NodeID = role == .peer ? NodeID(high: 0, low: 1) : .zero
        do { return try Hello(role: role, nodeID: id, clusterName: "an RPCServer") } catch {
            preconditionFailure("a constant hello is invalid: \(error)")
        }
    }
}
