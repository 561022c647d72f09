import GroupKinds
import RedisCommands

/// What the tables and the atomic databases have lost at all owners.
struct LossReport: Encodable {
    /// What a member keeps of a damaged atomic database.
    struct EarlierState: Encodable {
        let atomicDatabase: Int
        let keptBy: String
        let installed: Bool

        var line: String {
            "atomic database \(atomicDatabase) \(installed ? "has gone" : "can go") back to \(keptBy)'s earlier state"
                + (installed ? ", without the later writes and deletes\n" : ", with toystore repair --accept-loss\n")
        }
    }

    private static let blindSpot: String =
        "Recent writes can be lost without a trace. If two owners' disks are gone, or a node has had --accept-loss on, "
        + "tables need toystore repair --accept-loss, and then toystore repair --rebuild-indexes.\n"

    let gaps: [TableRecovery.Gap]
    let warnings: [String]
    let damagedAtomicDatabases: [Int]
    let earlierStates: [EarlierState]

    /// Reads all of their pages. If it `accepts` the loss, each goes back to an earlier state that a member keeps.
    /// Without one, the tables give up what is lost. A database does not, because its values span pages.
    init(accepts: Bool, through links: MemberLinks, on console: Console) async throws {
        let recovery = try TableRecovery(links, on: console)
        var damaged: [Int] = []
        var states: [EarlierState] = []
        do {
            for number in AtomicDatabase.numbers {
                guard try await links.database(number).isDamaged() else { continue }
                let state = try await Self.earlierState(of: number, installs: accepts, through: links)
                if let state { states.append(state) }
                if state?.installed != true { damaged.append(number) }
            }
            gaps = try await recovery.run(accepts ? .acceptAll : .survey)
        } catch {
            // A repetition no longer finds what has gone back.
            for state in states { console.remark(state.line) }
            throw error
        }
        damagedAtomicDatabases = damaged
        earlierStates = states
        warnings = gaps.warnings
    }

    private static func earlierState(of number: Int, installs: Bool, through links: MemberLinks) async throws
        -> EarlierState?
    {
        let kept = KeptStates(links: links)
        let member: String?
        if installs {
            member = try await kept.goBack(.database(number)) { draft in
                try await links.database(number).send(CopyRequest(.goBack, in: number, copy: draft))
            }
        } else {
            member = await kept.keeper(of: .database(number))
        }
        return member.map { EarlierState(atomicDatabase: number, keptBy: $0, installed: installs) }
    }

    var text: String {
        let databases: [String] = damagedAtomicDatabases.map { "atomic database \($0) has lost data\n" }
        let lines = gaps.text + (databases + earlierStates.map(\.line)).joined()
        return (lines.isEmpty ? "no table and no atomic database lacks a page\n" : lines) + Self.blindSpot
    }

    /// The ways out of what is still damaged, if anything is.
    var problem: String? {
        var ways: [String] = damagedAtomicDatabases.map { number in
            "Replace database \(number) with toystore restore DIR --atomic-db \(number) --replace, clear it with "
                + "FLUSHDB, or keep what is left with toystore export and toystore import --replace."
        }
        if !gaps.allSatisfy(\.givenUp) {
            ways.append(
                "Replace the tables with toystore restore DIR --table NAME --replace, or keep what is left with "
                    + "toystore repair --accept-loss.")
        }
        return ways.isEmpty ? nil : "data is lost.\n" + ways.joined(separator: "\n")
    }
}
