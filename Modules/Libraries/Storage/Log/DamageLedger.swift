/// The damage in one file of a store. It is reported once for each segment, when all of it has been read, or for each
/// record if the disk fails to read the rest.
public struct SegmentDamage: Hashable, Sendable {
    /// The path of the file.
    public var path: String
    /// Records that were the newest of their keys and are damaged.
    public var records = 0
    /// The size of these records in bytes.
    public var bytes = 0
    /// The tokens of these records, at most ``tokenLimit``. If there are that many, any record of the store may be
    /// damaged.
    public var tokens: [UInt64] = []
    /// The failure of the disk, if it could not read the file.
    public var failure: StorageFailure?

    /// The maximum number of tokens that are named.
    public static let tokenLimit = 4096
}

/// The known damaged records that have not been replaced yet, and the damage to report.
struct DamageLedger: Sendable {
    /// The maximum number of records that are counted.
    static let limit = 1 << 16
    private static let reportLimit = 1024

    /// Their sequence numbers, which are unique.
    private var sequences: Set<UInt64> = []
    /// Those that were reported on their own.
    private var reported: Set<UInt64> = []
    private var reports: [SegmentDamage] = []

    var count: Int { sequences.count }

    func contains(_ sequence: UInt64) -> Bool { sequences.contains(sequence) }

    mutating func insert(_ sequence: UInt64) {
        if sequences.count < Self.limit { sequences.insert(sequence) }
    }

    /// Removes a record that was replaced or dropped, or that has turned out to be intact.
    mutating func remove(_ sequence: UInt64) {
        if !sequences.isEmpty { sequences.remove(sequence) }
        if !reported.isEmpty { reported.remove(sequence) }
    }

    mutating func report(_ damage: SegmentDamage) {
        if reports.count < Self.reportLimit { reports.append(damage) }
    }

    /// Reports a record that was inserted, unless that was done before.
    mutating func report(_ slot: Slot, token: UInt64, in path: String) {
        guard reports.count < Self.reportLimit, sequences.contains(slot.sequence),
            reported.insert(slot.sequence).inserted
        else { return }
        reports.append(SegmentDamage(path: path, records: 1, bytes: slot.byteCount, tokens: [token]))
    }

    mutating func takeReports() -> [SegmentDamage] {
        guard !reports.isEmpty else { return [] }
        defer { reports = [] }
        return reports
    }
}
