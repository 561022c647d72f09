import JSONText
import TableEngine
import TableItems

/// What the reader of an operation makes of its parameters.
struct Translation: Sendable {
    /// The error for an answer of another kind than the request has.
    static let mismatch: TableError = TableError(.damaged, "The tables have given an answer to another request")

    var accesses: [DynamoCall.Access] = []
    var request: TableRequest?
    /// Writes the members of the reply. Without it, the reply has no body.
    var write: (@Sendable (TableAnswer?, inout JSONWriter) throws -> Void)?
    /// Returns the reply if a table does not exist.
    var absence: @Sendable (String) -> DynamoReply = { DynamoReply(.notFound(table: $0)) }
    var itemCount: Int = 1
    /// Whether the reply to an edit has the sizes of the table.
    var needsSizes: Bool = false
    var backupCall: TableBackupCall?
}

extension Translation {
    typealias Results = [Result<OperationResult, TableFailure>]
    typealias Change = @Sendable (inout Table, inout TableSettings) throws(TableError) -> Void
    typealias TableWriter = @Sendable (Table, [TableSize]?, inout JSONWriter) throws -> Void

    /// Creates a call for items. Its plan gets a table for each access, and returns `count` operations.
    init(
        _ accesses: [DynamoCall.Access], count: Int = 1, itemCount: Int? = nil, plan: @escaping TableRequest.Plan,
        reply: @escaping @Sendable ([Table], Results, inout JSONWriter) throws -> Void
    ) {
        self.init(accesses: accesses, request: .perform(tables: accesses.map(\.table), plan))
        self.itemCount = itemCount ?? count
        absence = { _ in DynamoReply(TableError(.notFound, "Requested resource not found")) }
        write = { answer, json in
            guard case .performed(let tables, let results) = answer, tables.count == accesses.count,
                results.count == count
            else { throw Self.mismatch }
            try reply(tables, results, &json)
        }
    }

    /// Creates a call whose answer is a table.
    init(_ access: DynamoCall.Access, _ request: TableRequest, reply: TableWriter?) {
        self.init(accesses: [access], request: request)
        guard let reply else { return }
        write = { answer, json in
            guard case .table(let table, let sizes) = answer else { throw Self.mismatch }
            try reply(table, sizes, &json)
        }
    }

    init(describing name: String, withSizes: Bool = false, reply: @escaping TableWriter) {
        self.init(DynamoCall.Access(table: name), .describe(name, withSizes: withSizes), reply: reply)
    }

    /// Creates a call that changes a table which exists.
    init(editing name: String, edit: @escaping Change, reply: TableWriter? = nil) {
        self.init(DynamoCall.Access(table: name, writes: true), .edit(name, Self.edit(of: name, edit)), reply: reply)
    }

    /// Creates a call that needs an archive.
    init(_ accesses: [DynamoCall.Access], work: TableBackupRequest.Work, reply: @escaping TableBackupCall.Writer) {
        self.init(accesses: accesses, backupCall: TableBackupCall(work, write: reply))
    }

    /// Returns the edit of a table which exists. A placeholder can only be deleted.
    static func edit(of name: String, _ change: @escaping Change) -> TableRequest.Edit {
        { old throws(TableError) in
            guard let old else { throw .absence(of: name) }
            var table = old
            var settings: TableSettings = try TableSettings(of: table)
            try change(&table, &settings)
            table.settings = settings.packed
            if old.hasItems || table == old || table.isDeleting != old.isDeleting { return table }
            throw TableError(.inUse, "Attempt to change a resource which is still in use: \(name) \(old.occupation)")
        }
    }
}

extension TableError {
    static func absence(of table: String) -> TableError {
        TableError(.notFound, "Requested resource not found: Table: \(table) not found")
    }
}
