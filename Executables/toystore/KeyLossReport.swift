import CommandSupport
import NodeControl
import StateMachines

/// What the plain keys have lost.
struct KeyLossReport: Encodable {
    private static let namedPartitions: Int = 16

    /// The keys with a damaged record at some member. Each member lists its first 1,000.
    let damaged: [StoreLoss.Key]
    /// The partitions whose last holders were removed.
    let lostPartitions: [Int]
    /// The members that have lost records of unknown keys.
    let membersLackingUnknownKeys: [String]
    let unreportedMembers: [String]
    var givenUp: Bool = false

    init(_ loss: KeyLoss) {
        damaged = loss.keys
        lostPartitions = loss.partitions
        membersLackingUnknownKeys = loss.lackingUnknownKeys
        unreportedMembers = loss.unreported
    }

    var hasRecords: Bool { !damaged.isEmpty || !membersLackingUnknownKeys.isEmpty }

    var hasOnlyDamagedKeys: Bool { !damaged.isEmpty && membersLackingUnknownKeys.isEmpty && lostPartitions.isEmpty }

    /// Why the report may lack a loss, if it may.
    var doubt: String? {
        guard !unreportedMembers.isEmpty else { return nil }
        return "\(unreportedMembers.joined(separator: ", ")) did not report. Run toystore repair --lost as an "
            + "administrator, once toystore status shows all members up."
    }

    var text: String {
        var lines: [String] = damaged.map {
            "\($0.title) \(givenUp ? "has given up its damaged copies" : "is damaged")"
        }
        lines += membersLackingUnknownKeys.map { "\($0) has \(givenUp ? "given up" : "lost") records of unknown keys" }
        if !lostPartitions.isEmpty {
            let numbers: [String] = lostPartitions.prefix(Self.namedPartitions).map { "\($0)" }
            lines.append(
                "\(Wording.count(lostPartitions.count, "partition has", "partitions have")) "
                    + "\(givenUp ? "given up" : "lost") all earlier data: \(numbers.joined(separator: ", "))"
                    + (numbers.count < lostPartitions.count ? ", …" : ""))
            if !givenUp { lines.append("the databases and shards in these are listed even if they were never used") }
        }
        if !unreportedMembers.isEmpty {
            lines.append("not known: the plain keys of \(unreportedMembers.joined(separator: ", "))")
        }
        return lines.map { $0 + "\n" }.joined()
    }

    /// The way out, if there is a loss that was not given up.
    var way: String? {
        guard !givenUp, hasRecords || !lostPartitions.isEmpty else { return nil }
        return "Restore plain keys from the archive or a backup\(hasRecords ? ", or write damaged ones again" : ""). "
            + "Then give up the rest with toystore repair --accept-loss."
    }
}
