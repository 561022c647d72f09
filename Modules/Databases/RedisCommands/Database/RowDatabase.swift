import Causality
import Coordinator
import PlantedBugs
import RowGroups
import StateMachines

/// A database of the atomic port, while one step runs on its rows.
package final class RowDatabase {
    /// What a blocking command waits for.
    struct Wait {
        let values: [StoredValue]
        /// Whether the deletion of a key ends it too.
        var endsAtRemoval: Bool = false
        /// The command that has to wait in its place, if its arguments refer to the present.
        var replacement: [ByteBuffer]?
    }

    private enum Setting: UInt8 {
        case lastNumber, events
    }

    /// What monitors see of the scripts of a step. They must not make it fail.
    private static let traceByteLimit: Int = 256 << 10
    /// The most watches of missing keys that outlast a flush. If there are more, their keys count as changed.
    private static let flushedWatchLimit: Int = 256
    /// The number of values among which a search is cheaper than a dictionary.
    private static let fewValues: Int = 8

    let access: RowAccess
    let step: DatabaseStep
    var clock: StepClock
    var output: StepOutput = StepOutput()
    var wait: Wait?
    /// Whether the commands are those of a Redis that the database is ``Following``.
    var isReplaying: Bool = false
    /// Why the step can have no effect.
    private(set) var failure: GroupFailure?
    /// Whether the current command is that of a script.
    private(set) var isInScript: Bool = false
    /// The values that the current command has opened, in that order, and all but the first few by name.
    private var values: [StoredValue] = []
    private var valuesByName: [ByteBuffer: StoredValue] = [:]
    private var isReading: Bool = false
    /// Whether the database is known not to follow a Redis.
    private var takesWrites: Bool = false
    private var knownEvents: KeyEvents?
    /// The last number that was handed out, and the last one that the rows know of.
    private var numbers: (last: UInt64, kept: UInt64)?
    private var stamps: SeededGenerator
    private var messageBytes: Int = 0
    private var tracedBytes: Int = 0
    private lazy var cleaningDeadline: ProcessorDeadline = ProcessorDeadline(
        after: min(access.limits.time, Program.standardTimeLimit) / 8, on: access.limits.clocks.processor)

    init(_ rows: GroupRows, for step: DatabaseStep, at time: CommonTime, within limits: DatabaseLimits) {
        (access, self.step, clock, stamps) = (
            RowAccess(rows, within: limits), step, StepClock(time), SeededGenerator(seed: rows.seed)
        )
        if case .transaction = step.work { access.isInTransaction = true }
    }

    /// The size of what a script may pass at once. It grows if the step reads a large value.
    package var stepBytes: Int { access.stepBytes }

    /// Runs a command, whose number of arguments has been checked. Throws if the whole step must have no effect.
    package func run(_ command: DatabaseCommand, _ arguments: [ByteBuffer], isOfScript: Bool) throws(GroupFailure)
        -> Reply
    {
        guard !command.isWrite || !step.options.contains(.readOnly) else {
            return .error("NOPERM the token may not write this database")
        }
        (isInScript, isReading) = (isOfScript, !command.isWrite)
        if access.rows.isStoreFull { access.conduct.note(command: command.name, arguments: arguments) }
        return try attempt {
            if command.isWrite, !isReplaying, !takesWrites { takesWrites = try Following.admit(command, to: self) }
            if isOfScript, step.options.contains(.monitored), tracedBytes < Self.traceByteLimit {
                let shown: [ByteBuffer] = arguments.prefix(256).map { $0.first(4 << 10).detached }
                tracedBytes += shown.reduce(0) { $0 + $1.readableBytes + 32 }
                output.scriptCommands.append(shown)
            }
            let reply: Reply = try command.function(
                DatabaseCall(name: command.name, arguments: arguments, database: self))
            for value in values { try value.announce(command.event) }
            return reply
        }
    }

    /// Does the work of one command. Its errors are replies if Redis has them too, and otherwise end the step.
    func attempt(_ work: () throws -> Reply) throws(GroupFailure) -> Reply {
        defer {
            values.removeAll(keepingCapacity: true)
            (valuesByName, access.heldBytes) = ([:], 0)
        }
        do {
            try access.spend(8)
            return try work()
        } catch let error as GroupFailure {
            throw fail(error)
        } catch let error as DecodingFailure {
            throw fail(GroupFailure(.damaged, "the database cannot be read (\(error)): restore it, or use FLUSHDB"))
        } catch {
            let reply: Reply = Reply(failure: error)
            guard let reason = CommandError.refusal(in: reply) else { return reply }
            throw fail(GroupFailure(.invalid, String(reason)))
        }
    }

    private func fail(_ error: GroupFailure) -> GroupFailure {
        failure = error
        return error
    }

    // MARK: Keys

    func value(named name: ByteBuffer) throws -> StoredValue {
        if let known = valuesByName[name] ?? values.prefix(Self.fewValues).first(where: { $0.name == name }) {
            return known
        }
        guard name.readableBytes <= RequestLimits.keyBytes else {
            throw CommandError.refused("a key has at most \(RequestLimits.keyBytes) bytes")
        }
        let value: StoredValue = try StoredValue(named: name, in: self)
        try access.hold(name.readableBytes)
        if values.count >= Self.fewValues { valuesByName[name] = value }
        values.append(value)
        if isReading, !value.exists { try notify(.miss, "keymiss", name) }
        return value
    }

    var expiries: Timetable { Timetable(section: access[.expiries]) }

    /// Returns whether a key with this expiry has ended.
    func hasExpired(_ expiry: UInt64) throws -> Bool {
        try clock.hasPassed(expiry) && Following.current(in: self) == nil
    }

    /// Whether the step can remove another key that has expired, and stay far from all of its limits.
    var hasRoomForCleaning: Bool {
        (access.rows.hasRoom || PlantedBug.expiryIgnoresItsRoom.isPlanted) && messageBytes <= Outbox.byteLimit / 8
            && !cleaningDeadline.hasPassed
    }

    /// Removes some of the keys that have expired, and returns how many of them are left.
    @discardableResult
    func removeExpiredKeys() throws -> Int {
        guard let first = try expiries.firstTime(), try hasExpired(first) else { return 0 }
        for key in try expiries.keys(before: clock.estimate, limit: 256) where hasRoomForCleaning {
            _ = try StoredValue(named: key.dropping(ByteBuffer.hashBytes), in: self)
        }
        return try expiries.count(before: clock.estimate)
    }

    func nextStamp() -> UInt64 { stamps.next() }

    /// Returns a number for new rows. That writes nothing, because most empty collections are only read.
    func unusedNumber() throws -> UInt64 {
        let kept: UInt64 = try numbers?.kept ?? setting(.lastNumber)
        let next: UInt64 = (numbers?.last ?? kept) + 1
        numbers = (next, kept)
        return next
    }

    /// Makes sure that no later step gets the numbers so far.
    func keepNumbers() throws {
        guard let (last, kept) = numbers, last != kept else { return }
        try change(.lastNumber, to: last)
        numbers = (last, last)
    }

    // MARK: Messages

    func events() throws -> KeyEvents {
        let events: KeyEvents = try knownEvents ?? KeyEvents(rawValue: setting(.events))
        knownEvents = events
        return events
    }

    func change(events: KeyEvents) throws {
        if try events != self.events() { try change(.events, to: events.rawValue) }
        knownEvents = events
    }

    func notify(_ kind: KeyEvents, _ event: String, _ name: ByteBuffer) throws {
        let wanted: KeyEvents = try events()
        guard wanted.contains(kind) else { return }
        if wanted.contains(.byKey) {
            let channel: ByteBuffer = ByteBuffer(string: "__keyspace@\(step.database)__:").followed(by: name)
            if channel.readableBytes <= RequestLimits.keyBytes { try publish(ByteBuffer(string: event), on: channel) }
        }
        if wanted.contains(.byEvent) {
            try publish(name, on: ByteBuffer(string: "__keyevent@\(step.database)__:\(event)"))
        }
    }

    /// Adds a message to the output. A step may run several times, so only its sender publishes.
    func publish(_ payload: ByteBuffer, on channel: ByteBuffer, isCounted: Bool = false) throws {
        try count(messageOf: channel.readableBytes + payload.readableBytes)
        output.messages.append(
            StepOutput.Message(call: isCounted ? output.microseconds.count : nil, channel: channel, payload: payload))
    }

    private func count(messageOf byteCount: Int) throws {
        messageBytes += byteCount + 16
        let limit = Outbox.byteLimit + access.limits.valueBytes
        guard messageBytes <= limit else {
            throw CommandError.refused(
                "its messages and notifications have more than \(limit) bytes (\(access.limits.valueSetting))")
        }
    }

    // MARK: Settings

    private func setting(_ setting: Setting) throws -> UInt64 {
        var bytes: ByteBuffer? = try access[.settings].value(for: ByteBuffer(integer: setting.rawValue))
        return try bytes?.decodeInteger("setting") ?? 0
    }

    private func change(_ setting: Setting, to number: UInt64) throws {
        let key: ByteBuffer = ByteBuffer(integer: setting.rawValue)
        if number == 0 {
            try access[.settings].remove(key)
        } else {
            try access[.settings].set(key, to: ByteBuffer(integer: number))
        }
    }

    /// Removes all keys, in constant time. It keeps none of the pages, so that it ends any damage, and usually needs no
    /// new one.
    func flush() throws {
        let keepsWatches: Bool = try access[.watches].count() <= Self.flushedWatchLimit
        let areas: [RowAccess.Area] = keepsWatches ? [.settings, .watches, .watchExpiries] : [.settings]
        let kept: [Section.Row] = try areas.flatMap {
            try access.rows.rows(in: KeyRange(prefix: access[$0].prefix), limit: Self.flushedWatchLimit)
        }
        try access.spend(kept.count)
        if try access.rows.count(in: StandbyMark.laterRows) > kept.count {
            try StandbyMark.keep(in: access.rows) { () throws(GroupFailure) in try access.rows.clear() }
            for row in kept { try access.rows.set(row.key, to: row.value) }
        }
        try change(.lastNumber, to: 0)
        numbers = nil
    }
}
