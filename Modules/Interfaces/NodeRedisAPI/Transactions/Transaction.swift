import NIOCore
import RedisCommands

/// What a connection has sent since `WATCH` or `MULTI`, as a state machine. Nothing in it has any effect before `EXEC`.
///
/// ```
///   closed ── MULTI ──► open ── an error, or a refusal ──► open, and bound to fail
///     ▲ └─ WATCH, UNWATCH │                                    │
///     └───────────────────┴────────── EXEC, DISCARD ───────────┘
/// ```
struct Transaction {
    static let queued = Reply.status("QUEUED")
    /// The maximum number of watched keys.
    static let watchLimit = 1024
    /// The same at the atomic port. A database remembers this many watches of missing keys.
    static let atomicWatchLimit: Int = 1 << 16

    private struct AtomicKey: Hashable {
        let database: Int
        let name: ByteBuffer
    }

    private(set) var isOpen = false
    private(set) var commands: [(KnownCommand, [ByteBuffer])] = []
    private(set) var watches: [Watch] = []
    /// The watched keys at the atomic port, and their stamps once these are known.
    private(set) var stamps: [(database: Int, key: ByteBuffer, stamp: Int?)] = []
    private var stampIndices: [AtomicKey: Int] = [:]
    /// The largest argument at the atomic port. It has room besides the limit, because it may be a job that was taken.
    private var largestArgument: Int = 0
    /// The first reason why this node does not run the transaction, although Redis would.
    private(set) var refusal: Refusal?
    /// Whether a command has got an error instead of being queued.
    private var hasError = false
    /// Whether a `WATCH` was invalid, so that its keys are not among the ``watches``.
    private var hasInvalidWatch = false
    /// The memory that the commands and the watched keys take, in bytes.
    private(set) var byteCount = 0

    var isWatching: Bool { !watches.isEmpty }

    /// `MULTI`
    mutating func begin() throws(CommandError) -> Reply {
        guard !isOpen else { throw CommandError("MULTI calls can not be nested") }
        isOpen = true
        return .ok
    }

    /// Adds a command, unless the transaction would then take more than `byteLimit` bytes.
    mutating func queue(_ command: KnownCommand, _ arguments: [ByteBuffer], byteLimit: Int, isAtomic: Bool = false) {
        guard refusal == nil, !hasError else { return }
        if case .other(let name) = command, !name.isImmediate, !name.runsScript, name != .publish,
            !isAtomic || !name.isImmediateAtAtomicPort
        {
            return note(Refusal(insideTransaction: name.rawValue))
        }
        let size = arguments.reduce(128) { $0 + $1.readableBytes + MemoryLayout<ByteBuffer>.stride }
        if isAtomic { largestArgument = arguments.reduce(largestArgument) { max($0, $1.readableBytes) } }
        guard byteCount + size - largestArgument <= byteLimit else {
            let advice = "send smaller transactions" + (isAtomic ? " (\(DatabaseLimits.stepAdvice))" : "")
            return note(Refusal("a MULTI of more than \(byteLimit) bytes", because: advice))
        }
        byteCount += size
        commands.append((command, arguments))
    }

    /// Makes an open transaction fail, because a command has got an error.
    mutating func noteError() {
        if isOpen { hasError = true }
    }

    /// Makes `EXEC` fail with a refusal.
    mutating func note(_ refusal: Refusal) {
        self.refusal = self.refusal ?? refusal
    }

    /// `EXEC`. Returns the transaction as it was, and forgets it.
    mutating func end() throws(CommandError) -> Transaction {
        guard isOpen else { throw CommandError("EXEC without MULTI") }
        defer { self = Transaction() }
        guard !hasError, !hasInvalidWatch else {
            throw CommandError("Transaction discarded because of previous errors.", code: "EXECABORT")
        }
        return self
    }

    /// `DISCARD`
    mutating func discard() throws(CommandError) -> Reply {
        guard isOpen else { throw CommandError("DISCARD without MULTI") }
        return unwatch()
    }

    /// `WATCH`. Returns the keys whose versions have to be found. Until they are, the keys count as changed, so a
    /// client that has not waited for the reply never runs its transaction unguarded.
    mutating func watch(_ names: ArraySlice<ByteBuffer>, in database: Database) throws(CommandError) -> [ByteBuffer] {
        var keys: [ByteBuffer] = []
        do throws(CommandError) {
            guard names.count <= Self.watchLimit else { throw Self.tooManyWatches }
            for name in names {
                let key = try database.key(named: name)
                if !watches.contains(where: { $0.key == key }) {
                    guard watches.count < Self.watchLimit else { throw Self.tooManyWatches }
                    // A slice would keep its whole command in memory.
                    watches.append(Watch(key: ByteBuffer(bytes: key.readableBytesView)))
                    byteCount += 128 + key.readableBytes
                }
                if watches.contains(where: { $0.key == key && $0.version == nil }) { keys.append(key) }
            }
        } catch {
            hasInvalidWatch = true
            throw error
        }
        return keys
    }

    /// Records the version of a watched key, unless it has one.
    mutating func note(_ version: Watch.Version, of key: ByteBuffer) {
        guard let index = watches.firstIndex(where: { $0.key == key && $0.version == nil }) else { return }
        watches[index].version = version
    }

    /// `WATCH` at the atomic port. Returns the keys whose stamps have to be found.
    mutating func watch(_ names: ArraySlice<ByteBuffer>, inAtomicDatabase database: Int) throws(CommandError)
        -> [ByteBuffer]
    {
        var unknown: [ByteBuffer] = []
        for name in names {
            let key = AtomicKey(database: database, name: ByteBuffer(bytes: name.readableBytesView))
            if let index = stampIndices[key] {
                if stamps[index].stamp == nil { unknown.append(stamps[index].key) }
                continue
            }
            guard stamps.count < Self.atomicWatchLimit else {
                hasInvalidWatch = true
                throw CommandError(.refused, "a connection watches at most \(Self.atomicWatchLimit) keys")
            }
            stampIndices[key] = stamps.count
            stamps.append((database, key.name, nil))
            unknown.append(key.name)
            byteCount += 192 + name.readableBytes
        }
        return unknown
    }

    mutating func note(_ stamp: Int, of key: ByteBuffer, inAtomicDatabase database: Int) {
        if let index = stampIndices[AtomicKey(database: database, name: key)] {
            stamps[index].stamp = stamp
        }
    }

    /// `UNWATCH`
    mutating func unwatch() -> Reply {
        self = Transaction()
        return .ok
    }

    /// Returns the error of an `EXEC` that has ended its transaction without any effect.
    static func discarded(because reason: String) -> CommandError {
        CommandError("Transaction discarded because of: \(reason)", code: "EXECABORT")
    }

    private static let tooManyWatches = CommandError(.refused, "a connection watches at most \(watchLimit) keys")
}
