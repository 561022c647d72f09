import GroupSnapshots
import RedisCommands
import RowGroups
import StateMachines

/// Reads the pins of databases, and runs commands on rows outside the cluster.
struct DatabaseCopies {
    let clients: DatabaseClients

    /// Gives `nil` if the request has failed.
    func send(_ request: CopyRequest, then next: @escaping (CopyAnswer?) -> Void) {
        clients.perform(GroupRequest(program: request.encoded, isRead: request.isRead), on: request.database) {
            if case .done(let output) = $0 { next(try? CopyAnswer(decoding: output)) } else { next(nil) }
        }
    }

    /// Gives the rows of a pin, or `nil` if a request has failed.
    func read(
        _ pin: UInt64, of database: Int, from cursor: ByteBuffer = ByteBuffer(),
        then next: @escaping ([ChangedRow]?) -> Void
    ) {
        var request = CopyRequest(.readRows, in: database, copy: pin)
        request.cursor = cursor
        send(request) { answer in
            guard var answer else { return next(nil) }
            var rows: [ChangedRow] = []
            while let key = try? answer.bytes.decodePrefixed(limit: .max, "key") {
                rows.append(ChangedRow(key: key, value: try? answer.bytes.decodePrefixed(limit: .max, "row")))
            }
            guard answer.next.readableBytes > 0 else { return next(rows) }
            read(pin, of: database, from: answer.next) { rest in next(rest.map { rows + $0 }) }
        }
    }

    /// Runs a command on a database with some rows. Returns its reply, and the rows afterwards.
    func run(_ line: String, on given: [ChangedRow]) -> (reply: Reply?, rows: [GroupRows.Row]) {
        var program = ByteBuffer()
        DatabaseStep(.call(.command(DatabaseClients.words(line))), in: 0).encode(into: &program)
        var group = IdealGroup()
        var result: [GroupRows.Row] = []
        let end = try? group.run(seed: 1) { rows throws(GroupFailure) in
            for row in given { try rows.set(row.key, to: row.value ?? ByteBuffer()) }
            let end = try clients.nodes.interpret(program, on: rows, of: DatabaseStep.groups[0])
            result = try rows.rows(in: .all, limit: .max)
            return end
        }
        return (end.flatMap { try? StepOutput.all(in: $0.output).first?.reply }, result)
    }
}
