import CommandSupport

/// The databases of a source that an import takes, by their numbers there.
struct DatabaseChoice {
    static let lackingDatabase: String = "Toystore has the databases 0 to 15"

    /// The only database to import, if one is named.
    let only: Int?
    /// Those that the snapshot fills.
    let databases: [Int]
    private let isRenumbered: Bool

    /// If the import `isRenumbered`, it takes one database. That needs no name if no other has keys.
    init(among used: Set<Int>, only: Int?, isRenumbered: Bool) throws(CommandFailure) {
        let wanted: [Int] = only.map { [$0] } ?? used.sorted()
        guard !isRenumbered || wanted.count <= 1 else {
            let numbers = wanted.map { "\($0)" }.joined(separator: ", ")
            throw CommandFailure(
                .usage,
                "nothing was imported: --atomic-db takes one database, and the source has keys in \(numbers). Choose "
                    + "one, as with --redis-db \(wanted[0]).")
        }
        self.only = only
        self.isRenumbered = isRenumbered
        databases = isRenumbered ? [wanted.first ?? 0] : wanted.filter(AtomicDatabase.numbers.contains)
    }

    /// Returns whether the import is incomplete without a database.
    func wants(_ database: Int) -> Bool { only ?? database == database }

    /// Returns why a wanted database cannot be imported.
    func obstacle(to database: Int) -> String? {
        guard isRenumbered else { return AtomicDatabase.numbers.contains(database) ? nil : Self.lackingDatabase }
        return database == databases[0] ? nil : "--atomic-db takes only database \(databases[0])"
    }
}
