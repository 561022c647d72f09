import Coordinator
import KeyQueries
import NIOCore
import NodeGate
import RedisCommands

/// Turns the commands of a transaction into one program for each key, and their results into the reply to `EXEC`.
///
/// With one key, that is atomic. With several it is not, so the node has to allow them.
struct TransactionPlan {
    /// The steps for one key.
    private struct Group {
        /// The key, or `nil` as long as there are only scripts without one.
        var key: ByteBuffer?
        var steps: [Program.Step] = []
        /// For each step, the index of its command.
        var commands: [Int] = []
        var channels: [ByteBuffer]?
        var program: Program { Program(steps, publishingTo: channels) }
        var isReadOnly = true
        /// The kind and the command of the step that gives the group its place among the others. It is the last one
        /// that may announce earlier writes, and otherwise the first write, or the first read.
        var leader: (kind: OperationOrder.Kind, command: Int)?
    }

    /// The origin of the reply to a command.
    private enum Source {
        case known(Reply)
        /// A step for each key of the command.
        case steps([(group: Int, step: Int)])
    }

    /// About the memory that the plan and its operations take for each key of each command, in bytes.
    private static let stepBytes = 768

    private let router: KeyRouter
    private let watches: [Watch]
    /// The watched keys first, and then the others in the order of their commands.
    private var groups: [Group] = []
    /// The index of each key's group. Never iterated.
    private var indices: [ByteBuffer: Int] = [:]
    private var sources: [Source] = []
    private var messages: [Publications.Entry] = []
    private var hasScriptWithSeveralKeys = false
    /// The size of the scripts and of the known replies, which the size of the queued commands does not bound.
    private var addedBytes = 0
    private var stepCount = 0

    init(watching watches: [Watch], router: KeyRouter) {
        self.router = router
        self.watches = watches
        for watch in watches { _ = group(of: watch.key) }
    }

    /// Adds a command whose reply is known.
    mutating func add(_ reply: Reply) {
        sources.append(.known(reply))
        addedBytes += reply.packedByteLimit
    }

    /// Adds a message, which is published after all other commands have run.
    mutating func add(_ message: ChannelMessage) {
        messages.append((message, sources.count, isOfScript: false))
        sources.append(.known(.null))
    }

    /// Adds a command. If it has several keys, each gets its part.
    mutating func add(_ command: ValueCommand, _ arguments: [ByteBuffer]) throws(CommandError) {
        let width = command.keyStep > 0 ? command.keyStep : arguments.count - 1
        guard (arguments.count - 1).isMultiple(of: width) else { throw .argumentCount(of: command.name) }
        var parts: [(key: ByteBuffer, step: Program.Step)] = []
        for start in stride(from: 1, to: arguments.count, by: width) {
            let key = try router.database.key(named: arguments[start])
            // As outside of a transaction, an MSET with a value that is too large writes no key.
            if command.keyStep == 2 { _ = try router.value(arguments[start + 1]) }
            parts.append((key, .command([arguments[0]] + arguments[start..<start + width])))
        }
        let kind = kind(of: command, arguments)
        sources.append(.steps(parts.map { append($0.step, to: $0.key, as: kind, isRead: !command.isWrite) }))
    }

    mutating func add(_ script: Program.Script, of caller: Requester?) throws(CommandError) {
        let key = try script.keys.first.map { (name) throws(CommandError) in try router.database.key(named: name) }
        sources.append(.steps([append(.script(script), to: key, as: OperationOrder.Kind(script), isRead: false)]))
        addedBytes += script.source.readableBytes + 256
        if let channels = script.channels(for: caller) {
            let index = group(of: key)
            groups[index].channels = channels
        }
        if script.hasSeveralKeys { hasScriptWithSeveralKeys = true }
    }

    /// Throws if the transaction has grown too large.
    func checkSize(memoryLimit: Int) throws(Refusal) {
        guard stepCount * Self.stepBytes <= memoryLimit else {
            throw Refusal(
                "a MULTI of more than \(memoryLimit / Self.stepBytes) commands or keys",
                because: "send smaller transactions")
        }
        guard addedBytes > router.programByteLimit else { return }
        throw Refusal(
            "a MULTI with more than \(router.programByteLimit) bytes of scripts and of replies without a key",
            because: "send smaller transactions")
    }

    /// Returns what has to be done for `EXEC`.
    ///
    /// - Parameter allowsAnyKeys: Whether any transaction may have several keys, and is then atomic for each.
    func command(allowsAnyKeys: Bool) throws(Refusal) -> Command {
        if hasScriptWithSeveralKeys { throw .scriptWithSeveralKeys }
        if groups.count > 1, !allowsAnyKeys { throw .transactionWithSeveralKeys }
        let conditions = watches.compactMap { $0.condition(at: router.wallClock()) }
        guard conditions.count == watches.count else { return .reply(.nullArray) }
        var operations: [KeyOperation] = []
        for (index, group) in groups.enumerated() {
            guard let key = group.key else {
                return .query(.evaluate(group.program) { $0.isError ? .reply($0) : publish(after: [$0]) })
            }
            operations.append(try operation(for: group, on: key, if: index < watches.count ? conditions[index] : nil))
        }
        guard watches.count > 1 else { return run(operations) }
        // Most conflicts are found before any key is written.
        let checks = zip(watches, conditions).map {
            KeyOperation(running: Program([]).encoded(), on: $0.key, if: $1, as: .transaction, kind: .read)
        }
        return .keys(checks, .followed { $0.contains(.nullArray) ? .reply(.nullArray) : run(operations) })
    }

    /// Returns the rounds of the operations: those of the watched keys, and if these are unchanged, the others.
    private func run(_ operations: [KeyOperation]) -> Command {
        let order = [0..<watches.count, watches.count..<groups.count].flatMap { part in
            part.sorted { groups[$0].leader?.command ?? 0 < groups[$1].leader?.command ?? 0 }
        }
        let guarded = order[..<watches.count].map { operations[$0] }
        let others = order[watches.count...].map { operations[$0] }
        func byGroup(_ results: [Reply]) -> [Reply] { zip(order, results).sorted { $0.0 < $1.0 }.map(\.1) }
        func finish(after first: [Reply]) -> Command {
            if others.isEmpty { return publish(after: byGroup(first)) }
            if !mayPublish { return .keys(others, .assembled { reply(from: byGroup(first + $0)) }) }
            return .keys(others, .followed { publish(after: byGroup(first + $0)) })
        }
        guard !guarded.isEmpty else { return finish(after: []) }
        let combination = Command.Combination.followed { results in
            guard results.contains(.nullArray) else { return finish(after: results) }
            guard results.contains(where: { !$0.elements.isEmpty }) else { return .reply(.nullArray) }
            return .reply(
                Reply(.uncertain, "a watched key has changed, and the commands for another one have already run"))
        }
        return .keys(guarded, combination)
    }

    private func operation(
        for group: Group, on key: ByteBuffer, if condition: AtomicOperation.Condition?
    ) throws(Refusal) -> KeyOperation {
        let program = group.program
        if group.isReadOnly, condition == nil {
            let reading = Reading.commands(ReadOnlyTransaction(program: program, timeLimit: router.scriptTimeLimit))
            return KeyOperation(reading: reading, of: key, options: router.readOptions)
        }
        guard let bytes = try? router.encoded(program) else {
            throw Refusal(
                "a MULTI with more than \(router.programByteLimit) bytes for one key",
                because: "send smaller transactions, or raise --max-value-size")
        }
        return KeyOperation(
            running: bytes, on: key, if: condition ?? .always, as: .transaction, kind: group.leader?.kind ?? .read)
    }

    /// Returns the rounds of the messages, which end with the reply to `EXEC`.
    private func publish(after results: [Reply]) -> Command {
        let reply: Reply = reply(from: results)
        guard mayPublish, !reply.isError else { return .reply(reply) }
        let ofScripts = zip(groups, results).flatMap { group, output in
            group.channels == nil ? [] : Publications.entries(in: output, indices: group.commands)
        }
        return Publications(messages + ofScripts, completing: reply.elements).next()
    }

    private var mayPublish: Bool { !messages.isEmpty || groups.contains { $0.channels != nil } }

    /// Returns the reply to `EXEC`, given an array of replies for each group.
    private func reply(from results: [Reply]) -> Reply {
        let replies = results.map(\.elements)
        guard replies.map(\.count) == groups.map(\.program.replyCount) else { return .malformedOutput }
        return .array(
            sources.map { source in
                switch source {
                case .known(let reply): reply
                case .steps(let places): Self.merge(places.map { replies[$0.group][$0.step] })
                }
            })
    }

    /// Returns the reply to a command, given one for each of its keys.
    private static func merge(_ parts: [Reply]) -> Reply {
        guard parts.count > 1 else { return parts[0] }
        return switch parts.first(where: \.isError) ?? parts[0] {
        case .array: .array(parts.flatMap(\.elements))
        case .integer: .integer(parts.count { $0 == .integer(1) })
        case let other: other
        }
    }

    /// Returns whether a command sets a string without a condition.
    private static func overwrites(_ command: ValueCommand, _ arguments: [ByteBuffer]) -> Bool {
        switch KeyRouter.Shortcut(rawValue: command.name) {
        case .set: ((try? SetOptions(arguments.dropFirst(3)))?.condition ?? .always) == .always
        case .setex, .psetex, .mset: true
        default: false
        }
    }

    private func kind(of command: ValueCommand, _ arguments: [ByteBuffer]) -> OperationOrder.Kind {
        guard command.isWrite else { return .read }
        return !router.isStrict && Self.overwrites(command, arguments)
            ? .plainWrite : OperationOrder.Kind(ofWrite: arguments)
    }

    private mutating func append(
        _ step: Program.Step, to key: ByteBuffer?, as kind: OperationOrder.Kind, isRead: Bool
    ) -> (group: Int, step: Int) {
        let index = group(of: key)
        let isFirstWrite = kind != .read && groups[index].leader?.kind == .read
        if groups[index].leader == nil || isFirstWrite || !kind.isPlain && kind != .expiry {
            groups[index].leader = (kind, sources.count)
        }
        stepCount += 1
        groups[index].steps.append(step)
        if !isRead { groups[index].isReadOnly = false }
        groups[index].commands.append(sources.count)
        return (index, groups[index].steps.count - 1)
    }

    /// Returns the index of a key's group. Scripts without a key share the first one.
    private mutating func group(of key: ByteBuffer?) -> Int {
        if groups.isEmpty { groups.append(Group()) }
        guard let key else { return 0 }
        if let index = indices[key] { return index }
        if groups[0].key != nil { groups.append(Group()) }
        groups[groups.count - 1].key = key
        indices[key] = groups.count - 1
        return groups.count - 1
    }
}
