import ClusterClient
import Coordinator
import NIOCore
import NIOPosix
import RPC
import RPCFraming
import StateMachines
import Synchronization

/// A client of one Toystore node, over RPC: the responses have dots and tombstones, which the checkers need. Some
/// writes go over HTTP.
///
/// It has one RPC connection, opened with the first request and again after it was lost.
final class ToystoreNodeClient: AtomicSystemClient {
    private let link: NodeLink
    private let writer: ToystoreHTTPWriter
    /// How many writes there were that could go over HTTP.
    private let writeCount = Atomic(0)

    /// One in this many writes goes over HTTP.
    private static let writerRarity = 4

    /// A response may come later than this after the deadline of its request, but nobody would wait for it.
    private static let grace: Duration = .seconds(30)

    init(of host: TestHost) {
        writer = ToystoreHTTPWriter(to: host)
        let configuration = ClientConfiguration()
        link = NodeLink(
            to: Endpoint(host: host.address, port: host.port),
            with: PeerDialer(as: .anonymousClient, configuration: configuration.connection),
            on: MultiThreadedEventLoopGroup.singleton.next(), configuration: configuration)
    }

    func respond(to request: SystemRequest) async -> SystemResponse? {
        let response: KeyResponse?
        switch request {
        case .put(let put)
        where ToystoreHTTPWriter.supports(put)
            && writeCount.add(1, ordering: .relaxed).oldValue % Self.writerRarity == 0:
            return await writer.respond(to: put, within: Self.timeout(of: put.options) + Self.grace)
        case .put(let put): response = await call(.put(put))
        case .get(let get): response = await call(.get(get))
        }
        return switch response {
        case .found(let object): .found(object)
        case .absent: .absent
        case .written(let dot, let object): .written(dot: dot, object: object)
        case .returned: .failed(.invalid("the response is that of an atomic operation"))
        case .failed(let failure): .failed(failure)
        case nil: nil
        }
    }

    func perform(_ command: AtomicCommand) async -> KeyResponse? {
        await call(.atomic(command))?.answering(command.operation)
    }

    private static func timeout(of options: RequestOptions) -> Duration {
        options.timeout.map { .nanoseconds($0) } ?? RequestOptions.standardTimeout
    }

    private func call(_ request: KeyRequest) async -> KeyResponse? {
        let timeout: Duration = Self.timeout(of: request.options)
        var payload = ByteBuffer()
        request.encode(into: &payload)
        do throws(RPCFailure) {
            return response(try await call(payload, within: timeout, timeout + Self.grace))
        } catch {
            return error.isNotSent ? .failed(.timeout(required: 0, available: 0, outcome: .notApplied)) : nil
        }
    }

    func close() async {
        writer.close()
        await link.close()
    }

    /// Sends a request once. Only if the node had closed the connection before, it is opened again first.
    private func call(
        _ payload: ByteBuffer, within openingLimit: Duration, _ limit: Duration
    ) async throws(RPCFailure) -> Frame {
        while true {
            let opened: NodeLink.OpenConnection
            switch await link.connection(within: openingLimit) {
            case .success(let connection): opened = connection
            case .failure(.notConnected(let reason)): throw .notConnected(reason ?? .connectTimeout)
            case .failure(.cancelled), .failure(.closed): throw .notConnected(.closedHere)
            }
            do throws(RPCFailure) {
                return try await opened.connection.call(.request, payload: payload, timeout: limit)
            } catch .notConnected(let reason) {
                link.discard(opened.connection)
                guard opened.isReused else { throw .notConnected(reason) }
            } catch .connectionLost(let reason) {
                link.discard(opened.connection)
                throw .connectionLost(reason)
            }
        }
    }

    private func response(_ frame: Frame) -> KeyResponse {
        var payload = frame.payload
        do throws(DecodingFailure) {
            guard frame.flags.contains(.failure) else { return try KeyResponse(decoding: &payload) }
            return .failed(try RequestFailure(decoding: &payload))
        } catch {
            // The checkers report it, since no correct request is invalid.
            return .failed(.invalid("the response cannot be decoded: \(error)"))
        }
    }
}

extension Hello {
    /// The introduction of a client to a node of any cluster.
    fileprivate static var anonymousClient: Hello {
        do throws(DecodingFailure) {
            return try Hello(role: .client, clusterName: "", features: [.extensions, .farewell])
        } catch {
            preconditionFailure("an empty name is too long for a greeting: \(error)")
        }
    }
}
