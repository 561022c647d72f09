import AccessControl
import ArgumentParser
import ClusterBackup
import ClusterSecrets
import CommandSupport
import Ring
import StateMachines

/// The commands for tokens.
struct Tokens: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "token", abstract: "Create, list and revoke the tokens of clients.",
        subcommands: [Create.self, List.self, Revoke.self])

    /// Creates a token. Its text is drawn here, and only its hash leaves this process, unless it is to sign.
    struct Create: Verb {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Create a token, and print it once.",
            usage: "toystore token create <name> [--read <prefix>] … [--write <prefix>] … [--admin] [<options>]",
            discussion: """
                The prefix '' stands for all keys: with --redis-db those of that database, and otherwise those of all \
                databases. A write that is atomic, has a condition or returns a value needs --read too, as most of \
                Redis's do. Every token may see the status and the metrics, even one without a prefix.

                Only --atomic-db and --admin reach the atomic Redis port. --atomic-db allows reading and writing a \
                whole database, or with --read '' only reading. A token's channels at that port are those of its \
                own databases. With --channel, it has only these, and shares them with other such tokens.

                Only --read-table, --write-table and --admin reach tables. An update, or a write with a condition or \
                return values, needs both grants. With --aws, the secret access key also works as a token.
                """)

        @Argument(help: "The name, for the audit log and for the revocation.") var name: String
        @Option(help: ArgumentHelp("Allow reading the keys that begin so; may be repeated.", valueName: "prefix"))
        var read: [String] = []
        @Option(help: ArgumentHelp("Allow writing and deleting them; may be repeated.", valueName: "prefix"))
        var write: [String] = []
        @Flag(help: "Allow everything: all keys, backups, members and tokens.") var admin: Bool = false
        @Option(
            help: ArgumentHelp("How long the token is valid: 12h, 90d. (default: for ever)", valueName: "duration"),
            transform: Parse.lifetime)
        var expires: Duration?
        @Option(help: ArgumentHelp("Allow only keys of this database of Redis, 0 to 15.", valueName: "number"))
        var redisDb: Int?
        @Option(
            help: ArgumentHelp(
                "Allow only this database of the atomic Redis port; may be repeated.", valueName: "number"),
            transform: AtomicDatabase.parse)
        var atomicDb: [Int] = []
        @Option(
            help: ArgumentHelp(
                "With --atomic-db: allow only the channels that begin so, across databases; may be repeated.",
                valueName: "prefix"))
        var channel: [String] = []
        @Flag(help: "Print keys with which AWS's SDKs sign their requests for tables.") var aws: Bool = false
        @Option(
            help: ArgumentHelp("Allow reading the tables whose names begin so; may be repeated.", valueName: "prefix"),
            transform: TableName.parsePrefix)
        var readTable: [String] = []
        @Option(
            help: ArgumentHelp(
                "Allow writing, creating, changing and deleting them; may be repeated.", valueName: "prefix"),
            transform: TableName.parsePrefix)
        var writeTable: [String] = []
        @Option(help: "How the prefixes are written.") var keyEncoding: KeyEncoding = .text

        @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

        func validate() throws {
            try Tokens.validate(name)
            guard !admin || read.isEmpty && write.isEmpty && redisDb == nil else {
                throw ValidationError("--admin allows all keys, so it takes no --read, --write or --redis-db.")
            }
            guard KeyScope.databases.contains(redisDb ?? 0) else {
                throw ValidationError("--redis-db must be 0 to 15.")
            }
            let tableCount: Int = max(readTable.count, writeTable.count)
            guard tableCount <= Grants.prefixLimit else {
                throw ValidationError("--read-table and --write-table each take up to \(Grants.prefixLimit) prefixes.")
            }
            guard !admin || tableCount == 0 else {
                throw ValidationError("--admin allows all tables, so it takes no --read-table or --write-table.")
            }
            guard channel.isEmpty || !atomicDb.isEmpty else {
                throw ValidationError(
                    "--channel needs --atomic-db. At the shared Redis port, --read and --write cover channels.")
            }
            guard !atomicDb.isEmpty else { return }
            guard !admin, redisDb == nil else {
                throw ValidationError("--atomic-db takes no --admin or --redis-db. Create a token for each.")
            }
            guard (read + write).allSatisfy(\.isEmpty) else {
                throw ValidationError(
                    "--atomic-db takes no prefix but '', because a script can reach any key of its database.")
            }
            guard write.isEmpty || !read.isEmpty else {
                throw ValidationError(
                    "Every write to an atomic database also reads. Give --atomic-db alone to allow both.")
            }
        }

        func run(on console: Console) async throws(CommandFailure) {
            var grants: Grants = try grants()
            (grants.readTables, grants.writeTables) = (readTable, writeTable)
            grants.channels = try prefixes(channel)
            let text = TokenText.random()
            let id = try CommandFailure.converting(BuiltInCryptography.get).identity(ofToken: ByteBuffer(string: text))
            let purpose = "create the token \(name)"
            // The time of the cluster, since that of this host may be wrong.
            let now = try await cluster.withMembers(on: console, to: purpose) { $0.cluster.time }
            let token = AccessToken(
                id: id, name: name, grants: grants, created: now,
                expires: expires.map { now + UInt64($0 / .milliseconds(1)) } ?? .max)
            let command: SecurityCommand = aws ? .createSigner(token, text: ByteBuffer(string: text)) : .create(token)
            let lines: String = aws ? "AWS_ACCESS_KEY_ID=\(id.accessKeyID)\nAWS_SECRET_ACCESS_KEY=\(text)" : text
            let answer = try await cluster.send(command, to: purpose, on: console)
            try answer.check(to: purpose, doubt: "No token was created.")
            try console.write(
                cluster.json ? TokenReport(token, signs: aws, text: text).json : lines + "\n",
                effect: " The token exists: end it with toystore token revoke \(name).")
            if !answer.lagging.isEmpty { console.remark(answer.laggingLine) }
            if let warning = answer.ledger.plaintext.warning { console.remark(warning + "\n") }
            if aws, !admin, !grants.namesTables {
                console.remark("these keys do not reach any table: that needs --read-table or --write-table\n")
            }
        }

        private func grants() throws(CommandFailure) -> Grants {
            guard !atomicDb.isEmpty else {
                return Grants(read: try prefixes(read), write: try prefixes(write), isAdministrator: admin)
            }
            let databases: [ByteBuffer] = Set(atomicDb).sorted().compactMap { KeyScope(atomicDatabase: $0)?.stored }
            return Grants(read: databases, write: write.isEmpty && !read.isEmpty ? [] : databases)
        }

        private func prefixes(_ texts: [String]) throws(CommandFailure) -> [ByteBuffer] {
            let prefixes = try texts.map { (text) throws(CommandFailure) -> ByteBuffer in
                let bytes: ByteBuffer = try keyEncoding.decode(text).bytes
                guard let redisDb else { return bytes }
                guard let scope = KeyScope(names: bytes, inDatabase: redisDb) else {
                    throw CommandFailure(.usage, "the keys with the prefix \(text) are not of database \(redisDb).")
                }
                return scope.stored
            }
            guard prefixes.count <= Grants.prefixLimit,
                prefixes.allSatisfy({ $0.readableBytes <= Grants.prefixByteLimit })
            else {
                throw CommandFailure(
                    .usage,
                    "--read, --write and --channel each take up to \(Grants.prefixLimit) prefixes of up to "
                        + "\(Grants.prefixByteLimit) bytes.")
            }
            return prefixes
        }
    }

    /// Lists the tokens.
    struct List: Verb {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "List the tokens and what they allow.", usage: "toystore token list [<options>]")

        @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

        func run(on console: Console) async throws(CommandFailure) {
            let answer = try await cluster.send(.report, to: "list the tokens", on: console)
            try answer.check(to: "list the tokens", doubt: "")
            let tokens = TokenReport.all(in: answer)
            try console.write(
                cluster.json ? ["tokens": tokens].json : TokenReport.text(of: tokens, for: console.screen))
            if !answer.survey.hasMajority {
                console.remark("only a minority of the members has answered, so the list may be outdated\n")
            }
        }
    }

    /// Revokes a token.
    struct Revoke: Verb {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Revoke a token for good, and end its connections.",
            usage: "toystore token revoke <name> [<options>]",
            discussion: "A member that cannot be reached accepts the token until it hears from another one.")

        @Argument(help: "The name of the token.") var name: String

        @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

        private struct Report: Encodable {
            let revoked: String
            let unconfirmedBy: [String]
        }

        func validate() throws { try Tokens.validate(name) }

        func run(on console: Console) async throws(CommandFailure) {
            let purpose = "revoke the token \(name)"
            let answer = try await cluster.send(.revoke(name: name), to: purpose, on: console)
            try answer.check(
                to: purpose,
                doubt:
                    "The members that were reached refuse it now, and tell the others: check toystore token list later."
            )
            let report = Report(revoked: name, unconfirmedBy: answer.lagging)
            try console.write(
                cluster.json ? report.json : "revoked \(name)\n" + answer.laggingLine, effect: " The token is revoked.")
            if let warning = answer.ledger.plaintext.warning { console.remark(warning + "\n") }
        }
    }

    private static func validate(_ name: String) throws {
        // The message does not quote it, because it may be the token itself.
        guard AccessToken.isName(name) else {
            throw ValidationError("Give the name of a token: \(AccessToken.nameRule).")
        }
    }
}
