import Causality
import Hashing
import StateMachines

/// How far a consumer has read a feed. Any node of the cluster continues from it.
public struct ChangeCursor: Hashable, Sendable {
    /// How far the log of one member has been read.
    package struct Source: Hashable, Sendable {
        /// The member's ``ChangeCursor/tag(of:)``.
        package var member: UInt64
        package var position: LogPosition
        /// What the member has reported, until the other members have made up for it.
        package var doubt: LogDoubt

        package init(member: UInt64, position: LogPosition, doubt: LogDoubt) {
            (self.member, self.position, self.doubt) = (member, position, doubt)
        }
    }

    /// The state of a key that the consumer has got last, while further replicas have yet to report it.
    package struct Delivery: Hashable, Sendable {
        /// A hash of the key.
        package var key: UInt32
        /// The hash of the key's object.
        package var hash: UInt64
        package var dueReports: Int

        package init(of key: ByteBuffer, hash: UInt64, dueReports: Int) {
            (self.key, self.hash, self.dueReports) = (
                UInt32(truncatingIfNeeded: Checksum.of(key, seed: 0)), hash, dueReports
            )
        }
    }

    /// The keys whose changes a consumer has got.
    package struct Scope: Hashable, Sendable {
        /// The length that stands for a single key.
        private static let exact: UInt32 = .max

        /// The length of the prefix.
        var length: UInt32
        /// The hash of the prefix, or of the key.
        var hash: UInt64

        /// Returns whether the request asks for these keys only.
        func covers(_ request: ChangesRequest) -> Bool {
            guard length != Self.exact else { return self == Scope(of: request) }
            let prefix: ByteBuffer? = request.prefix.getSlice(at: request.prefix.readerIndex, length: Int(length))
            return prefix.map { Checksum.of($0, seed: 0) } == hash
        }
    }

    /// With the scope, these fill the list of the encoding.
    package static let deliveryLimit: Int = 63
    package static let sourceLimit: Int = 4096

    package var clusterID: UInt64
    /// The reap generation at the last time that the consumer had read enough members to their ends.
    package var generation: ReapGeneration
    /// The number of former members at that time.
    package var formerMembers: Int
    package var sources: [Source] = []
    /// The oldest first.
    package var deliveries: [Delivery] = []
    /// `nil` in a cursor that a consumer has stored since release 0.4.
    package var scope: Scope?

    package init(clusterID: UInt64, generation: ReapGeneration, formerMembers: Int) {
        (self.clusterID, self.generation, self.formerMembers) = (clusterID, generation, formerMembers)
    }

    /// Reads the text of a cursor, or returns `nil` if it is not one.
    public init?(text: String) {
        guard let cursor = CursorText.decode(text, as: .changes, Self.init(decoding:)) else { return nil }
        self = cursor
    }

    /// The cursor in letters, digits, `-` and `_`. It has about 30 of them for each member, and at most 1,200 more.
    public var text: String { CursorText.encode(as: .changes, encode) }

    /// Returns the short name by which a cursor knows a member.
    package static func tag(of member: NodeID) -> UInt64 { member.high &* 0x9e37_79b9_7f4a_7c15 ^ member.low }

    /// The source with a member's tag, if the cursor has one.
    package subscript(member: UInt64) -> Source? { sources.first { $0.member == member } }

    /// Adds a source, or replaces that of the same member.
    package mutating func set(_ source: Source) {
        guard let index = sources.firstIndex(where: { $0.member == source.member }) else {
            return sources.append(source)
        }
        sources[index] = source
    }
}

extension ChangeCursor.Scope {
    /// Creates the scope of the keys that a request asks for.
    package init(of request: ChangesRequest) {
        self.init(
            length: request.isExact ? Self.exact : UInt32(request.prefix.readableBytes),
            hash: Checksum.of(request.prefix, seed: 0))
    }
}

/// A place in the log of one member. Everything up to it has been reported.
package struct LogPosition: Hashable, Sendable {
    /// A search of the index for what the journal no longer has.
    package struct Search: Hashable, Sendable {
        /// The sequence number up to which it finds the records.
        package var end: UInt64
        /// The first token that it has not looked at.
        package var token: UInt64

        package init(end: UInt64, token: UInt64) {
            (self.end, self.token) = (end, token)
        }
    }

    /// The run of the node that has given out the position. A restored disk uses sequence numbers again.
    package var boot: UInt64
    package var sequence: UInt64
    package var search: Search?

    package init(boot: UInt64, sequence: UInt64, search: Search? = nil) {
        (self.boot, self.sequence, self.search) = (boot, sequence, search)
    }
}

/// Why a member cannot vouch that it has reported all of its changes.
package enum LogDoubt: UInt8, Comparable, Sendable {
    case none
    /// It has reaped records that it has not reported.
    case reaped
    /// It has lost records, which it may or may not have reported.
    case lost

    package static func < (left: LogDoubt, right: LogDoubt) -> Bool { left.rawValue < right.rawValue }
}

/// The text of cursors: in base64url, a byte for the kind and its format, the fields, and four bytes of a checksum.
enum CursorText {
    enum Kind: UInt8 {
        case changes = 1
        case range
    }

    static func encode(as kind: Kind, _ body: (inout ByteBuffer) -> Void) -> String {
        var bytes: ByteBuffer = ByteBuffer(integer: kind.rawValue)
        body(&bytes)
        bytes.writeInteger(UInt32(truncatingIfNeeded: Checksum.of(bytes, seed: 0)))
        return Base64.url.encode(bytes)
    }

    static func decode<Cursor>(
        _ text: String, as kind: Kind, _ body: (inout ByteBuffer) throws(DecodingFailure) -> Cursor
    ) -> Cursor? {
        guard var all = Base64.url.decode(text), all.readableBytes > 4,
            var bytes = all.readSlice(length: all.readableBytes - 4),
            all.readInteger(as: UInt32.self) == UInt32(truncatingIfNeeded: Checksum.of(bytes, seed: 0)),
            bytes.readInteger(as: UInt8.self) == kind.rawValue, let cursor = try? body(&bytes)
        else { return nil }
        return bytes.readableBytes == 0 ? cursor : nil
    }
}
