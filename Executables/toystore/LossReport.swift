/// What the tables and the atomic databases have lost at all owners.
struct LossReport: Encodable {
    let gaps: [TableRecovery.Gap]
    let warnings: [String]
    let damagedAtomicDatabases: [Int]

    /// Reads all of their pages. If it `accepts` the loss, the tables give up what is lost. A database does not,
    /// because its values span pages.
    init(accepts: Bool, through links: MemberLinks, on console: Console) async throws {
        var damaged: [Int] = []
        for number in AtomicDatabase.numbers {
            if try await links.database(number).isDamaged() { damaged.append(number) }
        }
        damagedAtomicDatabases = damaged
        gaps = try await TableRecovery(links, on: console).run(accepts ? .acceptAll : .survey)
        warnings = gaps.warnings
    }

    var text: String {
        let lines = gaps.text + damagedAtomicDatabases.map { "atomic database \($0) has lost data\n" }.joined()
        return lines.isEmpty ? "no table and no atomic database lacks a page\n" : lines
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
