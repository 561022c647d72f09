/// What clients have done with an atomic database or a table in about the last ten seconds, and its size.
package struct DataUsage: Hashable, Sendable, Codable {
    package enum Kind: String, Sendable, Codable {
        case database, table
    }

    /// The number of tables that a node reports and measures.
    package static let tableLimit: Int = 20

    package let kind: Kind
    /// The number of a database, or the name of a table.
    package let name: String
    package var requestsPerSecond: Double = 0
    /// The requests that have got an error of their own making.
    package var errorsPerSecond: Double = 0
    /// The requests that the cluster could not serve.
    package var failuresPerSecond: Double = 0
    /// That of the slowest member. Absent without requests.
    package var p99Microseconds: Int?
    /// The number of keys or items. Like ``bytes``, which is an estimate, it is absent if it is not known.
    package var items: Int?
    package var bytes: Int?
    /// The number of shards of a table, once it is measured.
    package var shards: Int?
    /// The sums over the streams of a table, including disabled ones. Absent if it has none, or if they are not known.
    package var streamRecords: Int?
    package var streamBytes: Int?
    /// The changes that the shards keep until their stream has them, and for some seconds more.
    package var outboxBytes: Int?
    /// Present if only the streams of a table are left.
    package var deleted: Bool?

    package init(_ kind: Kind, name: String) {
        self.kind = kind
        self.name = name
    }

    /// Adds up the reports of members and the sizes. Returns all databases, and the tables up to their limit: the
    /// busiest first, and then the largest.
    package static func merging(_ reports: [DataUsage]) -> [DataUsage] {
        var merged: [DataUsage] = []
        for report in reports.sorted(by: { ($0.kind.rawValue, $0.name) < ($1.kind.rawValue, $1.name) }) {
            if let last = merged.last, last.kind == report.kind, last.name == report.name {
                merged[merged.count - 1].add(report)
            } else {
                merged.append(report)
            }
        }
        merged.sort { $0.rank > $1.rank }
        var tableCount = 0
        return merged.filter { usage in
            if usage.kind == .table { tableCount += 1 }
            return usage.kind == .database || tableCount <= tableLimit
        }
    }

    private var rank: (Double, Int) { (requestsPerSecond, (bytes ?? 0) &+ (streamBytes ?? 0) &+ (outboxBytes ?? 0)) }

    private mutating func add(_ other: DataUsage) {
        func sum(_ first: Double, _ second: Double) -> Double { ((first + second) * 10).rounded() / 10 }
        requestsPerSecond = sum(requestsPerSecond, other.requestsPerSecond)
        errorsPerSecond = sum(errorsPerSecond, other.errorsPerSecond)
        failuresPerSecond = sum(failuresPerSecond, other.failuresPerSecond)
        if let latency = other.p99Microseconds { p99Microseconds = max(latency, p99Microseconds ?? 0) }
        items = items ?? other.items
        bytes = bytes ?? other.bytes
        shards = shards ?? other.shards
        streamRecords = streamRecords ?? other.streamRecords
        streamBytes = streamBytes ?? other.streamBytes
        outboxBytes = outboxBytes ?? other.outboxBytes
        deleted = deleted ?? other.deleted
    }
}
