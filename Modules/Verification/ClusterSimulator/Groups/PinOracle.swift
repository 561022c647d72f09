import Histories
import RowGroups
import StateMachines

/// The part of a ``GroupOracle`` that makes snapshot pins, and judges their flags and comparisons.
///
/// Each run of a program draws another ID for its pin. So even a pin that is never committed has a known state.
struct PinOracle {
    /// A program that leaves the group's rows alone.
    enum Step {
        /// Ends some pins of a holder, and makes the next.
        case pin(PinHolder, hold: UInt64?)
        case hold(UInt64)
        case endHold(UInt64)
        /// Compares each pin with the group's rows, or with any pin.
        case compare
        /// Ends the oldest pin of a reader.
        case release
    }

    struct Moment {
        /// `nil` if the group was empty.
        let state: Int?
        let rows: ModelRows
    }

    private(set) var violation: Violation?
    /// By the ID of each pin. Never iterated.
    private var moments: [UInt64: Moment] = [:]

    mutating func checkFlags(of real: GroupRows, in state: Int?) {
        for pin in real.snapshotPins {
            let pinned = moment(of: pin).state
            // An empty group may have had rows meanwhile.
            guard pin.isCurrent != (pinned == state), pinned != nil || state != nil else { continue }
            report("\(pin) has the state \(pinned ?? -1), and its group has \(state ?? -1)")
        }
    }

    mutating func run(_ step: Step, on real: GroupRows, at now: Moment) throws(GroupFailure) {
        var generator = SeededGenerator(seed: real.seed)
        let pins = real.snapshotPins
        switch step {
        case .pin(let holder, let hold):
            let own = pins.filter { $0.holder == holder }.shuffled(using: &generator)
            for pin in own.dropFirst(Int(generator.below(3))) { try real.release(pin.id) }
            try real.pin(as: real.seed, for: holder)
            moments[real.seed] = now
            if let hold { real.holdWrites(for: hold) }
        case .hold(let attempt):
            real.holdWrites(for: attempt)
        case .endHold(let attempt):
            real.endHold(of: attempt)
        case .compare:
            for pin in pins {
                let other = generator.chance(1, in: 2) ? pins.randomElement(using: &generator) : nil
                try real.select(other?.id)
                try compare(real, having: (other.map(moment) ?? now).rows, with: pin, using: &generator)
            }
        case .release:
            if let pin = pins.first(where: { $0.holder == .reader }) { try real.release(pin.id) }
        }
    }

    private mutating func compare(
        _ real: GroupRows, having model: ModelRows, with pin: SnapshotPin, using generator: inout SeededGenerator
    ) throws(GroupFailure) {
        let numbers = generator.chance(1, in: 2) ? ModelRows.numbers : ModelRows.range(using: &generator)
        let range = ModelRows.keys(numbers)
        var found: [(key: ByteBuffer, value: ByteBuffer?)] = []
        var next: ByteBuffer? = range.start
        while let start = next {
            next = try real.changes(in: range.from(start), since: pin.id) { key, value in
                found.append((key, value))
                return generator.chance(7, in: 8)
            }
        }
        let expected = model.changes(since: moment(of: pin).rows, in: numbers)
        guard !found.elementsEqual(expected, by: ==) else { return }
        report("the comparison with \(pin) gives \(found), and not \(expected)")
    }

    private func moment(of pin: SnapshotPin) -> Moment {
        guard let moment = moments[pin.id] else { preconditionFailure("no program has made \(pin)") }
        return moment
    }

    private mutating func report(_ text: String) { violation = violation ?? Violation(.pinsKnowTheChanges, text) }
}
