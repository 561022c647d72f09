import Coordinator
import NIOHTTP1
import StateMachines

/// The resource that a path names.
enum Route: Equatable {
    case keyValue(ByteBuffer)
    case batch
    case keys
    case changes
    case databases(DatabaseRequest.Resource)
    case cluster
    case plan
    case commit
    case cancel
    case ring
    case repair
    case quarantine(ByteBuffer?)
    case locate(ByteBuffer)
    case explain(ByteBuffer)
    case metrics
    case health
    case readiness
    case openAPI
    case events
    case dashboard(DashboardFile)

    /// The methods that the path accepts.
    var methods: [HTTPMethod] {
        switch self {
        case .keyValue: [.GET, .HEAD, .PUT, .DELETE, .POST]
        case .keys, .changes, .databases: [.GET, .HEAD]
        case .batch, .plan, .commit, .cancel: [.POST]
        case .repair, .quarantine: [.GET, .HEAD, .POST]
        case .metrics: [.GET, .HEAD]
        case .cluster, .ring, .locate, .explain, .health, .readiness, .openAPI: [.GET, .HEAD]
        case .events, .dashboard: [.GET, .HEAD]
        }
    }

    /// Parses a path as it stood in the request line.
    ///
    /// The key is everything after the prefix, so a slash in it may be encoded or not: proxies
    /// that decode `%2F` do no harm.
    init(path: Substring) throws(Problem) {
        if let key = try Self.key(in: path, behind: "/v1/kv/") {
            self = .keyValue(key)
            return
        }
        switch path {
        case "/v1/kv:batch": self = .batch
        case "/v1/keys": self = .keys
        case "/v1/changes": self = .changes
        case "/v1/databases": self = .databases(.databases)
        case "/v1/databases/keys": self = .databases(.keys)
        case "/v1/databases/value": self = .databases(.value)
        case "/v1/cluster": self = .cluster
        case "/v1/cluster/plan": self = .plan
        case "/v1/cluster/commit": self = .commit
        case "/v1/cluster/cancel": self = .cancel
        case "/v1/ring": self = .ring
        case "/v1/repair": self = .repair
        case "/v1/quarantine": self = .quarantine(nil)
        case "/v1/events": self = .events
        case "/metrics": self = .metrics
        case "/healthz": self = .health
        case "/readyz": self = .readiness
        case "/openapi.json": self = .openAPI
        default:
            if let key = try Self.key(in: path, behind: "/v1/locate/") {
                self = .locate(key)
            } else if let key = try Self.key(in: path, behind: "/v1/explain/") {
                self = .explain(key)
            } else if let key = try Self.key(in: path, behind: "/v1/quarantine/") {
                self = .quarantine(key)
            } else if let file = DashboardFile.at(path) {
                self = .dashboard(file)
            } else {
                throw .noSuchRoute
            }
        }
    }

    private static func key(in path: Substring, behind prefix: String) throws(Problem) -> ByteBuffer? {
        guard path.utf8.starts(with: prefix.utf8) else { return nil }
        let text = path.utf8.dropFirst(prefix.utf8.count)
        guard let key = PercentEncoding.decode(Substring(text)) else {
            throw .invalid("key", "must be percent-encoded: ASCII, with two hexadecimal digits after each %")
        }
        guard key.readableBytes > 0 else { throw .invalid("key", "must not be empty") }
        guard key.readableBytes <= RequestLimits.keyBytes else {
            var problem = Problem.tooLarge("the key", limit: RequestLimits.keyBytes)
            problem.status = .uriTooLong
            throw problem
        }
        return key
    }
}
