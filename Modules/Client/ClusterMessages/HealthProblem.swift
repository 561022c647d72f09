import StateMachines

/// A reason why a cluster does not serve as it should, or is stuck.
public struct HealthProblem: Hashable, Sendable, Codable {
    /// The kinds that this release reports, the most urgent first.
    package enum Kind: String, CaseIterable, Sendable {
        case split, quorum, storage, damage, access, clock, unreachable, unready, stuck, upkeep, repair, reaping,
            quarantine, moving, catchup, site, archive, standby, room, size, trigger
    }

    /// The most bytes of a key that a message shows.
    private static let keyByteLimit: Int = 200

    /// The kind of the problem, in one word. `CommandLine.md` lists the kinds; later releases may add some.
    public var kind: String
    /// What is wrong, at which member, and the way out.
    public var message: String

    /// Creates a problem from its parts.
    public init(kind: String, message: String) {
        self.kind = kind
        self.message = message
    }

    package init(_ kind: Kind, _ message: String) {
        self.init(kind: kind.rawValue, message: message)
    }

    /// Whether `toystore wait` waits for its end.
    package var isAwaited: Bool { [Kind.unready, .catchup].contains { $0.rawValue == kind } }

    /// Creates the problem of a trigger, from a sentence without its subject.
    package init(ofTrigger name: String, of table: String, _ predicate: String) {
        let legible = name.utf8.map { $0 > 32 && $0 < 127 ? $0 : UInt8(ascii: "?") }
        self.init(.trigger, "table \(table): the trigger \(String(decoding: legible, as: UTF8.self)) \(predicate)")
    }

    /// Creates the problem of a key with a large object. It names no node, so that the status has it once.
    package init(ofLargeKey key: ByteBuffer) {
        // Any client may have chosen the key, so it is percent-encoded.
        let name: [String] = key.readableBytesView.prefix(Self.keyByteLimit).map { byte in
            if byte > 32, byte < 127, byte != UInt8(ascii: "%") { return String(UnicodeScalar(byte)) }
            return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }
        self.init(ofLarge: "the key “\(name.joined())\(key.readableBytes > Self.keyByteLimit ? "…" : "")”")
    }

    private init(ofLarge subject: String) {
        self.init(
            .size,
            "\(subject) has more than \(ObjectSize.large >> 20) MiB of siblings, so its reads and transfers are slow: "
                + "replace them with toystore put, or delete the key")
    }

    /// Returns the problem for a reader who may not know of keys.
    fileprivate var withoutKey: HealthProblem {
        kind == Kind.size.rawValue ? HealthProblem(ofLarge: "a key that only administrators see") : self
    }

    /// Returns the problem for a reader who may know of only some tables.
    fileprivate func keepingTables(where isVisible: (String) -> Bool) -> HealthProblem {
        guard kind == Kind.trigger.rawValue, !isVisible(String(message.prefix { $0 != ":" }.dropFirst("table ".count)))
        else { return self }
        return HealthProblem(.trigger, "a trigger is behind, in a table that this token may not use")
    }
}

extension ClusterStatus {
    /// Removes the names of the tables that the reader may not know of.
    package mutating func keepTables(where isVisible: (String) -> Bool) {
        usage?.removeAll { $0.kind == .table && !isVisible($0.name) }
        if usage?.isEmpty == true { usage = nil }
        changeProblems { $0.keepingTables(where: isVisible) }
    }

    /// Removes the names of keys.
    package mutating func removeKeys() { changeProblems(\.withoutKey) }

    private mutating func changeProblems(_ change: (HealthProblem) -> HealthProblem) {
        problems = problems?.map(change)
        for index in members.indices { members[index].problems = members[index].problems?.map(change) }
    }
}
