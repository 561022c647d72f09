import ClusterArchive

/// Translates the times in an archive, which are those of the nodes' clocks, into times of the run.
struct PointTimes {
    /// When each point began, by its number. A point that a later term has put is missing. Never iterated.
    var beginnings: [Int: Int64] = [:]
    private(set) var highestReading: UInt64 = 0
    /// When any archiver first and last read each time. Never iterated.
    private(set) var readings: [UInt64: TimeSpan] = [:]
    /// What the clocks have shown, also while no archiver read them, in the order of the run.
    var clocks: [(reading: UInt64, at: Int64)] = []

    mutating func note(reading: UInt64, at now: Int64) {
        readings[reading] = (readings[reading]?.lowerBound ?? now)...now
        highestReading = max(highestReading, reading)
        clocks.append((reading, now))
    }

    /// Returns the part of the run in which any clock may have shown one of some times.
    func span(of times: ClosedRange<UInt64>) -> TimeSpan {
        let start: Int64 = clocks.prefix { $0.reading < times.lowerBound }.last?.at ?? 0
        let end: Int64 = clocks.last { $0.reading <= times.upperBound }?.at ?? start
        return start...end
    }

    /// Returns a time at which a point had not begun.
    func beginning(of point: Int) -> Int64 { (0...point).reversed().lazy.compactMap { beginnings[$0] }.first ?? 0 }

    /// Returns when a point's time was, unless that may have been raised above its parent's.
    func end(of point: PointName, after parent: PointName?) -> Int64? {
        point.time - 1 == parent?.time ? nil : readings[point.time]?.upperBound
    }
}
