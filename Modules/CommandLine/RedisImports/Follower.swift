import CommandSupport
import NIOConcurrencyHelpers
import NIOCore
import RedisCommands

/// Passes the commands that follow a snapshot to a port, in batches that have whole transactions, until a signal.
final class Follower {
    /// How long it may catch up after the signal, in seconds.
    private static let patience: UInt32 = 20

    private let replica: Replica
    private let target: any RedisTarget
    private let choice: DatabaseChoice
    private let report: RedisImportReport
    private var database: Int
    private var batch: [[ByteBuffer]] = []
    private var byteCount: Int = 0
    private var isInTransaction: Bool = false

    init(
        of replica: Replica, in database: Int, choice: DatabaseChoice, into target: any RedisTarget,
        report: RedisImportReport
    ) {
        (self.replica, self.database, self.target, self.report) = (replica, database, target, report)
        self.choice = choice
    }

    /// Returns after a signal, once it has applied all that the server had done by then.
    func run(on console: Console) async throws {
        let signalled: NIOLockedValueBox<ContinuousClock.Instant?> = NIOLockedValueBox(nil)
        console.interruption.askToStop(within: Self.patience + 10) { signalled.withLockedValue { $0 = .now } }
        report.summary.followed = 0
        var goal: Int?
        while isInTransaction || replica.offset < goal ?? .max {
            try await applyBatch()
            try await target.keepAlive()
            let lag: String = Quantity.bytes(UInt64(max(replica.receivedOffset, goal ?? 0) - replica.offset))
            report.show("following with a lag of \(lag); commands so far: \(report.summary.followed ?? 0)")
            guard let time = signalled.withLockedValue({ $0 }) else { continue }
            goal = try goal ?? replica.latestOffset()
            guard .now < time + .seconds(Self.patience) || replica.offset >= goal ?? 0 else {
                throw CommandFailure(.no, "stopped with a lag of \(lag), so the cluster lacks the last changes.")
            }
        }
    }

    private func applyBatch() async throws {
        var count: Int = 0
        while isInTransaction || count < CopyRequest.itemTarget && byteCount < CopyRequest.byteTarget,
            let (command, isWhole) = try replica.next(milliseconds: count == 0 ? 200 : 0)
        {
            try await handle(command, isWhole: isWhole)
            count += 1
        }
        guard !isInTransaction else { return }
        try await send()
        replica.acknowledge()
    }

    private func handle(_ command: [ByteBuffer], isWhole: Bool) async throws {
        let wantsDestination: Bool? = ReplicatedCommand.destination(of: command).map(choice.wants)
        switch command[0].keyword {
        // These change no key.
        case "ping", "replconf", "publish", "spublish", "script":
            break
        case "multi", "exec":
            isInTransaction = command[0].keyword == "multi"
        case "select":
            try await send()
            database = command.last?.decimal ?? -1
        case "flushall":
            try await send()
            try await target.flushAll()
            report.summary.followed? += 1
        case "swapdb":
            guard command.compactMap(\.decimal).contains(where: choice.wants) else { break }
            throw CommandFailure(.no, "the server has run SWAPDB, which an import cannot follow.")
        case _ where !choice.wants(database):
            guard wantsDestination == true else { break }
            report.omit(command: command, in: database, because: "it takes keys from a database that is not imported")
        case "copy" where wantsDestination == false:
            break
        case "move" where wantsDestination == false:
            try await handle([ByteBuffer(string: "DEL"), command[1]], isWhole: true)
        case _ where !isWhole:
            report.omit(command: command, in: database, because: "it has more than \(CopyRequest.itemByteLimit) bytes")
        default:
            if let obstacle = choice.obstacle(to: database) {
                return report.omit(command: command, in: database, because: obstacle)
            }
            batch.append(command)
            byteCount += command.encodedByteLimit
            if byteCount > CopyRequest.itemByteLimit { try await send() }
        }
    }

    private func send() async throws {
        guard !batch.isEmpty else { return }
        try await target.apply(batch, in: database)
        report.summary.followed? += batch.count
        (batch, byteCount) = ([], 0)
    }
}
