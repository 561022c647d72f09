/// What is left out of a run: faults of a class and turns of a client, by their numbers.
///
/// Each fault and each turn has its own random numbers, so leaving one out does not change those of the others.
package struct Omissions: Equatable, Sendable {
    /// A class of faults, or a client.
    package enum Source: Hashable, Sendable {
        /// The faults of a class. A class that affects packets has a single fault, number 0.
        case fault(FaultKind)
        /// The turns of a client, from 0. What the client does after a response belongs to the same turn.
        case client(Int)
    }

    /// The sources in the order in which they were added. The ranges of each are ascending and do not touch.
    private var entries: [(source: Source, ranges: [Range<Int>])] = []

    /// Creates an empty value: nothing is left out.
    package init() {}

    /// Whether nothing is left out.
    package var isEmpty: Bool { entries.isEmpty }

    /// Whether a fault or a turn is left out; O(ranges).
    package func contains(_ number: Int, of source: Source) -> Bool {
        ranges(of: source).contains { $0.contains(number) }
    }

    /// Leaves out a range of faults or turns.
    package mutating func insert(_ range: Range<Int>, of source: Source) {
        guard !range.isEmpty else { return }
        var merged = range
        var others: [Range<Int>] = []
        for other in ranges(of: source) {
            if other.lowerBound <= merged.upperBound, merged.lowerBound <= other.upperBound {
                merged = min(other.lowerBound, merged.lowerBound)..<max(other.upperBound, merged.upperBound)
            } else {
                others.append(other)
            }
        }
        others.append(merged)
        others.sort { $0.lowerBound < $1.lowerBound }
        if let index = entries.firstIndex(where: { $0.source == source }) {
            entries[index].ranges = others
        } else {
            entries.append((source, others))
        }
    }

    /// Returns what ``insert(_:of:)`` would add; O(ranges).
    func additions(by range: Range<Int>, of source: Source) -> Omissions {
        var additions = Omissions()
        var start = range.lowerBound
        for other in ranges(of: source) where other.overlaps(range) {
            additions.insert(start..<max(start, other.lowerBound), of: source)
            start = other.upperBound
        }
        additions.insert(start..<max(start, range.upperBound), of: source)
        return additions
    }

    private func ranges(of source: Source) -> [Range<Int>] {
        entries.first { $0.source == source }?.ranges ?? []
    }

    /// Whether both values leave out the same, with the sources in the same order.
    package static func == (left: Omissions, right: Omissions) -> Bool {
        left.entries.elementsEqual(right.entries) { $0.source == $1.source && $0.ranges == $1.ranges }
    }
}

// Example: kill:3,partition:0-7,client2:5-
extension Omissions: LosslessStringConvertible {
    /// The argument of the option `--omit`.
    package var description: String {
        entries.flatMap { entry in
            entry.ranges.map { range in
                let last = range.upperBound == .max ? "-" : range.count == 1 ? "" : "-\(range.upperBound - 1)"
                return "\(entry.source):\(range.lowerBound)\(last)"
            }
        }.joined(separator: ",")
    }

    /// Parses the argument of `--omit`: a class or a client with a number, a range, or an open range, separated by
    /// commas.
    package init?(_ description: String) {
        for word in description.split(separator: ",") {
            let parts = word.split(separator: ":")
            guard parts.count == 2, let source = Source(String(parts[0])) else { return nil }
            let bounds = parts[1].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
            guard let first = Int(bounds[0]), first >= 0 else { return nil }
            var end = Int.max
            if bounds.count == 1 || !bounds[1].isEmpty {
                guard let last = Int(bounds[bounds.count - 1]), last >= first, last < .max else { return nil }
                end = last + 1
            }
            insert(first..<end, of: source)
        }
    }
}

extension Omissions.Source: LosslessStringConvertible {
    /// The name of the class, or `client` and the number.
    package var description: String {
        switch self {
        case .fault(let kind): kind.rawValue
        case .client(let number): "client\(number)"
        }
    }

    /// Parses the name of a class, or `client` and a number.
    package init?(_ description: String) {
        if let kind = FaultKind(rawValue: description) {
            self = .fault(kind)
        } else if description.hasPrefix("client"), let number = Int(description.dropFirst(6)), number >= 0 {
            self = .client(number)
        } else {
            return nil
        }
    }
}
