import ClusterArchive
import CommandSupport
import Ring
import Standby
import StateMachines

/// What a promoted cluster has.
package struct PromotionReport: Encodable {
    /// The point, and the time until which the source had its state; `nil` if the data is not that of one point.
    let point: Int?
    let instant: String?
    let loss: String?
    /// Why later points of the archive, if it has any, were not applied.
    let problem: String?
    let unconfirmedMembers: [String]
    /// The first tables that had a stream at the source, and have none here.
    let streamsOff: [String]
    /// The sites of the source whose local writes the point may lack. Absent if there are none.
    let lackedSites: [String]?

    package init(_ record: StandbyRecord, setback: FollowFailure?, unconfirmed: [String]) {
        let isWhole = record.incompleteness == nil
        point = isWhole ? record.reached?.number : nil
        instant = isWhole ? Timestamp(milliseconds: record.holdsUntil).rfc3339 : nil
        loss = record.incompleteness
        problem = setback?.description
        unconfirmedMembers = unconfirmed
        streamsOff = record.streams
        lackedSites = record.lackedSites.isEmpty ? nil : record.lackedSites
    }

    package var text: String {
        var lines: [String] = []
        if let point, let instant {
            lines.append("the cluster was promoted with the state of \(instant) (point \(point))")
        }
        if let loss {
            lines.append("the cluster was promoted, although \(loss)")
            lines.append("data of the archive may be missing, and transactions, indexes and queues may be torn")
        }
        if let lackedSites { lines.append(Wording.lack(of: lackedSites, in: "this point")) }
        if let problem { lines.append("the archive may have later changes, but \(problem)") }
        lines += streamsOff.map { TableDefinition.note(onStreamOf: $0) }
        if streamsOff.count == StandbyRecord.streamLimit { lines.append("the streams of further tables may be off") }
        if !unconfirmedMembers.isEmpty {
            lines.append(
                "these members refuse clients until they learn of it: \(unconfirmedMembers.joined(separator: ", "))")
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
