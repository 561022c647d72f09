import AccessControl
import CommandSupport
import FoundationEssentials
import ProcessOutput
import StateMachines

/// A token, for people and as JSON. Its prefixes are percent-encoded.
struct TokenReport: Encodable {
    private enum CodingKeys: String, CodingKey {
        case name, id, admin, read, write, redisDb, readAtomicDbs, writeAtomicDbs, created, expires, token
        case readTables, writeTables, accessKeyId, secretAccessKey, canSign, channels
    }

    private let name: String
    private let id: String
    private let admin: Bool
    private let read: [String]
    private let write: [String]
    /// The database of Redis that has all keys of its grants, if there is one.
    private let redisDb: Int?
    /// The databases of the atomic Redis port. Absent if there are none.
    private let readAtomicDbs: [Int]?
    private let writeAtomicDbs: [Int]?
    /// The prefixes of that port's channels. Absent without a limit.
    private let channels: [String]?
    /// The prefixes of the names of tables. Absent if there are none.
    private let readTables: [String]?
    private let writeTables: [String]?
    /// Only with --aws, and the secret access key only when it is created.
    private let accessKeyId: String?
    private let secretAccessKey: String?
    private let canSign: Bool?
    private let created: String
    private let expires: String?
    /// Only when it is created.
    private let token: String?
    /// The grants in words.
    private let allowance: String

    init(_ token: AccessToken, signs: Bool = false, isLost: Bool = false, text: String? = nil) {
        func encoded(_ scope: KeyScope) -> String? {
            scope.atomicDatabase == nil ? Key(bytes: scope.prefix).percentEncoded : nil
        }
        func atomic(_ scopes: [KeyScope]) -> [Int]? {
            let numbers: [Int] = scopes.compactMap(\.atomicDatabase)
            return numbers.isEmpty ? nil : numbers
        }
        func date(_ milliseconds: UInt64) -> String { Quantity.date(seconds: Int64(milliseconds / 1000)) }
        (name, id, admin) = (token.name, token.id.description, token.grants.isAdministrator)
        (read, write) = (token.grants.read.compactMap(encoded), token.grants.write.compactMap(encoded))
        (readAtomicDbs, writeAtomicDbs) = (atomic(token.grants.read), atomic(token.grants.write))
        (created, expires) = (date(token.created), token.expires == .max ? nil : date(token.expires))
        let databases: Set<Int?> = Set((token.grants.read + token.grants.write).map(\.database))
        redisDb = databases.count == 1 && readAtomicDbs == nil ? databases.first ?? nil : nil
        self.token = text
        channels = token.grants.namesChannels ? token.grants.channels.map { Key(bytes: $0).percentEncoded } : nil
        readTables = token.grants.readTables.isEmpty ? nil : token.grants.readTables
        writeTables = token.grants.writeTables.isEmpty ? nil : token.grants.writeTables
        (accessKeyId, secretAccessKey, canSign) = signs ? (token.id.accessKeyID, text, !isLost) : (nil, nil, nil)
        allowance =
            Self.words(for: token.grants) + (isLost ? " (AWS keys of another secret)" : signs ? " (AWS keys)" : "")
    }

    static func all(in answer: SecurityAnswer) -> [TokenReport] {
        let lost: Set<AccessToken> = Set(answer.lostSigners)
        return answer.ledger.tokens.map {
            TokenReport($0, signs: answer.ledger.keys[$0.id] != nil, isLost: lost.contains($0))
        }
    }

    /// Returns a table of tokens.
    static func text(of tokens: [TokenReport], for screen: Screen) -> String {
        guard !tokens.isEmpty else { return "there are no tokens\n" }
        var table = Table(columns: [.left, .left, .left, .left, .left])
        table.add(header: ["NAME", "ID", "CREATED", "EXPIRES", "ALLOWS"], optional: ["CREATED", "ID"])
        for token in tokens {
            table.add([token.name, token.id, token.created, token.expires ?? "never", token.allowance])
        }
        return table.text(for: screen)
    }

    private static func words(for grants: Grants) -> String {
        guard !grants.isAdministrator else { return "everything" }
        var clauses = [("read", grants.read), ("write", grants.write)].filter { !$1.isEmpty }.map { verb, scopes in
            "\(verb) " + scopes.map(words(for:)).joined(separator: " ")
        }
        if grants.namesChannels {
            clauses.append(
                "channels " + grants.channels.map { Key(bytes: $0).percentEncoded + "…" }.joined(separator: " "))
        }
        for (verb, prefixes) in [("read", grants.readTables), ("write", grants.writeTables)] where !prefixes.isEmpty {
            let names: String = prefixes.map { $0 + "…" }.joined(separator: " ")
            clauses.append(prefixes.contains("") ? "\(verb) all tables" : "\(verb) tables \(names)")
        }
        return clauses.isEmpty ? "status and metrics" : clauses.joined(separator: "; ")
    }

    private static func words(for scope: KeyScope) -> String {
        if let number = scope.atomicDatabase { return "all keys (atomic database \(number))" }
        let keys: String = scope.names.readableBytes == 0 ? "all keys" : Key(bytes: scope.names).percentEncoded + "…"
        guard let database = scope.database else { return "\(keys) (all databases)" }
        return database == 0 && !scope.omitsOtherDatabases ? keys : "\(keys) (database \(database))"
    }
}

extension Quantity {
    /// Formats a time in seconds since 1970 as in ISO 8601, up to the year 9999.
    static func date(seconds: Int64) -> String {
        Date(timeIntervalSince1970: Double(min(max(seconds, 0), 253_402_300_799))).formatted(Date.ISO8601FormatStyle())
    }
}
