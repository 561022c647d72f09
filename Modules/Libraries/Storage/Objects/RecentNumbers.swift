import StateMachines

/// The numbers that were added in the last minute or two, as far as they fit into 256 KiB.
struct RecentNumbers {
    private struct Part {
        /// Never iterated.
        var numbers: Set<UInt64> = []
        /// The time of the first one, in milliseconds since 1970.
        var began: UInt64 = 0

        func contains(_ number: UInt64, at wall: UInt64) -> Bool {
            wall < began + 2 * RecentNumbers.period && numbers.contains(number)
        }
    }

    /// The most numbers that a `Set` keeps in 128 KiB.
    private static let limit: Int = 3 << 12
    /// In milliseconds. By default, anti-entropy compares all copies in this time.
    private static let period: UInt64 = 60_000

    private var recent: Part = Part()
    private var earlier: Part = Part()

    func contains(_ number: UInt64, at wall: UInt64) -> Bool {
        recent.contains(number, at: wall) || earlier.contains(number, at: wall)
    }

    mutating func insert(_ number: UInt64, at wall: UInt64) {
        if recent.numbers.isEmpty || recent.numbers.count == Self.limit || wall >= recent.began + Self.period {
            earlier = exchange(&recent, with: Part(began: wall))
        }
        recent.numbers.insert(number)
    }
}
