import ClusterClient
import CommandSupport
import Coordinator
import NIOConcurrencyHelpers
import StateMachines

/// One run of `toystore lock`: it takes the lock, renews it while the command runs, and releases it.
struct LockRun: Sendable {
    private typealias Grant = (lease: Lease, fence: Int64, renewed: Duration)

    let name: String
    let schedule: LeaseSchedule
    let bulk: BulkClient
    let console: Console
    /// Whether `--timeout` may have been meant as in flock(1), where it limits the wait.
    let explainsTimeout: Bool

    private var title: String { "the lock \(Key(bytes: ByteBuffer(string: name)).quoted)" }

    /// Returns how the command has ended, or `nil` if others have held the lock for all of `patience`.
    func run(_ command: KeptCommand, patience: Duration?) async throws(CommandFailure) -> KeptCommand.End? {
        guard let grant: Grant = try await take(patience: patience) else { return nil }
        let trouble: NIOLockedValueBox<String?> = NIOLockedValueBox(nil)
        let end: KeptCommand.End = await command.run(
            setting: "TOYSTORE_FENCE", to: String(grant.fence), until: schedule.deadlines(renewedAt: grant.renewed)
        ) {
            await keep(grant, for: command) { reason in trouble.withLockedValue { $0 = reason } }
        } ended: { processes in
            console.remark(
                "toystore: ended what the command had left behind: \(processes.quoted). To let it go on without the "
                    + "lock, add --leave-running.\n")
        }
        guard case .overdue = end else {
            try await release(grant.lease)
            return end
        }
        _ = try? await grant.lease.release()
        let reason: String = trouble.withLockedValue(\.self) ?? "it was not renewed in time"
        throw CommandFailure(.lockLost, "\(title) is lost, so the command was ended: \(reason).")
    }

    /// Returns a further sentence that names the lock's holder; an empty text if that is not known.
    func holder() async -> String {
        let value = await Lease(name: name, timeToLive: schedule.timeToLive, client: bulk.client).presentHolder()
        let shown = value.map { Key(bytes: ByteBuffer(bytes: $0.readableBytesView.prefix(200))) }
        return shown.map { " Its holder is \($0.quoted)." } ?? ""
    }

    private func take(patience: Duration?) async throws(CommandFailure) -> Grant? {
        let start: Duration = KeptCommand.now
        var timeLeft: Duration { patience.map { $0 - (KeptCommand.now - start) } ?? .seconds(1) }
        var hasWaited: Bool = false
        var pause: Duration = .milliseconds(50)
        var doubtful: Lease?
        while true {
            var cause: ClientFailure?
            do throws(CommandFailure) {
                let grant: Grant? = try await bulk.attempt(to: "take \(title)", isBrief: true) {
                    (_) async throws(ClientFailure) in
                    do throws(ClientFailure) {
                        return try await attempt(after: &doubtful)
                    } catch {
                        cause = error
                        throw error
                    }
                }
                guard grant == nil, timeLeft > .zero else { return grant }
                if !hasWaited, console.errorWidth() != nil {
                    console.remark("toystore: waiting for \(title).\(await holder())\n")
                }
            } catch {
                let failure = cause.flatMap(lackOfMajority) ?? error
                // A wait outlasts failures of the cluster, but a wrong address must not look like a lock that is held.
                guard hasWaited || cause?.isTransient == true, error.status == .cannotServe, timeLeft > .zero else {
                    _ = try? await doubtful?.release()
                    throw failure
                }
                if !hasWaited { console.remark(failure.adding("The wait goes on.").line) }
            }
            if !hasWaited, explainsTimeout {
                console.remark("toystore: --timeout does not end the wait for \(title). For that, give --wait.\n")
            }
            hasWaited = true
            // Nothing tells of a lock that expires, so waiters poll, each at its own times.
            guard (try? await Task.sleep(for: min(pause * Double.random(in: 0.5...1), timeLeft))) != nil else {
                return nil
            }
            pause = min(pause * 2, .seconds(1))
        }
    }

    /// Replaces the usual advice to require fewer replicas, which a lock cannot.
    private func lackOfMajority(_ cause: ClientFailure) -> CommandFailure? {
        guard case .failed(.unavailable) = cause else { return nil }
        return CommandFailure(
            cause.status, "cannot take \(title): \(cause). Run toystore status to see which members are missing.")
    }

    /// Tries once. An attempt that has failed may have the lock nevertheless, so the next one releases that first.
    private func attempt(after doubtful: inout Lease?) async throws(ClientFailure) -> Grant? {
        _ = try await doubtful?.release()
        doubtful = nil
        let lease: Lease = Lease(name: name, timeToLive: schedule.timeToLive, client: bulk.client)
        do throws(AtomicFailure) {
            let (fence, renewed): (Int64, Duration) = try await lease.take()
            return (lease, fence, renewed)
        } catch {
            guard error.outcome != .conditionFailed else { return nil }
            doubtful = lease
            throw error.cause
        }
    }

    /// Renews the lock until the task is cancelled or the lock is gone. `report` gets the failure of each renewal.
    private func keep(_ grant: Grant, for command: KeptCommand, report: (String?) -> Void) async {
        // One node that hangs must not use up the lease.
        let timeout: Duration = min(bulk.client.configuration.timeout, schedule.interval)
        var renewed: Duration = grant.renewed
        // The least pause spaces the retries of a renewal that has failed.
        var pause: Duration { max(renewed + schedule.interval - KeptCommand.now, .milliseconds(100)) }
        while (try? await Task.sleep(for: pause)) != nil {
            do throws(AtomicFailure) {
                renewed = try await grant.lease.renew(timeout: timeout)
                command.move(to: schedule.deadlines(renewedAt: renewed))
                report(nil)
            } catch {
                guard error.outcome != .conditionFailed else {
                    report("its key has expired, or was deleted or overwritten")
                    return command.move(to: schedule.deadlines(lostAt: KeptCommand.now, renewedAt: renewed))
                }
                if !Task.isCancelled { report("\(error.cause)") }
            }
        }
    }

    /// The command has done its work, so only a lock that was certainly lost changes the exit status.
    private func release(_ lease: Lease) async throws(CommandFailure) {
        var attempts: Int = 0
        let wasHeld: Bool? = try? await bulk.attempt(to: "release \(title)", isBrief: true) {
            (_) async throws(ClientFailure) in
            attempts += 1
            return try await lease.release()
        }
        if wasHeld == nil {
            console.remark("toystore: \(title) could not be released. It expires by itself.\n")
        } else if wasHeld == false, attempts == 1 {
            throw CommandFailure(.lockLost, "\(title) was lost before the command had ended.")
        }
    }
}
