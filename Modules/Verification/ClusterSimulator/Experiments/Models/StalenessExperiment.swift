import Causality
import Coordinator
import StateMachines

/// Measures the staleness of partial quorums in the WARS model (Bailis et al., 2012) with the coordination of
/// production. A put goes to three replicas and is acknowledged by W of them. A get that begins `t` later is fresh if
/// one of its first R responses comes from a replica that the write had reached. There is no read repair.
package enum StalenessExperiment {
    private struct Row {
        let model: DelayModel
        let (read, write): (Int, Int)
        /// The 99.9 % t-visibility in milliseconds, predicted and published.
        let (predicted, published): (Double, String)
        /// The share of reads that are fresh at once.
        var fresh: (predicted: Double, published: String)?
    }

    private static let rows = [
        Row(model: .solidState, read: 1, write: 1, predicted: 1.97, published: "1.85"),
        Row(model: .disk, read: 1, write: 1, predicted: 53, published: "45.5", fresh: (0.437, ".439")),
        Row(model: .yammer, read: 1, write: 1, predicted: 1471, published: "1364"),
        Row(model: .yammer, read: 2, write: 1, predicted: 220, published: "202"),
        Row(model: .wideArea, read: 1, write: 1, predicted: 117, published: "113"),
    ]

    /// Simulates this many writes for each row, each with one read. The tolerance applies to the predicted
    /// milliseconds. With 400,000 writes the sampling error of the heaviest tail is about 4 %, and it is inversely
    /// proportional to the square root of their number.
    package static func run(runs: Int, tolerance: Double = 0.2, seed: UInt64 = 1) -> ExperimentReport {
        var report = ExperimentReport("Staleness of partial quorums, N=3, \(runs) writes for each row, seed \(seed)")
        var table = [
            [
                "", "R", "W", "99.9 % fresh after ms: paper", "predicted", "ours", "fresh at once: paper", "predicted",
                "ours",
            ]
        ]
        var generator = SeededGenerator(seed: seed)
        for row in rows {
            var times = (0..<max(runs, 1)).map { _ in
                staleness(row.model, read: row.read, write: row.write, &generator)
            }
            times.sort()
            let visible = times[min(Int(Double(times.count) * 0.999), times.count - 1)]
            let fresh = Double(times.count { $0 <= 0 }) / Double(times.count)
            let name = "\(row.model.name) R=\(row.read) W=\(row.write)"
            report.require(name, visible, near: row.predicted, within: tolerance, digits: 2)
            if let expected = row.fresh {
                report.require("\(name) at once", fresh, near: expected.predicted, within: tolerance / 10, digits: 3)
            }
            table.append([
                row.model.name, "\(row.read)", "\(row.write)", row.published, "\(row.predicted)",
                ExperimentReport.text(visible, visible < 10 ? 2 : 0), row.fresh?.published ?? "–",
                row.fresh.map { "\($0.predicted)" } ?? "–", ExperimentReport.text(fresh, 3),
            ])
        }
        report.table(table)
        return report
    }

    private static let map = ReplicaMap(
        owners: [0, 1, 2], holders: [0, 1, 2], fallbacks: [], reachable: [0, 1, 2])

    /// Returns the shortest time after the acknowledgement at which a read is fresh, in milliseconds; 0 or less if it
    /// always is.
    static func staleness(
        _ model: DelayModel, read: Int, write: Int, _ generator: inout SeededGenerator
    ) -> Double {
        let writes = model.roundTrips(there: model.write, &generator)
        let reads = model.roundTrips(there: model.rest, &generator)
        guard let committed = commit(writes, write) else { return .infinity }
        // A read can become fresh only when it begins so late that the write reaches a replica just before it.
        let instants = (0..<3).map { writes[$0].there - reads[$0].there - committed }.sorted()
        return instants.first { isFresh($0, writes, reads, read, committed) } ?? .infinity
    }

    /// Returns when the put is acknowledged.
    private static func commit(_ writes: [(there: Double, back: Double)], _ write: Int) -> Double? {
        let requirement = QuorumRequirement.write(.count(UInt8(write)), primaries: nil, durable: nil, map: map)
        var put = PutCoordination(map: map, requirement: requirement, isSloppy: false, own: 0)
        _ = put.begin()
        _ = put.prepared()
        for position in order(writes) where put.acknowledge(position, isDurable: true).reply == .written {
            return writes[position].there + writes[position].back
        }
        return nil
    }

    /// Whether a get that begins this long after the acknowledgement finds the write.
    private static func isFresh(
        _ time: Double, _ writes: [(there: Double, back: Double)], _ reads: [(there: Double, back: Double)],
        _ read: Int,
        _ committed: Double
    ) -> Bool {
        let requirement = QuorumRequirement.read(.count(UInt8(read)), primaries: nil, map: map)
        var get = GetCoordination(map: map, requirement: requirement, isSloppy: false, writesBack: false)
        let asked = get.begin().ask
        for position in order(reads) where asked.contains(position) {
            // Subtract in the same order as for the candidates, so that equal instants compare equal.
            let hasReached = writes[position].there - reads[position].there - committed <= time
            if let reply = get.receive(hasReached ? written : nil, from: position).reply {
                return reply == .found(written)
            }
        }
        return false
    }

    private static func order(_ trips: [(there: Double, back: Double)]) -> [Int] {
        trips.indices.sorted { trips[$0].there + trips[$0].back < trips[$1].there + trips[$1].back }
    }

    private static let written: Object = {
        var object = Object()
        object.write(
            .value(ByteBuffer(string: "new"), contentType: ""), timestamp: .zero, seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 0, low: 1), epoch: 1))
        return object
    }()
}
