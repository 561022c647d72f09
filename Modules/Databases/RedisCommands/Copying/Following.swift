import PlantedBugs
import RowGroups
import StateMachines

/// The state of a database that applies the commands of a Redis, as a replica does.
///
/// Its keys do not expire meanwhile, because a command that is still on its way may renew one. The source sends a
/// delete for each key that expires there.
///
///     the importer's draft 8 · number of the next command 8 · end of the lease 8
struct Following {
    static let key: ByteBuffer = ByteBuffer(bytes: [130])
    /// How long the state outlasts the last request, in milliseconds.
    private static let lease: UInt64 = 300_000

    let importer: UInt64
    var next: UInt64 = 0

    static func current(in database: RowDatabase) throws -> Following? {
        guard var row = try database.access[.settings].value(for: key) else { return nil }
        let state: Following = try Following(importer: row.decodeInteger("draft"), next: row.decodeInteger("number"))
        return try row.decodeInteger(as: UInt64.self, "lease") > database.clock.estimate ? state : nil
    }

    func save(in database: RowDatabase) throws {
        var row: ByteBuffer = ByteBuffer()
        row.writeMultipleIntegers(importer, next, database.clock.estimate + Self.lease)
        try database.access[.settings].set(Self.key, to: row)
    }

    /// Throws unless a client may make a write, and returns whether it may make any. `FLUSHDB` ends the following, so
    /// that nobody has to wait for an import that was killed.
    static func admit(_ write: DatabaseCommand, to database: RowDatabase) throws -> Bool {
        guard try current(in: database) != nil else { return true }
        switch write.name {
        case "publish": return false
        case "flushdb": return try database.access[.settings].remove(key)
        default:
            throw CommandError(
                "the database follows a Redis until toystore import ends, or for five minutes after that was killed",
                code: "READONLY")
        }
    }

    /// Answers `replay` or `unfollow`.
    static func answer(_ request: CopyRequest, in database: RowDatabase) throws -> CopyAnswer {
        var answer: CopyAnswer = CopyAnswer()
        guard var state = try current(in: database), state.importer == request.copy else { return answer }
        answer.installed = state.importer
        guard request.action == .replay else {
            try database.access[.settings].remove(key)
            return answer
        }
        var (rest, number): (ByteBuffer, UInt64) = (request.bytes, request.number)
        while rest.readableBytes > 0 {
            let arguments: [ByteBuffer] = try rest.decodeStrings("command")
            if number >= state.next || PlantedBug.followerRepeatsCommands.isPlanted { try run(arguments, in: database) }
            number &+= 1
        }
        state.next = max(state.next, number)
        try state.save(in: database)
        return answer
    }

    /// The command has succeeded at its source, so any error means that the two differ.
    private static func run(_ arguments: [ByteBuffer], in database: RowDatabase) throws {
        guard let command = DatabaseCommand.named(arguments.first?.keyword ?? ""),
            command.accepts(argumentCount: arguments.count)
        else { throw GroupFailure(.invalid, "the node that runs this database does not have the command") }
        if case .error(let text) = try database.run(command, arguments, isOfScript: false) {
            throw GroupFailure(.invalid, text)
        }
    }
}
