import StateMachines

/// What the cluster keeps under the name of a trigger.
package struct TriggerCheckpoint: Equatable, Sendable {
    private static let format: Substring = "1"

    package internal(set) var position: TriggerPosition
    /// How often the trigger has passed changes without delivering them, or may have.
    package internal(set) var gaps: UInt64 = 0
    /// It rises with each swap, so that waiting copies see a renewal.
    var counter: UInt64 = 0
    /// That of the holder, because the copies may have different settings.
    var lease: Duration = .zero
    package internal(set) var holder: String?

    var text: String {
        let milliseconds: Int64 = lease.nanoseconds / 1_000_000
        return "\(Self.format) \(position.stream) \(position.record) \(gaps) \(counter) \(milliseconds) \(holder ?? "")"
    }
}

extension TriggerCheckpoint {
    package init?(_ text: String) {
        let words: [Substring] = text.split(separator: " ", maxSplits: 6, omittingEmptySubsequences: false)
        let numbers: [UInt64] = words.dropFirst().dropLast().compactMap { UInt64($0) }
        guard numbers.count == 5, .milliseconds(numbers[4]) <= TriggerSettings.leases.upperBound else { return nil }
        self.init(
            position: TriggerPosition(stream: numbers[0], record: numbers[1]), gaps: numbers[2], counter: numbers[3],
            lease: .milliseconds(numbers[4]), holder: words[6].isEmpty ? nil : String(words[6]))
        guard self.text == text else { return nil }
    }
}
