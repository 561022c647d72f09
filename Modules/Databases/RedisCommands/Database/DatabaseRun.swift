import Causality
import Coordinator
import PlantedBugs
import RowGroups
import StateMachines

/// Runs a ``DatabaseStep`` on the rows of its group.
package struct DatabaseRun {
    private let database: RowDatabase
    private let scripts: Program.ScriptRunner

    /// Runs the first step of a program, as a `GroupInterpreter` does.
    package static func perform(
        _ program: ByteBuffer, on rows: GroupRows, at time: CommonTime, within limits: DatabaseLimits,
        scripts: @escaping Program.ScriptRunner
    ) throws(GroupFailure) -> ProgramEnd {
        if let end = try CopyRun.perform(program, on: rows, at: time, within: limits) { return end }
        var rest: ByteBuffer = program
        guard let step = try? DatabaseStep(decoding: &rest) else {
            throw GroupFailure(.invalid, "the node that runs this database cannot read the request: upgrade it")
        }
        var own: DatabaseLimits = if case .expire = step.work { limits.forUpkeep } else { limits }
        if step.options.contains(.brief) { own = own.forBriefReply }
        let database: RowDatabase = RowDatabase(rows, for: step, at: time, within: own)
        let reply: Reply = try DatabaseRun(database: database, scripts: scripts).reply()
        // This is an upper bound, which spares the encoding of a reply that is far too large.
        try database.access.check(replyOf: reply.packedByteLimit / 2)
        guard !database.clock.isDoubtful else {
            throw GroupFailure(.unavailable, "it depends on the time, and the clocks of the members do not agree")
        }
        (database.output.reply, database.output.hasWritten) = (reply, rows.hasWritten)
        let purpose = database.access.conduct.purpose(holdingJob: step.options.contains(.holdsJob))
        guard let wait = database.wait, case .call(.command(let arguments)) = step.work else {
            var end: ProgramEnd = ProgramEnd(database.output.encoded)
            try database.access.check(replyOf: end.output.readableBytes)
            end.purpose = purpose
            if rest.readableBytes > 0 { end.rest = rest }
            return end
        }
        // A waiting program writes nothing and keeps no state, so what comes before the wait is a step of its own.
        guard !rows.hasWritten, wait.replacement == nil else {
            database.output.sequel = wait.replacement ?? arguments
            var end = ProgramEnd(database.output.encoded)
            end.purpose = purpose
            return end
        }
        var end: ProgramEnd = ProgramEnd(
            database.output.encoded, awaiting: wait.values.map { database.access[.records][$0.key].prefix })
        end.wakesAtRemoval = wait.endsAtRemoval
        return end
    }

    private var watches: AbsenceWatches { AbsenceWatches(access: database.access) }

    private func reply() throws(GroupFailure) -> Reply {
        switch database.step.work {
        case .call(let call):
            return try run(call)
        case .transaction(let calls, let keys, let stamps):
            let current: Reply = try database.attempt { .array(try keys.map { try stamp(of: $0, isWatching: false) }) }
            let isUnchanged = current == .array(stamps.map(Reply.integer)) || PlantedBug.execIgnoresWatch.isPlanted
            return isUnchanged ? try run(all: calls) : .nullArray
        case .watch(let keys):
            return try database.attempt { .array(try keys.map { try stamp(of: $0, isWatching: true) }) }
        case .sizes:
            return try database.attempt {
                .array(try [RowAccess.Area.records, .expiries].map { .integer(try database.access[$0].count()) })
            }
        case .events(let events):
            return try database.attempt {
                if let events { try database.change(events: events) }
                return .string(try database.events().description)
            }
        case .expire:
            return try database.attempt(expire)
        case .clear:
            let rows = database.access.rows
            try StandbyMark.keep(in: rows) { () throws(GroupFailure) in try rows.clear() }
            return .ok
        case .waiters:
            return .array(
                database.access.rows.waiters.prefix(DatabaseStep.waitersLimit).flatMap { key, count in
                    [.bulk(key.dropping(1 + ByteBuffer.hashBytes)), .integer(count)]
                })
        }
    }

    private func run(all calls: [Program.Step]) throws(GroupFailure) -> Reply {
        var (replies, byteCount): ([Reply], Int) = ([], 0)
        for call in calls {
            let reply: Reply = try run(call)
            byteCount += reply.packedByteLimit
            try database.access.check(replyOf: byteCount / 2)
            // A slice would keep a copy of the page or the string that the next call changes.
            replies.append(reply.valueByteCount == 0 ? reply : (try? Reply(unpacking: reply.packed)) ?? reply)
        }
        return .array(replies)
    }

    private func run(_ call: Program.Step) throws(GroupFailure) -> Reply {
        let clock = database.access.limits.clocks.steady
        let start = clock()
        defer { database.output.microseconds.append(Int(clock() - start) / 1000) }
        switch call {
        case .command(let arguments):
            let name: String = arguments.first?.keyword ?? ""
            guard let command = DatabaseCommand.named(name), command.accepts(argumentCount: arguments.count) else {
                throw GroupFailure(
                    .invalid, "the node that runs this database does not have the command '\(name)': upgrade it")
            }
            return try database.run(command, arguments, isOfScript: false)
        case .script(let script):
            let state = ProgramState(nil, wall: 0, valueByteLimit: database.access.limits.shared.valueBytes)
            var context: Program.Context = Program.Context(
                value: OpenValue(of: state), deadline: database.access.deadline,
                outbox: Outbox(for: nil, payloadLimit: 0))
            context.database = database
            do { return try scripts(script, &context) } catch {
                throw database.failure ?? GroupFailure(.invalid, error.description)
            }
        }
    }

    private func stamp(of name: ByteBuffer, isWatching: Bool) throws -> Reply {
        let value: StoredValue = try database.value(named: name)
        let stamp: UInt64? =
            try value.record?.stamp
            ?? (isWatching
                ? watches.watch(value.key, fresh: database.nextStamp(), at: database.clock.estimate)
                : watches.stamp(of: value.key))
        return stamp.map { .integer(Int(truncatingIfNeeded: $0)) } ?? .null
    }

    private func expire() throws -> Reply {
        guard try !StandbyMark.suspendsExpiry(in: database.access.rows) else { return .null }
        let now: UInt64 = database.clock.now()
        try database.removeExpiredKeys()
        for key in try watches.timetable.keys(before: now, limit: 256) where database.hasRoomForCleaning {
            try watches.end(of: key)
        }
        let next: UInt64? = try [database.expiries, watches.timetable].compactMap { try $0.firstTime() }.min()
        if let next, next < now, try Following.current(in: database) != nil { return .integer(1000) }
        return next.map { .integer($0 < now ? 0 : Int(clamping: $0 - now + 1)) } ?? .null
    }
}
