import Causality
import Coordinator
import NIOCore
import StateMachines
import Teardown

/// A client that knows one node of a Redis system, as an application would.
///
/// It writes to the primary, which its node names. Strict reads go there as well. All others are answered by its node,
/// which may be behind. See `PlainRegister` for how values become objects.
struct RedisClient: SystemClient {
    /// What a node says about its part in the replication.
    enum Role: Equatable {
        case primary(offset: Int)
        case replica(of: RedisConnections.Place, isConnected: Bool, offset: Int)
    }

    private let place: RedisConnections.Place
    private let replicas: Int
    private let trustsReplicas: Bool
    private let connections = RedisConnections()

    init(of host: TestHost, replicas: Int, trustsReplicas: Bool) {
        place = RedisConnections.Place(host: host.address, port: host.port)
        self.replicas = replicas
        self.trustsReplicas = trustsReplicas
    }

    func close() async {
        await connections.close()
    }

    /// Always returns a response: if there is none, the primary may be silent, and not the node of this client.
    func respond(to request: SystemRequest) async -> SystemResponse? {
        let timeout = request.options.timeout ?? RequestOptions.standardTimeout.nanoseconds
        let deadline = NIODeadline.now() + .nanoseconds(timeout)
        do throws(RedisConnections.Failure) {
            switch request {
            case .get(let get): return try await read(get, by: deadline)
            case .put(let put): return try await write(put, by: deadline)
            }
        } catch {
            return switch error {
            case .unreachable: .failed(.unavailable(required: 1, available: 0, missing: [], outcome: .notApplied))
            case .unanswered: .failed(.timeout(required: 1, available: 0, outcome: .unknown))
            }
        }
    }

    // MARK: - Requests

    private func read(_ get: GetRequest, by deadline: NIODeadline) async throws(RedisConnections.Failure)
        -> SystemResponse
    {
        let command = [ByteBuffer(string: "GET"), get.key]
        var answering = get.options.sloppy || trustsReplicas ? place : try await primary(by: deadline)
        var reply = try await connections.replies(to: [command], from: answering, by: deadline)[0]
        if reply == .null, !trustsReplicas, answering == place {
            // A replica that is behind may lack the key, so only the primary can say that it does not exist.
            answering = try await primary(by: deadline)
            reply = try await connections.replies(to: [command], from: answering, by: deadline)[0]
        }
        return switch reply {
        case .bytes(let value): .found(PlainRegister.object(showing: value, at: get.key))
        case .null: .absent
        default: .failed(Self.failure(reply))
        }
    }

    /// Sets a key, unless it has the value of a later write, or any value that the writer cannot have seen.
    private static let script = """
        local value = redis.call('GET', KEYS[1])
        if value and (ARGV[2] == 'new' or tonumber(string.match(value, ' write (%d+) of ')) >= tonumber(ARGV[1])) then
          return 0
        end
        redis.call('SET', KEYS[1], ARGV[3])
        return 1
        """

    private func write(_ put: PutRequest, by deadline: NIODeadline) async throws(RedisConnections.Failure)
        -> SystemResponse
    {
        guard case .value(let value, _) = put.content, let dot = PlainRegister.dot(of: value, at: put.key),
            put.precondition == .none, put.expiry == .never
        else {
            return .failed(.invalid("this client only writes values of registers, without conditions or expiry"))
        }
        let mode = put.seeing == .seen(CausalContext()) ? "new" : "later"
        let required = (put.options.write ?? .quorum).resolved(owners: replicas)
        var commands = [
            [
                ByteBuffer(string: "EVAL"), ByteBuffer(string: Self.script), ByteBuffer(string: "1"), put.key,
                ByteBuffer(string: "\(dot.counter - 1)"), ByteBuffer(string: mode), value,
            ]
        ]
        let primary = try await primary(by: deadline)
        if required > 1 {
            // The primary answers a little before the deadline, to say how many replicas have the write.
            let left = max((deadline - .now()).nanoseconds / 1_000_000 - 50, 1)
            commands.append(["WAIT", "\(required - 1)", "\(left)"].map { ByteBuffer(string: $0) })
        }
        let replies = try await connections.replies(to: commands, from: primary, by: deadline)
        switch replies[0] {
        case .number(1): break
        case .number: return .failed(.tooManySiblings(limit: 1))
        default: return .failed(Self.failure(replies[0]))
        }
        if required > 1 {
            guard case .number(let confirmed) = replies[1], confirmed + 1 >= required else {
                return .failed(.timeout(required: required, available: 1, outcome: .unknown))
            }
        }
        return .written(dot: dot, object: nil)
    }

    /// The meaning of an error or an unexpected reply. Redis has not done what it answers with an error.
    static func failure(_ reply: RESPValue) -> RequestFailure {
        guard case .error(let text) = reply else { return .invalid("Redis replied \(reply)") }
        return switch text.prefix(while: { $0 != " " }) {
        case "READONLY", "LOADING", "MASTERDOWN", "NOREPLICAS":
            .unavailable(required: 1, available: 0, missing: [], outcome: .notApplied)
        default: .storage(text, outcome: .notApplied)
        }
    }

    // MARK: - Replication

    private func primary(by deadline: NIODeadline) async throws(RedisConnections.Failure) -> RedisConnections.Place {
        switch try await role(by: deadline) {
        case .primary: place
        case .replica(let primary, _, _): primary
        case nil: throw .unreachable
        }
    }

    /// Asks the node for its role; `nil` if it does not say.
    func role(by deadline: NIODeadline) async throws(RedisConnections.Failure) -> Role? {
        do {
            return Self.role(
                try await connections.replies(to: [[ByteBuffer(string: "ROLE")]], from: place, by: deadline)[0])
        } catch {
            // The request itself has not been sent.
            throw .unreachable
        }
    }

    static func role(_ reply: RESPValue) -> Role? {
        guard case .array(let fields) = reply, let name = fields.first?.string else { return nil }
        switch name {
        case "master":
            guard fields.count >= 2, case .number(let offset) = fields[1] else { return nil }
            return .primary(offset: offset)
        case "slave":
            guard fields.count >= 5, let host = fields[1].string, case .number(let port) = fields[2],
                case .number(let offset) = fields[4]
            else { return nil }
            return .replica(
                of: RedisConnections.Place(host: host, port: port), isConnected: fields[3].string == "connected",
                offset: offset)
        default: return nil
        }
    }
}
