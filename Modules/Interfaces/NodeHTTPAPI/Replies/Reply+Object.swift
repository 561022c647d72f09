import Causality
import HTTPServing
import NIOHTTP1
import StateMachines

/// How a client wants a value or siblings to be returned.
struct Presentation {
    /// Whether siblings are returned as a JSON array rather than as multipart.
    var prefersJSON = false
    var resolution = Resolution.none
    /// The conditions of the read.
    var ifMatch: EntityTags?
    var ifNoneMatch: EntityTags?
}

/// What a read does with siblings.
enum Resolution {
    /// It returns all of them.
    case none
    /// It returns the last write, as the Redis protocol and `toystore get --latest` do.
    case latest

    /// Returns the values that a reader gets of an object at a wall time.
    func values(of object: Object, at wall: UInt64) -> [Sibling] {
        switch self {
        case .none: object.liveSiblings(at: wall)
        case .latest: object.latest(at: wall).map { [$0] } ?? []
        }
    }
}

extension Reply {
    /// Creates the response to a read of an object at a wall time: no value, one value or siblings,
    /// with the object's context.
    init(_ object: Object, key: ByteBuffer, at wall: UInt64, as presentation: Presentation) {
        // Newest first, as in the Swift client.
        var live = presentation.resolution.values(of: object, at: wall)
        if live.count > 1 { live.sort { ($0.timestamp, $0.dot) > ($1.timestamp, $1.dot) } }
        let token = ContextToken(reading: object, key: key).text
        let written: Int = presentation.resolution == .latest ? 1 : object.siblings.count { $0.content != .tombstone }
        let values: (left: Int, written: Int) = (live.count, written)
        if live.isEmpty {
            // Conditions do not apply to what would fail anyway (RFC 9110, section 13.2.1).
            self = .noValue
        } else if presentation.ifMatch?.match(object, key: key, values: values) == false {
            self.init(Problem.hasChanged)
        } else {
            if presentation.ifNoneMatch?.match(object, key: key, values: values) == true {
                self.init(.notModified)
            } else {
                self.init(live, prefersJSON: presentation.prefersJSON)
            }
            let isCounted: Bool = written > 1 && object.siblings.contains { $0.expiry != 0 }
            fields[.eTag] = isCounted ? "\"\(token).\(live.count)\"" : "\"\(token)\""
            // A cache may keep a value if it asks before each use, but not siblings, whose two forms share a tag.
            if live.count == 1 {
                fields[.cacheControl] = "no-cache"
            } else {
                fields[.vary] = "Accept"
            }
        }
        if !object.isEmpty {
            fields[.context] = token
        }
    }

    private init(_ live: [Sibling], prefersJSON: Bool) {
        guard live.count == 1, let only = live.first, case .value(let bytes, let type) = only.content else {
            self.init(siblings: live, prefersJSON: prefersJSON)
            return
        }
        self.init(.ok)
        body = bytes
        fields[.contentType] = MediaType.ofStored(type)
        if !MediaType.isPassive(type) {
            // Otherwise a stored web page would have the node's own origin, and its scripts could write.
            fields[.securityPolicy] = "sandbox"
        }
        fields[.written] = only.timestamp.text
        if let expires = only.expiryText {
            fields[.expires] = expires
        }
    }

    private init(siblings: [Sibling], prefersJSON: Bool) {
        self.init(.multipleChoices)
        if prefersJSON {
            fields[.contentType] = "application/json"
            body.writeJSON(siblings)
        } else {
            let multipart = Multipart()
            body = multipart.encode(siblings)
            fields[.contentType] = multipart.mediaType
            // Some browsers show the parts, each by its own type.
            fields[.securityPolicy] = "sandbox"
        }
    }
}

extension HybridTimestamp {
    /// The wall time in RFC 3339.
    var text: String { Timestamp(milliseconds: milliseconds).rfc3339 }
}

extension Sibling {
    /// When the value expires, in RFC 3339; `nil` if it does not.
    var expiryText: String? { expiry == 0 ? nil : Timestamp(milliseconds: expiry).rfc3339 }
}
