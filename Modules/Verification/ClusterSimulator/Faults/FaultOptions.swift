import StateMachines

/// The classes of faults in a run, and the rate of each.
package struct FaultOptions: Equatable, Sendable {
    private var rates = [Double](repeating: 0, count: FaultKind.allCases.count)

    /// Creates options without faults.
    package init() {}

    /// Draws which of these classes are on, and their rates. If `isEach` is true, all of them are on, except
    /// `evict` and `twoRemovals` beside a class that loses data.
    package init(drawing kinds: [FaultKind], isEach: Bool, seed: UInt64) {
        var whole = SeededGenerator(seed: seed)
        // Some rules hold only if no disk loses data, so half of the runs have none of those classes.
        let losesData = whole.chance(1, in: 2) || isEach
        for kind in FaultKind.allCases {
            // Each class has its own generator, so that leaving one out does not change the others.
            var generator = SeededGenerator(seed: seed ^ kind.seed)
            let isChosen = generator.chance(1, in: kind.rarity) || isEach
            let unit = generator.unit()
            let doublings = Int(generator.below(64))
            guard kinds.contains(kind), isChosen, losesData || !kind.losesData else { continue }
            self[kind] = Self.rate(in: kind.range, doublings: doublings, unit: unit)
        }
        if self.kinds.contains(where: \.losesData) {
            for kind in FaultKind.allCases where kind.removesRunningMembers { self[kind] = 0 }
        }
    }

    /// The rate of a class: the probability for each packet, or the mean number of seconds between two faults; 0 if it
    /// is off.
    package subscript(kind: FaultKind) -> Double {
        get { rates[Self.index(of: kind)] }
        set { rates[Self.index(of: kind)] = newValue }
    }

    /// The classes that are on.
    package var kinds: [FaultKind] { FaultKind.allCases.filter { self[$0] > 0 } }

    /// Returns the classes with these names, which are separated by commas. `all` and `none` must stand alone. Returns
    /// `nil` if a name is unknown or empty.
    package static func kinds(named text: String) -> [FaultKind]? {
        switch text {
        case "all": return FaultKind.allCases
        case "none": return []
        default:
            let kinds = text.split(separator: ",", omittingEmptySubsequences: false).map {
                FaultKind(rawValue: String($0))
            }
            return kinds.contains(nil) ? nil : kinds.compactMap { $0 }
        }
    }

    private static func index(of kind: FaultKind) -> Int {
        FaultKind.allCases.firstIndex(of: kind) ?? 0
    }

    /// Returns a rate on a logarithmic scale, without `exp`, whose last bit differs between libraries.
    private static func rate(in range: (least: Double, most: Double), doublings: Int, unit: Double) -> Double {
        var count = 0
        var value = range.least
        while value * 2 <= range.most {
            value *= 2
            count += 1
        }
        var start = range.least
        for _ in 0..<(doublings % (count + 1)) {
            start *= 2
        }
        return min(start * (1 + unit), range.most)
    }
}
