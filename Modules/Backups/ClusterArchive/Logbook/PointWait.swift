import PlantedBugs

/// The wait for a whole point with all writes that were acknowledged before its first request. It needs no clock.
package struct PointWait: Sendable {
    private var order: Int?

    package init() {}

    /// What to send next, after a pause unless it is the first.
    package var request: LogbookRequest { order == nil ? .orderPoint : .report }

    /// Takes the answer to the last request, and returns whether the archive has such a point.
    package mutating func isEnded(by report: LogbookReport) -> Bool {
        // A logbook that was cleared or has gone back has lost the order.
        order = report.orderedPoint < order ?? 0 ? nil : order ?? report.orderedPoint
        guard isAnswered(by: report) else { return false }
        return report.status?.isWhole == true && report.status?.lackedSites == []
            || PlantedBug.partialPointEndsWait.isPlanted
    }

    /// Returns whether a point was made after the first request, whatever it lacks.
    package func isAnswered(by report: LogbookReport) -> Bool {
        order.map { report.answeredPoint >= $0 } ?? false
    }
}
