import NIOCore
import NodeGate
import RedisCommands
import RowGroups
import StateMachines

/// Turns the commands, scripts and transactions of a client of the atomic port into steps.
struct DatabaseRouter {
    let port: AtomicPort
    let login: RedisLogin
    var database: Int

    func command(_ command: DatabaseCommand, _ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        try login.check(writing: command.isWrite, atomicDatabase: database)
        let operation: DatabaseOperation = operation(.call(.command(arguments)), isWrite: command.isWrite)
        (operation.commands, operation.patience) = ([arguments], command.patience(arguments))
        return .database(operation)
    }

    func command(running script: Program.Script, _ arguments: [ByteBuffer]) -> Command {
        let operation: DatabaseOperation = operation(.call(.script(script)), isWrite: !script.isReadOnly)
        operation.commands = [arguments]
        return .database(operation)
    }

    /// Returns a round of a command that takes several.
    func round(
        _ work: DatabaseStep.Work, in number: Int, timeout: Duration? = nil, then next: @escaping (Reply) -> Command
    ) -> Command {
        let isWrite: Bool =
            switch work {
            case .call, .transaction, .clear, .events(_?): true
            case .watch, .sizes, .waiters, .expire, .events(nil): false
            }
        let operation: DatabaseOperation = DatabaseRouter(port: port, login: login, database: number).operation(
            work, isWrite: isWrite)
        (operation.timeout, operation.next) = (timeout, next)
        return .database(operation)
    }

    /// `WATCH key [key …]`. Until their stamps are known, the keys count as changed.
    func watch(_ names: ArraySlice<ByteBuffer>, for transaction: inout Transaction) throws(CommandError) -> Command {
        let keys: [ByteBuffer] = try transaction.watch(names, inAtomicDatabase: database)
        return round(.watch(keys), in: database) { [database] stamps in
            .query(
                .resume { session in
                    for case (let key, .integer(let stamp)) in zip(keys, stamps.elements) {
                        session.transaction.note(stamp, of: key, inAtomicDatabase: database)
                    }
                    return .reply(stamps.isError ? stamps : .ok)
                })
        }
    }

    /// `EXEC`. `immediate` gives the command for what is not about the database.
    func command(
        executing transaction: Transaction, scripting: Scripting,
        immediate: (CommandName, [ByteBuffer]) throws(CommandError) -> Command
    ) throws(Refusal) -> Command {
        if let refusal = transaction.refusal { throw refusal }
        guard transaction.stamps.allSatisfy({ $0.database == database }) else {
            throw Refusal("a WATCH in another database than its EXEC", because: Omission.acrossDatabases.reason)
        }
        let stamps: [Int] = transaction.stamps.compactMap(\.stamp)
        guard stamps.count == transaction.stamps.count else { return .reply(.nullArray) }
        var (calls, commands, isWrite): ([Program.Step], [[ByteBuffer]], Bool) = ([], [], false)
        var known: [Reply?] = []
        for (command, arguments) in transaction.commands {
            var local: Command?
            do throws(CommandError) {
                if let own = DatabaseCommand.named(command.name) {
                    calls.append(.command(arguments))
                    isWrite = isWrite || own.isWrite
                } else if case .other(let name) = command, name.runsScript {
                    calls.append(.script(try scripting.script(name, arguments)))
                    isWrite = true
                } else if case .other(let name) = command {
                    local = try immediate(name, arguments)
                }
            } catch {
                local = .reply(.error(error.text))
            }
            if local == nil { commands.append(arguments) }
            switch local {
            case nil: known.append(nil)
            case .reply(let reply): known.append(reply)
            default: throw Refusal(insideTransaction: command.name)
            }
        }
        let operation: DatabaseOperation = operation(
            .transaction(calls, watching: transaction.stamps.map(\.key), stamps: stamps), isWrite: isWrite)
        operation.commands = commands
        operation.assemble = { reply in
            guard case .array(let replies) = reply else { return reply }
            var rest: ArraySlice<Reply> = replies[...]
            return .array(known.map { $0 ?? rest.popFirst() ?? .malformedOutput })
        }
        return .database(operation)
    }

    private func operation(_ work: DatabaseStep.Work, isWrite: Bool) -> DatabaseOperation {
        var options: DatabaseStep.Options = port.isMonitored ? .monitored : []
        if login.caller?.may(write: true, atomicDatabase: database) == false { options.insert(.readOnly) }
        var step = DatabaseStep(work, in: database, options: options)
        if isWrite, let caller = login.caller { step.channels = caller.channelPrefixes }
        return DatabaseOperation(step, isWrite: isWrite)
    }
}
