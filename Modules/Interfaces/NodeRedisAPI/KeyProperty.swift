import Causality
import NIOCore
import RedisCommands

/// What a command that only reads tells about a key.
enum KeyProperty {
    case value, exists, length, type, siblings
    /// The bytes from one index to another, inclusive. A negative index counts from the end.
    case range(Int, Int)
    case timeToLive(TimeUnit)
    case expiryTime(TimeUnit)
    /// This error, or null if the key has no value.
    case errorIfPresent(String)

    /// Describes the object of a read. Times are in milliseconds since 1970.
    ///
    /// - Parameters:
    ///   - object: What the read has returned.
    ///   - sent: A time before the node got the read, by which values count as expired. Only the node may find a value
    ///     expired later than that, because it then makes sure that no slow renewal brings the value back.
    ///   - now: Returns the current time, from which a time to live counts.
    func reply(for object: Object, at sent: UInt64, now: () -> UInt64) -> Reply {
        let latest = object.latest(at: sent)
        func expiry(since origin: UInt64, in unit: TimeUnit) -> Reply {
            guard let time = latest?.expiry else { return .integer(-2) }
            return .integer(time == 0 ? -1 : unit.count(rounding: time - min(origin, time)))
        }
        return switch self {
        case .value: latest?.value.map(Reply.bulk) ?? .null
        case .exists: .integer(latest == nil ? 0 : 1)
        case .length: .integer(latest?.value?.readableBytes ?? 0)
        case .type: .status(latest == nil ? "none" : "string")
        case .range(let first, let last): .bulk(latest?.value?.bytes(from: first, through: last) ?? ByteBuffer())
        case .timeToLive(let unit): expiry(since: now(), in: unit)
        case .expiryTime(let unit): expiry(since: 0, in: unit)
        case .errorIfPresent(let text): latest == nil ? .null : .error(text)
        case .siblings: .array(object.isDeleted(at: sent) ? [] : Self.siblings(of: object.ended(at: sent)))
        }
    }

    /// Describes each sibling, beginning with the one that `GET` returns.
    private static func siblings(of object: Object) -> [Reply] {
        object.siblings.sorted { ($0.timestamp, $0.dot) > ($1.timestamp, $1.dot) }.map { sibling in
            .fields([
                "value": sibling.value.map(Reply.bulk) ?? .null,
                "written": .integer(Int(clamping: sibling.timestamp.milliseconds)),
                "expires": .integer(sibling.expiry == 0 ? -1 : Int(clamping: sibling.expiry)),
            ])
        }
    }
}

extension Sibling {
    /// The value, or `nil` for a tombstone.
    var value: ByteBuffer? {
        if case .value(let bytes, _) = content { bytes } else { nil }
    }
}

extension ByteBuffer {
    /// Returns the bytes of a range, or `nil` if it is empty. As in Redis, an index before the beginning counts as 0.
    fileprivate func bytes(from first: Int, through last: Int) -> ByteBuffer? {
        func offset(_ index: Int) -> Int { index < 0 ? max(readableBytes + index, 0) : index }
        let (start, end) = (offset(first), min(offset(last), readableBytes - 1))
        guard start <= end, first >= 0 || first <= last else { return nil }
        return getSlice(at: readerIndex + start, length: end - start + 1)
    }
}
