import CommandSupport
import GroupKinds
import NodeControl
import RedisCommands

/// What the plain keys, the tables and the atomic databases have lost.
struct LossReport: Encodable {
    /// What a member keeps of a damaged atomic database.
    struct EarlierState: Encodable {
        let atomicDatabase: Int
        let keptBy: String
        let installed: Bool
        var commitsBehind: UInt64?

        var line: String {
            let offer = "\(KeptStates.distance(commitsBehind)), with toystore repair --accept-loss\n"
            let verb = installed ? "has gone" : "can go"
            return "atomic database \(atomicDatabase) \(verb) back to \(keptBy)'s earlier state"
                + (installed ? ", without the later writes and deletes\n" : offer)
        }
    }

    private static let blindSpot: String =
        "Recent writes can be lost without a trace. If two owners' disks are gone, or a node has had --accept-loss on, "
        + "tables need toystore repair --accept-loss."
    private static let untouchedTables: String =
        "The tables are as they were. If two owners' disks are gone, or a node has had --accept-loss on, they can have "
        + "lost recent writes without a trace: then run toystore repair --accept-loss once more."
    private static let rebuildWarning: String =
        "All indexes are being built again. Wherever recent writes were lost, transactions may be torn, "
        + "and the creation, change or deletion of a table may be undone."

    private(set) var keys: KeyLossReport
    let gaps: [TableRecovery.Gap]
    let warnings: [String]
    let damagedAtomicDatabases: [Int]
    /// Those that have lost all of their data with a partition, and count as empty now.
    private(set) var emptiedAtomicDatabases: [Int] = []
    let earlierStates: [EarlierState]
    let rebuilding: Bool
    /// The tables to which `--accept-loss` can give, or has given, a new stream. Absent if they are not known.
    let newStreams: [String]?

    /// Reads all of their pages. With `acceptAll`, each goes back to an earlier state that a member keeps.
    /// Without one, the tables give up what is lost. A database does not, because its values span pages.
    init(_ mode: TableRecovery.Mode, through links: MemberLinks, on console: Console) async throws {
        let loss: KeyLoss = try await KeyLoss.examine(through: links, on: console)
        keys = KeyLossReport(loss)
        guard mode != .survey || keys.membersLackingUnknownKeys.isEmpty else {
            // Until that loss is given up, groups cannot be read.
            (gaps, warnings, damagedAtomicDatabases, earlierStates, rebuilding, newStreams) = (
                [], [], [], [], false, nil
            )
            return
        }
        if mode != .survey { try await loss.accept(.acceptRecords, through: links) }
        let recovery = TableRecovery(links, on: console)
        var found: [TableRecovery.Gap] = []
        var damaged: [Int] = []
        var emptied: [Int] = []
        var states: [EarlierState] = []
        let rebuildsIndexes: Bool
        do {
            for number in AtomicDatabase.numbers {
                guard try await links.database(number).isDamaged() else { continue }
                let state = try await Self.earlierState(of: number, installs: mode == .acceptAll, through: links)
                if let state { states.append(state) }
                if state?.installed != true { damaged.append(number) }
            }
            found = try await recovery.run(mode, withLogs: true)
            // A shard that was only behind shows no gap, so no index can be trusted, even if nothing is found. But
            // damaged plain keys are reason enough for the command, and say nothing about the shards.
            let isOfKeysOnly: Bool = keys.hasOnlyDamagedKeys && found.isEmpty && damaged.isEmpty && states.isEmpty
            rebuildsIndexes = mode != .survey && !isOfKeysOnly
            if rebuildsIndexes { try await recovery.rebuildIndexes() }
            // Last, because the tables could no longer tell what they have lost.
            if mode != .survey, !keys.lostPartitions.isEmpty {
                try await loss.accept(.acceptPartitions, through: links)
                for number in damaged where try await !links.database(number).isDamaged() { emptied.append(number) }
            }
        } catch {
            // A repetition no longer finds what has gone back.
            if mode != .survey, keys.hasRecords { console.remark(keys.text) }
            for state in states { console.remark(state.line) }
            if !found.isEmpty { console.remark(found.text) }
            throw error
        }
        gaps = found
        keys.givenUp = mode != .survey
        emptiedAtomicDatabases = emptied
        damagedAtomicDatabases = damaged.filter { !emptied.contains($0) }
        earlierStates = states
        rebuilding = rebuildsIndexes
        newStreams = mode == .survey || rebuildsIndexes ? await recovery.tablesWithStreams() : []
        warnings = found.warnings + (rebuildsIndexes ? Self.effects(newStreams: newStreams) : [])
    }

    private static func effects(newStreams: [String]?) -> [String] {
        [rebuildWarning, TableRecovery.warning(ofNewStreams: newStreams)].compactMap(\.self)
    }

    private static func earlierState(of number: Int, installs: Bool, through links: MemberLinks) async throws
        -> EarlierState?
    {
        let kept = KeptStates(links: links)
        guard installs else {
            guard let offer = await kept.offer(for: .database(number)) else { return nil }
            return EarlierState(
                atomicDatabase: number, keptBy: offer.keptBy, installed: false, commitsBehind: offer.commitsBehind)
        }
        let member = try await kept.goBack(.database(number)) { draft in
            try await links.database(number).send(CopyRequest(.goBack, in: number, copy: draft))
        }
        return member.map { EarlierState(atomicDatabase: number, keptBy: $0, installed: true) }
    }

    var text: String {
        guard keys.givenUp || keys.membersLackingUnknownKeys.isEmpty else {
            return keys.text + "tables and atomic databases cannot be searched until that is given up\n"
        }
        let databases: [String] =
            damagedAtomicDatabases.map { "atomic database \($0) has lost data\n" }
            + emptiedAtomicDatabases.map { "atomic database \($0) counts as empty now\n" }
        let lines = gaps.text + (databases + earlierStates.map(\.line)).joined()
        var advice: String = rebuilding ? Self.effects(newStreams: newStreams).joined(separator: "\n") : Self.blindSpot
        if keys.givenUp, !rebuilding { advice = Self.untouchedTables }
        if !rebuilding, let newStreams, !newStreams.isEmpty {
            advice += " That begins new streams for \(newStreams.joined(separator: ", "))."
        }
        return keys.text + (lines.isEmpty ? "no table and no atomic database lacks a page\n" : lines) + advice + "\n"
    }

    /// The ways out of what is still damaged or not known, if anything is.
    var problem: String? {
        var ways: [String] = keys.way.map { [$0] } ?? []
        if let first = damagedAtomicDatabases.first {
            let number: String = damagedAtomicDatabases.count == 1 ? "\(first)" : "N"
            ways.append(
                "Replace database \(number) with toystore restore PLACE --atomic-db \(number) --replace, clear it with "
                    + "FLUSHDB, or keep what is left with toystore export and toystore import --replace.")
        }
        if gaps.contains(where: { !$0.givenUp && $0.log != nil }) {
            ways.append("No backup has the records of streams: give them up with toystore repair --accept-loss.")
        }
        if gaps.contains(where: { !$0.givenUp && $0.log == nil }) {
            ways.append(
                "Replace the tables with toystore restore PLACE --table NAME --replace, or keep what is left with "
                    + "toystore repair --accept-loss.")
        }
        if gaps.contains(where: { !$0.givenUp && $0.keptBy != nil }) {
            ways.append("That goes back to the earlier states. To give up only the lost pages, add --gaps-only.")
        }
        let lines: [String] = (ways.isEmpty ? [] : ["data is lost."] + ways) + (keys.doubt.map { [$0] } ?? [])
        return lines.isEmpty ? nil : lines.joined(separator: "\n")
    }
}
