import Causality
import FoundationEssentials
import RedisCommands
import StateMachines

/// The body of `/v1/databases/keys`.
struct DatabaseListing: Encodable {
    /// A key or a folder.
    struct Entry: Encodable {
        let key: String?
        let keyBase64: Data?
        let type: String
        /// The bytes of a string, or the elements of a collection.
        var size: Int?
        var secondsLeft: Int?
        /// The number of values, if there are several.
        var siblings: Int?
        /// The blocked commands that wait for a queue.
        var waiting: Int?

        init(_ name: ByteBuffer, type: String) {
            key = String(validating: name.readableBytesView, as: UTF8.self)
            keyBase64 = key == nil ? Data(name.readableBytesView) : nil
            self.type = type
        }

        init(folder: ByteBuffer) {
            self.init(folder, type: "folder")
        }

        /// Describes a stored key by its newest value, and by the last expiry. Fails if it has no value.
        init?(_ name: ByteBuffer, of object: Object, at time: UInt64) {
            let live: [Sibling] = object.liveSiblings(at: time)
            let newest: Sibling? = live.max { ($0.timestamp, $0.dot) < ($1.timestamp, $1.dot) }
            guard case .value(let bytes, let contentType) = newest?.content else { return nil }
            let kind: ValueKind = ValueKind(contentType: contentType)
            self.init(name, type: kind.rawValue)
            size = kind == .string || kind == .unknown ? bytes.readableBytes : Self.elementCount(of: bytes)
            siblings = live.count > 1 ? live.count : nil
            guard live.allSatisfy({ $0.expiry != 0 }), let last = live.map(\.expiry).max() else { return }
            secondsLeft = last > time ? Int((last - time - 1) / 1000 + 1) : 0
        }

        func isNamed(_ name: ByteBuffer) -> Bool {
            key?.utf8.elementsEqual(name.readableBytesView) ?? keyBase64?.elementsEqual(name.readableBytesView) ?? false
        }

        /// Counts the elements in the JSON of a collection, which is flat, and has a string in each of them.
        private static func elementCount(of json: ByteBuffer) -> Int {
            json.withUnsafeReadableBytes { bytes in
                var (count, index, isInString): (Int, Int, Bool) = (0, 0, false)
                while index < bytes.count {
                    switch bytes[index] {
                    case UInt8(ascii: "\\"): index += 1
                    case UInt8(ascii: "\""): (count, isInString) = (max(count, 1), !isInString)
                    case UInt8(ascii: ",") where !isInString: count += 1
                    default: break
                    }
                    index += 1
                }
                return count
            }
        }
    }

    var keys: [Entry] = []
    var next: String?
    /// The cursor of a feed that continues the listing.
    var changes: String?
    /// The names of the members that have not contributed all of their copies.
    var missing: [String] = []
    /// Whether the token may read only some of the keys with the prefix.
    var partial: Bool = false
    /// The share of an atomic database that lies before `next`.
    var searched: Double?
}
