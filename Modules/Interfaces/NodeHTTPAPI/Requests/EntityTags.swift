import Causality
import StateMachines

/// The value of an `If-Match` or `If-None-Match` field (RFC 9110, section 13.1).
///
/// The ETag of a key is its context token in quotes, that is, everything that the reader saw. A write can therefore be
/// checked against it by causality (``Precondition/unchanged(since:)``), without storing hashes.
///
/// An expiry is not a write. So if one of several values can expire, a dot and the number of live ones follow.
///
/// A proxy that compresses a response makes its tag weak. That tag still names the same writes, so it matches like the
/// strong one, although RFC 9110 excludes weak tags from `If-Match`.
enum EntityTags: Equatable {
    /// `*`: matches any value.
    case any
    /// A list of tags, without their quotes.
    case list([Tag])

    struct Tag: Equatable {
        var text: String
        var isWeak = false

        /// Returns what its reader has seen; `nil` if it is not a tag of the key.
        func reading(of key: ByteBuffer) -> (context: CausalContext, valueCount: Int?)? {
            let parts: [Substring] = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
            let count: Int? = parts.count == 2 ? Int(parts[1]) : nil
            guard parts.count == 1 || count != nil, let token = try? ContextToken(text: String(parts[0]), key: key)
            else { return nil }
            return (token.context, count)
        }
    }

    /// Parses the value of a field; `nil` if it is malformed.
    init?(_ field: String) {
        if field == "*" {
            self = .any
            return
        }
        var tags: [Tag] = []
        var rest = field.utf8[...]
        while true {
            // A list may have empty elements (RFC 9110, section 5.6.1.2).
            rest = rest.drop { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") || $0 == UInt8(ascii: ",") }
            if rest.isEmpty { break }
            let isWeak = rest.starts(with: "W/".utf8)
            rest = rest.dropFirst(isWeak ? 2 : 0)
            guard rest.first == UInt8(ascii: "\"") else { return nil }
            rest = rest.dropFirst()
            guard let end = rest.firstIndex(of: UInt8(ascii: "\"")) else { return nil }
            tags.append(Tag(text: String(Substring(rest[..<end])), isWeak: isWeak))
            rest = rest[end...].dropFirst().drop { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }
            guard rest.isEmpty || rest.first == UInt8(ascii: ",") else { return nil }
        }
        guard !tags.isEmpty else { return nil }
        self = .list(tags)
    }

    /// Returns whether an object has not changed since one of the tags.
    ///
    /// The tag of a write lacks the writes that it has replaced unseen, so contexts are compared, not texts.
    ///
    /// - Parameter values: How many values the reader gets, and how many it would get if none had expired.
    func match(_ object: Object, key: ByteBuffer, values: (left: Int, written: Int)) -> Bool {
        guard case .list(let tags) = self else { return true }
        return tags.contains { tag in
            guard let seen = tag.reading(of: key), seen.valueCount ?? values.written == values.left else {
                return false
            }
            return Precondition.unchanged(since: seen.context).holds(for: object, at: 0)
        }
    }
}

/// The conditions of a write.
struct WriteConditions {
    var precondition = Precondition.none
    /// What the writer has seen, according to its `If-Match`.
    var seen: CausalContext?

    /// Parses the two fields of a write of `key`.
    init(ifMatch: String?, ifNoneMatch: String?, key: ByteBuffer) throws(Problem) {
        if ifMatch != nil, ifNoneMatch != nil {
            throw .invalid("If-None-Match", "cannot be combined with If-Match")
        }
        if let ifMatch {
            try match(ifMatch, key: key)
        } else if let ifNoneMatch {
            guard EntityTags(ifNoneMatch) == .any else {
                throw .invalid("If-None-Match", "a write accepts only *: write if the key has no value")
            }
            precondition = .absent
        }
    }

    private mutating func match(_ field: String, key: ByteBuffer) throws(Problem) {
        switch EntityTags(field) {
        case nil:
            throw .invalid("If-Match", "must be * or the quoted ETag of a read")
        case .any:
            precondition = .present
        case .list(let tags):
            let checked = tags.allSatisfy(\.isWeak) ? tags : tags.filter { !$0.isWeak }
            guard checked.count <= 1 else { throw .invalid("If-Match", "only one ETag can be checked") }
            // A tag that is not a context token, or is one of another key, cannot match.
            guard let context = checked.first?.reading(of: key)?.context else { throw .foreignTag }
            precondition = .unchanged(since: context)
            seen = context
        }
    }
}
