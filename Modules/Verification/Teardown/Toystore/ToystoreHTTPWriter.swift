import Causality
import Coordinator
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import StateMachines
import Synchronization

/// Sends writes to one Toystore node over HTTP, each on a connection of its own.
///
/// Reads cannot go over HTTP: the responses have neither dots nor tombstones, which the checkers need. The dot of a
/// write is what the returned context has in addition to the one that was sent.
final class ToystoreHTTPWriter: Sendable {
    private typealias Connection = NIOAsyncChannel<HTTPClientResponsePart, HTTPClientRequestPart>

    private let host: TestHost
    private let connections = Mutex<[ObjectIdentifier: any Channel]>([:])

    private static let connectTimeout: TimeAmount = .seconds(5)

    /// Creates a writer without a connection.
    init(to host: TestHost) {
        self.host = host
    }

    /// Sends a write once. The response may come until `limit` after the connection was opened.
    func respond(to put: PutRequest, within limit: Duration) async -> SystemResponse? {
        var request: [HTTPClientRequestPart] = [.head(head(of: put)), .end(nil)]
        if case .value(let bytes, _) = put.content { request.insert(.body(.byteBuffer(bytes)), at: 1) }
        do {
            return try await exchange(request, within: limit).map { Self.response($0, $1, to: put) }
        } catch {
            return .failed(.timeout(required: 0, available: 0, outcome: .notApplied))
        }
    }

    /// Sends any request once, and returns the response if one comes in time. Throws if nothing was sent.
    func exchange(
        _ request: [HTTPClientRequestPart], within limit: Duration
    ) async throws -> (HTTPResponseHead, ByteBuffer)? {
        let connection: Connection = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(Self.connectTimeout)
            // The node's HTTP port is the one after its RPC port.
            .connect(host: host.address, port: host.port + 1) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHTTPClientHandlers()
                    return try Connection(wrappingChannelSynchronously: channel)
                }
            }
        let channel = connection.channel
        connections.withLock { $0[ObjectIdentifier(channel)] = channel }
        let deadline = channel.eventLoop.scheduleTask(in: .nanoseconds(limit.nanoseconds)) {
            channel.close(promise: nil)
        }
        defer {
            deadline.cancel()
            _ = connections.withLock { $0.removeValue(forKey: ObjectIdentifier(channel)) }
        }
        return try? await connection.executeThenClose { inbound, outbound in
            // All at once: the node may respond and close the connection as soon as it has the last byte, and further
            // writes would fail.
            try await outbound.write(contentsOf: request)
            return try await Self.answer(from: inbound)
        }
    }

    /// Closes all connections. Requests in flight fail.
    func close() {
        for channel in connections.withLock({ Array($0.values) }) {
            channel.close(promise: nil)
        }
    }

    // MARK: - Request

    /// Whether HTTP can express a write, and the response says what the checkers need.
    static func supports(_ put: PutRequest) -> Bool {
        // A condition would make the write an atomic operation, and release 0.8 refuses `atomic=false`.
        guard !put.returnsObject, put.precondition == .none else { return false }
        return switch put.expiry {
        case .never: true
        case .after(let milliseconds): milliseconds % 1000 == 0
        case .at: false
        }
    }

    private func head(of put: PutRequest) -> HTTPRequestHead {
        let key = String(buffer: put.key).addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? ""
        var head = HTTPRequestHead(
            version: .http1_1, method: put.content == .tombstone ? .DELETE : .PUT,
            uri: "/v1/kv/\(key)?\(Self.query(of: put))")
        head.headers.add(name: "Host", value: "\(host.address):\(host.port + 1)")
        head.headers.add(name: "Connection", value: "close")
        if case .value(let bytes, let type) = put.content {
            head.headers.add(name: "Content-Length", value: "\(bytes.readableBytes)")
            if !type.isEmpty { head.headers.add(name: "Content-Type", value: type) }
        }
        if case .seen(let context) = put.seeing {
            let token = context.isEmpty ? "none" : ContextToken(context, key: put.key).text
            head.headers.add(name: "X-Toystore-Context", value: token)
        }
        return head
    }

    private static func query(of put: PutRequest) -> String {
        let options = put.options
        var parameters = ["sloppy=\(options.sloppy)"]
        if let level = options.write { parameters.append("w=\(level)") }
        for (name, size) in [("pw", options.primaryWrite), ("dw", options.durableWrite)] {
            if let size { parameters.append("\(name)=\(size)") }
        }
        if let timeout = options.timeout { parameters.append("timeout=\(max(timeout / 1_000_000, 1))") }
        if case .after(let milliseconds) = put.expiry { parameters.append("ttl=\(milliseconds / 1000)") }
        return parameters.joined(separator: "&")
    }

    // MARK: - Response

    /// Returns the response, or `nil` if the connection ends before it is complete.
    private static func answer(
        from inbound: NIOAsyncChannelInboundStream<HTTPClientResponsePart>
    ) async throws -> (HTTPResponseHead, ByteBuffer)? {
        var head: HTTPResponseHead?
        var body = ByteBuffer()
        for try await part in inbound {
            switch part {
            case .head(let found): head = found
            case .body(let bytes): body.writeImmutableBuffer(bytes)
            case .end: return head.map { ($0, body) }
            }
        }
        return nil
    }

    /// Translates a response. One that makes no sense becomes a failure that the checkers report.
    static func response(_ head: HTTPResponseHead, _ body: ByteBuffer, to put: PutRequest) -> SystemResponse {
        guard head.status == .noContent else {
            guard let problem = try? JSONDecoder().decode(ToystoreProblem.self, from: Data(body.readableBytesView))
            else {
                return .failed(.invalid("the response has the status \(head.status) and no problem"))
            }
            return .failed(problem.failure)
        }
        guard let text = head.headers.first(name: "X-Toystore-Context"),
            let token = try? ContextToken(text: text, key: put.key),
            let dot = token.context.addition(to: put.seeing)
        else { return .failed(.invalid("the response to a write has no context with its dot")) }
        return .written(dot: dot, object: nil)
    }
}

extension CausalContext {
    /// Returns the only dot that this context has in addition to what a writer had seen; `nil` if there is none.
    fileprivate func addition(to seeing: WriteContext) -> Dot? {
        var seen = CausalContext()
        if case .seen(let context) = seeing { seen = context }
        // A counter of the vector has risen, perhaps by several: the new dot has closed a gap.
        let raised = vector.entries.lazy.filter { $0.counter > seen.vector[$0.actor] }
            .map { Dot(actor: $0.actor, counter: seen.vector[$0.actor] + 1) }
        return (Array(raised) + cloud).first { !seen.contains($0) }
    }
}
