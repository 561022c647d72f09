import Coordinator

/// The type of a value, which follows from its media type. The raw value is the reply to `TYPE`.
package enum ValueKind: String, CaseIterable, Sendable {
    case string, hash, list, set
    case sortedSet = "zset"
    /// Only at the atomic port.
    case stream
    /// A structured value of a later release.
    case unknown

    /// Finds the kind of a value. Parameters, such as the `charset` that some HTTP clients add, do not count.
    package init(contentType: String) {
        guard contentType.utf8.starts(with: ProgramState.Value.structuredTypePrefix.utf8) else {
            self = .string
            return
        }
        let type = contentType.utf8.prefix { $0 != UInt8(ascii: ";") && $0 != UInt8(ascii: " ") }
        self = Self.allCases.first { $0.contentType.utf8.elementsEqual(type) } ?? .unknown
    }

    /// The media type that commands give a new value.
    package var contentType: String {
        switch self {
        case .hash: "application/vnd.toystore.redis-hash.v1+json"
        case .list: "application/vnd.toystore.redis-list.v1+json"
        case .set: "application/vnd.toystore.redis-set.v1+json"
        case .sortedSet: "application/vnd.toystore.redis-zset.v1+json"
        case .string, .stream, .unknown: ""
        }
    }

    /// Whether a collection is stored as an object of JSON, rather than as an array.
    var isObject: Bool { self == .hash || self == .sortedSet }
}
