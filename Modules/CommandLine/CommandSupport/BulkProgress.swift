/// Shows how far a command that works on many keys has got, and how long it will take.
package struct BulkProgress {
    private var display: ProgressDisplay
    private let began = ContinuousClock.now
    /// The part that was done before this command began, from 0 to 1.
    private let initial: Double

    package init(on console: Console, from initial: Double = 0) {
        display = ProgressDisplay(on: console)
        self.initial = initial
    }

    /// Returns the part of a listing that lies before a cursor. Hashing spreads the keys evenly over the tokens.
    package static func part(before cursor: UInt64?) -> Double {
        cursor.map { Double($0) / Double(UInt64.max) } ?? 1
    }

    /// Shows what has been done, and which part of the whole that is, if it is known. Work that takes less than a
    /// second is not shown.
    package mutating func show(_ done: String, part: Double?, at now: ContinuousClock.Instant = .now) {
        let elapsed = began.duration(to: now) / .seconds(1)
        guard elapsed >= 1 else { return }
        var text = done
        if let part, part > initial, part < 1 {
            let left = Quantity.seconds(elapsed * (1 - part) / (part - initial))
            text = "\(Quantity.percent(Int(part * 1000), of: 1000)) done, \(left) left: \(done)"
        }
        display.show(text, line: text, at: now)
    }

    /// Removes the progress from the terminal.
    package mutating func clear() {
        display.clear()
    }
}
