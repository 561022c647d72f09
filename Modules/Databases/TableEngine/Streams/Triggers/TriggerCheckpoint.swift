import StateMachines

/// A place in the streams of a table.
package struct TriggerPosition: Equatable, Sendable {
    /// The label of the stream. A later stream has a higher one.
    package var stream: UInt64
    /// The position of the last record before the place, or 0.
    package var record: UInt64

    package init(stream: UInt64, record: UInt64) { (self.stream, self.record) = (stream, record) }

    /// Returns the position up to which a stream lies before this place.
    func record(in other: UInt64) -> UInt64 { other == stream ? record : other < stream ? .max : 0 }
}

/// What the cluster keeps under the name of a trigger.
package struct TriggerCheckpoint: Equatable, Sendable {
    package static let leases: ClosedRange<Duration> = .seconds(2) ... .seconds(3600)
    private static let format: Substring = "1"

    package var position: TriggerPosition
    /// How often the trigger has passed changes without delivering them, or may have.
    package var gaps: UInt64 = 0
    /// It rises with each swap, so that waiting copies see a renewal.
    package var counter: UInt64 = 0
    /// That of the holder, because the copies may have different settings.
    package var lease: Duration = .zero
    package var holder: String?

    package init(position: TriggerPosition) { self.position = position }

    package var text: String {
        let milliseconds: Int64 = lease.nanoseconds / 1_000_000
        return "\(Self.format) \(position.stream) \(position.record) \(gaps) \(counter) \(milliseconds) \(holder ?? "")"
    }
}

extension TriggerCheckpoint {
    package init?(_ text: String) {
        let words: [Substring] = text.split(separator: " ", maxSplits: 6, omittingEmptySubsequences: false)
        let numbers: [UInt64] = words.dropFirst().dropLast().compactMap { UInt64($0) }
        guard numbers.count == 5, .milliseconds(numbers[4]) <= Self.leases.upperBound else { return nil }
        self.init(position: TriggerPosition(stream: numbers[0], record: numbers[1]))
        (gaps, counter, lease) = (numbers[2], numbers[3], .milliseconds(numbers[4]))
        holder = words[6].isEmpty ? nil : String(words[6])
        guard self.text == text else { return nil }
    }
}
