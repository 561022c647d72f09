import AccessControl
import FoundationEssentials
import ProcessOutput
import StateMachines

/// A token, for people and as JSON. Its prefixes are percent-encoded.
struct TokenReport: Encodable {
    private let name: String
    private let id: String
    private let admin: Bool
    private let read: [String]
    private let write: [String]
    private let created: String
    private let expires: String?
    /// Only when it is created.
    private let token: String?

    init(_ token: AccessToken, text: String? = nil) {
        func encoded(_ prefix: ByteBuffer) -> String { Key(bytes: prefix).percentEncoded }
        func date(_ milliseconds: UInt64) -> String { Quantity.date(seconds: Int64(milliseconds / 1000)) }
        (name, id, admin) = (token.name, token.id.description, token.grants.isAdministrator)
        (read, write) = (token.grants.read.map(encoded), token.grants.write.map(encoded))
        (created, expires) = (date(token.created), token.expires == .max ? nil : date(token.expires))
        self.token = text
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

    private var allowance: String {
        guard !admin else { return "everything" }
        let clauses = [("read", read), ("write", write)].filter { !$1.isEmpty }.map { verb, prefixes in
            "\(verb) " + (prefixes.contains("") ? "all keys" : prefixes.map { $0 + "…" }.joined(separator: " "))
        }
        return clauses.isEmpty ? "status and metrics" : clauses.joined(separator: "; ")
    }
}

extension Quantity {
    /// Formats a time in seconds since 1970 as in ISO 8601, up to the year 9999.
    static func date(seconds: Int64) -> String {
        Date(timeIntervalSince1970: Double(min(max(seconds, 0), 253_402_300_799))).formatted(Date.ISO8601FormatStyle())
    }
}
