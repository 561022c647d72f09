import ArchivePlaces
import CommandSupport
import FoundationEssentials
import Glibc
import TableTriggers

/// Drives one copy of a trigger, until a signal or a failure ends it.
struct TriggerRun: Sendable {
    enum Target: Sendable {
        case command(KeptCommand)
        case url(FunctionURL)
    }

    /// The seconds after which a signal ends the process, even if the checkpoint could not be freed.
    private static let patience: UInt32 = 9

    let name: String
    let takesOver: Bool
    let settings: TriggerSettings
    let target: Target
    let streams: RemoteStreams
    let log: TriggerLog

    func run() async throws {
        let loop: JobLoop = JobLoop()
        let end: TriggerEnd? = try? await loop.run { (finish: @escaping (Result<TriggerEnd, Never>) -> Void) in
            let job: TriggerJob = job(on: loop)
            let stop: @Sendable (()) -> Void = loop.callback { (_: ()) in job.stop() }
            log.console.ifInterrupted(say: "Another copy can take over when the lease has ended.")
            log.console.interruption.askToStop(within: Self.patience) { stop(()) }
            job.run { finish(.success($0)) }
        }
        await loop.shutDown()
        switch end {
        case .stopped, nil: return
        case .lacksStream:
            throw CommandFailure(
                .no,
                "the table \(streams.table) does not exist, or does not have a stream. aws dynamodb update-table enables "
                    + "one, with --stream-specification StreamEnabled=true,StreamViewType=NEW_AND_OLD_IMAGES.")
        case .removed:
            throw CommandFailure(
                .no, "the trigger \(name) was removed. Started again, it begins with the oldest record.")
        case .unreadableCheckpoint:
            throw CommandFailure(
                .no, "this release cannot read the position of \(name). Upgrade toystore, or --remove it.")
        case .failed(let failure): throw CommandFailure(failure, to: "run the trigger \(name)")
        }
    }

    private func job(on loop: JobLoop) -> TriggerJob {
        let function: any FunctionPort =
            switch target {
            case .command(let command): CommandFunction(command, grace: settings.grace, log: log, on: loop)
            case .url(let url): URLFunction(url, on: loop)
            }
        // One node that hangs must not use up the lease.
        let port = RemoteStreamPort(
            streams, name: name, takesOver: takesOver, swapTime: max(settings.renewalPeriod, .seconds(1)), on: loop)
        return TriggerJob(
            settings, process: "\(ProcessInfo.processInfo.hostName) pid \(getpid())", streams: port, function: function,
            scheduler: loop, report: log.report)
    }
}
