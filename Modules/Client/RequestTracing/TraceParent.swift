/// The field `traceparent` of W3C Trace Context (section 3.2): a trace, a span in it, and whether it is recorded.
package struct TraceParent: Hashable, Sendable {
    /// The name of the field.
    package static let fieldName = "traceparent"
    /// The name of the field in which tracers pass on their own data, beside this one.
    package static let stateFieldName = "tracestate"

    /// The ID of the trace: 32 hexadecimal digits in lower case, not all of them 0.
    package let traceID: String
    /// The ID of the span: 16 hexadecimal digits in lower case, not all of them 0.
    package let spanID: String
    /// Whether the sender records the trace.
    package let isSampled: Bool
    /// Whether the trace's creator has promised that its ID is random, which samplers rely on (Trace Context Level 2).
    private let isRandom: Bool

    /// The flags that are passed on.
    package var flags: UInt8 { (isSampled ? 1 : 0) | (isRandom ? 2 : 0) }

    /// Creates the IDs of a new, sampled span: in the trace of `parent`, or in a new trace.
    package init(childOf parent: TraceParent?, using generator: inout some RandomNumberGenerator) {
        func digits() -> String {
            let text = String(UInt64.random(in: 1 ... .max, using: &generator), radix: 16)
            return String(repeating: "0", count: 16 - text.utf8.count) + text
        }
        traceID = parent?.traceID ?? (digits() + digits())
        spanID = digits()
        isSampled = true
        isRandom = parent?.isRandom ?? false
    }
}

extension TraceParent: LosslessStringConvertible {
    /// Parses `version-trace-span-flags`, or returns `nil` if the text is not valid. Of a version after 00, the parts
    /// that 00 has are read, as the standard demands.
    package init?(_ text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: "-"), maxSplits: 4, omittingEmptySubsequences: false)
        guard parts.prefix(4).map(\.count) == [2, 32, 16, 2],
            parts.prefix(4).joined().allSatisfy("0123456789abcdef".utf8.contains)
        else { return nil }
        let (version, flags) = (String(Substring(parts[0])), String(Substring(parts[3])))
        guard version != "ff", version != "00" || parts.count == 4,
            parts[1...2].allSatisfy({ id in id.contains { $0 != UInt8(ascii: "0") } }),
            let bits = UInt8(flags, radix: 16)
        else { return nil }
        traceID = String(Substring(parts[1]))
        spanID = String(Substring(parts[2]))
        isSampled = bits & 1 != 0
        isRandom = bits & 2 != 0
    }

    /// The value of the field, in version 00.
    package var description: String { "00-\(traceID)-\(spanID)-0\(flags)" }
}
