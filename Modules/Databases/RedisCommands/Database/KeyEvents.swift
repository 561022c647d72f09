import StateMachines

/// The setting `notify-keyspace-events`: which changes of keys are published, and on which channels.
package struct KeyEvents: OptionSet, Sendable, CustomStringConvertible {
    /// The letter of each bit, in the order in which Redis writes them.
    private static let letters: [Character] = Array("g$lshzxetdnKEm")
    private static let all: Self = Self(rawValue: 1 << 10 - 1)

    static let generic: Self = Self(letter: "g")
    static let expired: Self = Self(letter: "x")
    static let new: Self = Self(letter: "n")
    static let miss: Self = Self(letter: "m")
    static let byKey: Self = Self(letter: "K")
    static let byEvent: Self = Self(letter: "E")

    package let rawValue: UInt64

    package init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// Parses the setting.
    package init?(letters: String) {
        let parts: [Self] = letters.map { $0 == "A" ? .all : Self(letter: $0) }
        guard !parts.contains([]) else { return nil }
        self.init(parts)
    }

    init(_ kind: ValueKind) {
        rawValue =
            switch kind {
            case .string, .unknown: 1 << 1
            case .list: 1 << 2
            case .set: 1 << 3
            case .hash: 1 << 4
            case .sortedSet: 1 << 5
            case .stream: 1 << 8
            }
    }

    private init(letter: Character) {
        rawValue = Self.letters.firstIndex(of: letter).map { 1 << $0 } ?? 0
    }

    /// Returns the database whose notifications a channel has.
    package static func database(ofChannel channel: ByteBuffer) -> Int? {
        guard channel.readableBytesView.starts(with: "__key".utf8) else { return nil }
        return DatabaseStep.databases.first { number in
            ["space", "event"].contains { channel.readableBytesView.starts(with: "__key\($0)@\(number)__:".utf8) }
        }
    }

    package var description: String {
        contains(.all) ? "A\(subtracting(.all))" : String(Self.letters.filter { contains(Self(letter: $0)) })
    }
}
