import Coordinator
import StateMachines

/// A pattern for keys, as in `SCAN … MATCH`: `*`, `?`, `[abc]`, `[a-c]`, `[^a]`, and `\` before a literal byte.
package struct GlobPattern: Sendable {
    private enum Element: Equatable {
        case anything
        case byte(UInt8)
        /// One byte that is in one of the ranges or, if the set is inverted, in none.
        case set([ClosedRange<UInt8>], isInverted: Bool)
    }

    /// The maximum length of a pattern from its first wildcard on, in bytes. Matching takes time in proportion to the
    /// product of this and the length of the key.
    package static let wildcardByteLimit = 256

    /// The bytes with which every matching key begins.
    package private(set) var prefix: [UInt8] = []
    private var elements: [Element] = []

    /// Parses a pattern; fails if it exceeds ``wildcardByteLimit``.
    package init?(_ text: [UInt8]) {
        var rest = text[...]
        while let byte = rest.popFirst() {
            switch Unicode.Scalar(byte) {
            case "*", "?", "[":
                guard rest.count < Self.wildcardByteLimit else { return nil }
                elements.append(Self.wildcard(byte, from: &rest))
            default:
                let literal = Self.literal(byte, from: &rest)
                if elements.isEmpty { prefix.append(literal) } else { elements.append(.byte(literal)) }
            }
        }
    }

    /// Parses the argument of `MATCH`.
    package init(argument: ByteBuffer) throws(CommandError) {
        guard argument.readableBytes <= RequestLimits.keyBytes, let pattern = GlobPattern(Array(buffer: argument))
        else {
            throw .refused(
                "a pattern has at most \(RequestLimits.keyBytes) bytes, and at most "
                    + "\(Self.wildcardByteLimit) from its first wildcard on")
        }
        self = pattern
    }

    /// The maximum number of steps that matching takes for each byte of a key.
    var stepsPerByte: Int {
        elements.reduce(1) { steps, element in
            if case .set(let ranges, _) = element { steps + max(ranges.count, 1) } else { steps + 1 }
        }
    }

    package func matches(_ key: ByteBuffer) -> Bool {
        key.withUnsafeReadableBytes { key in
            guard key.starts(with: prefix) else { return false }
            var (element, position) = (0, prefix.count)
            // Only the last `*` ever has to cover more bytes, so the time is not exponential.
            var retry: (element: Int, position: Int)?
            while position < key.count {
                switch element < elements.count ? elements[element] : nil {
                case .anything:
                    element += 1
                    retry = (element, position + 1)
                case .byte(key[position]):
                    (element, position) = (element + 1, position + 1)
                case .set(let ranges, let isInverted) where ranges.contains { $0.contains(key[position]) } != isInverted:
                    (element, position) = (element + 1, position + 1)
                default:
                    guard let next = retry else { return false }
                    (element, position) = next
                    retry = (element, position + 1)
                }
            }
            return elements[element...].allSatisfy { $0 == .anything }
        }
    }

    private static func wildcard(_ first: UInt8, from rest: inout ArraySlice<UInt8>) -> Element {
        if first == UInt8(ascii: "*") { return .anything }
        if first == UInt8(ascii: "?") { return .set([], isInverted: true) }
        let isInverted = rest.first == UInt8(ascii: "^")
        rest = rest.dropFirst(isInverted ? 1 : 0)
        var ranges: [ClosedRange<UInt8>] = []
        while let byte = rest.popFirst(), byte != UInt8(ascii: "]") {
            let from = literal(byte, from: &rest)
            var to = from
            if byte != UInt8(ascii: "\\"), rest.first == UInt8(ascii: "-"), let last = rest.dropFirst().first {
                to = last
                rest = rest.dropFirst(2)
            }
            ranges.append(min(from, to)...max(from, to))
        }
        return .set(ranges, isInverted: isInverted)
    }

    private static func literal(_ byte: UInt8, from rest: inout ArraySlice<UInt8>) -> UInt8 {
        byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte
    }
}
