/// The faults that are left out of a run, by class and number: `kill:3,partition:0-7,pause:5-`.
///
/// Each fault has its own random numbers, so leaving one out does not change the others.
public struct FaultOmissions: Equatable, Sendable {
    private struct Entry: Equatable {
        var kind: FaultKind
        var numbers: ClosedRange<Int>
    }

    private var entries: [Entry] = []

    /// Creates an empty value: nothing is left out.
    public init() {}

    /// Whether nothing is left out.
    public var isEmpty: Bool { entries.isEmpty }

    /// Whether a fault is left out; O(entries).
    func contains(_ number: Int, of kind: FaultKind) -> Bool {
        entries.contains { $0.kind == kind && $0.numbers.contains(number) }
    }
}

extension FaultOmissions: LosslessStringConvertible {
    /// The argument of the option `--omit`.
    public var description: String {
        entries.map { entry in
            let (first, last) = (entry.numbers.lowerBound, entry.numbers.upperBound)
            return "\(entry.kind.rawValue):\(first)" + (last == .max ? "-" : last == first ? "" : "-\(last)")
        }.joined(separator: ",")
    }

    /// Parses the argument of `--omit`: classes with a number, a range, or a range without an end, separated by commas.
    public init?(_ description: String) {
        for word in description.split(separator: ",", omittingEmptySubsequences: false) {
            let parts = word.split(separator: ":", omittingEmptySubsequences: false)
            guard parts.count == 2, let kind = FaultKind(rawValue: String(parts[0])) else { return nil }
            let bounds = parts[1].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
            guard let first = bounds.first.flatMap({ Int($0) }), first >= 0 else { return nil }
            var last = first
            if bounds.count == 2 {
                guard let end = bounds[1].isEmpty ? .max : Int(bounds[1]), end >= first else { return nil }
                last = end
            }
            entries.append(Entry(kind: kind, numbers: first...last))
        }
    }
}
