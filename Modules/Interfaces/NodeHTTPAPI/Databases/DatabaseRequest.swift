import AccessControl
import Coordinator
import StateMachines

/// A database of one of the Redis ports. Database 0 of the shared port has the plain keys.
struct DatabaseName: Equatable {
    static let all: [DatabaseName] = [false, true].flatMap { isAtomic in
        KeyScope.databases.map { DatabaseName(number: $0, isAtomic: isAtomic) }
    }

    var number: Int = 0
    var isAtomic: Bool = false

    var text: String { isAtomic ? "atomic-\(number)" : "\(number)" }
    /// The bytes before the name in each stored key of the shared port.
    var storedPrefix: ByteBuffer { KeyScope(names: ByteBuffer(), inDatabase: number)?.prefix ?? ByteBuffer() }
}

/// A request to a route below `/v1/databases`. Parsing is as strict as that of ``QueryParameters``.
struct DatabaseRequest {
    enum Resource {
        case databases, keys, value

        fileprivate var parameters: [Parameter] {
            switch self {
            case .databases: [.sizes]
            case .keys: [.db, .prefix, .folders, .granted, .cursor, .limit, .after, .reverse, .changes, .queues]
            case .value: [.db, .key, .member, .cursor, .limit, .reverse]
            }
        }
    }

    enum Parameter: String {
        case db, prefix, key, member, after, cursor, limit, reverse, folders, granted, changes, sizes, queues
    }

    let resource: Resource
    var database: DatabaseName = DatabaseName()
    var limit: Int = 100
    /// The parameters that are true.
    var flags: Set<Parameter> = []
    private var given: [Parameter: ByteBuffer] = [:]

    init(_ resource: Resource) {
        self.resource = resource
    }

    init(_ resource: Resource, query: Substring?) throws(Problem) {
        self.resource = resource
        for pair in query?.split(separator: "&") ?? [] {
            let name: String = String(pair.prefix { $0 != "=" })
            guard let parameter = Parameter(rawValue: name), resource.parameters.contains(parameter) else {
                throw .unknown(name, known: resource.parameters.map(\.rawValue))
            }
            guard pair != name, let value = PercentEncoding.decode(pair.dropFirst(name.count + 1)) else {
                throw .invalid(name, "needs a percent-encoded value")
            }
            guard given.updateValue(value, forKey: parameter) == nil else { throw .invalid(name, "given twice") }
            try set(parameter, to: String(buffer: value))
        }
        try checkCombination()
    }

    subscript(parameter: Parameter) -> ByteBuffer? { given[parameter] }

    var prefix: ByteBuffer { given[.prefix] ?? ByteBuffer() }
    var cursor: String? { given[.cursor].map { String(buffer: $0) } }
    var isReversed: Bool { flags.contains(.reverse) }

    /// Returns the folder that stands for a name in this listing: the name up to the first `/` or `:` after the prefix.
    func folder(of name: ByteBuffer) -> ByteBuffer? {
        guard flags.contains(.folders) else { return nil }
        return name.readableBytesView.dropFirst(prefix.readableBytes).firstIndex(where: "/:".utf8.contains).map {
            ByteBuffer(bytes: name.readableBytesView[...$0])
        }
    }

    private mutating func set(_ parameter: Parameter, to text: String) throws(Problem) {
        switch parameter {
        case .db:
            guard let named = DatabaseName.all.first(where: { $0.text == text }) else {
                throw .invalid("db", "must be 0 to 15, or atomic-0 to atomic-15, not \(text)")
            }
            database = named
        case .limit:
            guard let number = Int(text), (1...ListRequest.keyLimit).contains(number) else {
                throw .invalid("limit", "must be from 1 to \(ListRequest.keyLimit), not \(text)")
            }
            limit = number
        case .reverse, .folders, .granted, .changes, .sizes, .queues:
            guard let isSet = Bool(text) else {
                throw .invalid(parameter.rawValue, "must be true or false, not \(text)")
            }
            if isSet { flags.insert(parameter) }
        case .prefix, .key, .member, .after, .cursor:
            break
        }
    }

    private func checkCombination() throws(Problem) {
        let longest: Int = RequestLimits.keyBytes - (database.isAtomic ? 0 : database.storedPrefix.readableBytes)
        for parameter: Parameter in [.prefix, .key, .after] where given[parameter]?.readableBytes ?? 0 > longest {
            throw .invalid(parameter.rawValue, "must have at most \(longest) bytes")
        }
        if resource == .value {
            guard database.isAtomic else { throw .invalid("db", "must be atomic: read other keys at /v1/kv/{key}") }
            guard given[.key] != nil else { throw .invalid("key", "is missing") }
            if given[.member] != nil, cursor != nil { throw .invalid("member", "cannot be combined with cursor") }
        } else if database.isAtomic {
            for parameter: Parameter in [.after, .reverse, .changes] where given[parameter] != nil {
                throw .invalid(parameter.rawValue, "the keys of an atomic database have neither an order nor a feed")
            }
        } else if given[.queues] != nil {
            throw .invalid("queues", "only an atomic database has them")
        }
    }
}

extension Problem {
    static let foreignDatabaseCursor: Problem = .invalid("cursor", "must be what the previous page has in next")
}
