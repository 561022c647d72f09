import JSONText
import TableItems

/// A request for the archive, and how its outcome is answered.
package struct TableBackupCall: Sendable {
    typealias Writer = @Sendable (TableBackupAnswer, inout JSONWriter) throws -> Void

    package internal(set) var request: TableBackupRequest
    private let write: Writer

    init(_ work: TableBackupRequest.Work, write: @escaping Writer) {
        request = TableBackupRequest(work: work)
        self.write = write
    }

    init(describingTableOf work: TableBackupRequest.Work, from origin: DynamoCall.Origin) {
        self.init(work) { answer, json in
            guard case .table(let table, let sizes) = answer else { throw Translation.mismatch }
            try TableDescription(table, sizes: sizes, for: origin).write(as: "TableDescription", to: &json)
        }
    }

    /// Returns the reply. `mayRead` selects the tables whose backups are listed.
    package func reply(to outcome: TableBackupOutcome, mayRead: (String) -> Bool) -> DynamoReply {
        do {
            var answer = try outcome.get()
            if case .backups(let all) = answer { answer = .backups(all.filter { mayRead($0.arn.table) }) }
            var json = JSONWriter(escaping: .letters)
            try json.object { try write(answer, &$0) }
            return DynamoReply(json: json.bytes)
        } catch let error as TableError {
            return DynamoReply(error)
        } catch {
            return error as? DynamoReply ?? DynamoReply(Translation.mismatch)
        }
    }
}

extension DynamoReply {
    /// Returns the error that the operations for backups have in place of `ResourceNotFoundException`.
    package static func tableNotFound(_ name: String) -> DynamoReply {
        DynamoReply(error: "TableNotFoundException", "Table not found: \(name)")
    }
}
