import ClusterClient
import NIOConcurrencyHelpers
import StateMachines

/// One run of `toystore lock`: it takes the lock, renews it while the command runs, and releases it.
struct LockRun: Sendable {
    private typealias Grant = (lease: Lease, fence: Int64, renewed: Duration)

    let name: String
    let schedule: LeaseSchedule
    let bulk: BulkClient
    let console: Console

    private var title: String { "the lock \(Key(bytes: ByteBuffer(string: name)).quoted)" }

    /// Returns how the command has ended, or `nil` if others have held the lock for all of `patience`.
    func run(_ command: KeptCommand, patience: Duration?) async throws(CommandFailure) -> KeptCommand.End? {
        guard let grant: Grant = try await take(patience: patience) else { return nil }
        let trouble: NIOLockedValueBox<String?> = NIOLockedValueBox(nil)
        let end: KeptCommand.End = await command.run(
            fence: grant.fence, until: schedule.deadlines(renewedAt: grant.renewed)
        ) {
            await keep(grant, for: command) { reason in trouble.withLockedValue { $0 = reason } }
        }
        guard case .overdue = end else {
            try await release(grant.lease)
            return end
        }
        _ = try? await grant.lease.release()
        let reason: String = trouble.withLockedValue(\.self) ?? "it was not renewed in time"
        throw CommandFailure(.lockLost, "\(title) is lost, so the command was ended: \(reason).")
    }

    private func take(patience: Duration?) async throws(CommandFailure) -> Grant? {
        let start: Duration = KeptCommand.now
        var timeLeft: Duration { patience.map { $0 - (KeptCommand.now - start) } ?? .seconds(1) }
        var hasWaited: Bool = false
        var pause: Duration = .milliseconds(50)
        var doubtful: Lease?
        while true {
            do throws(CommandFailure) {
                let grant: Grant? = try await bulk.attempt(to: "take \(title)") { (_) async throws(ClientFailure) in
                    try await attempt(after: &doubtful)
                }
                guard grant == nil, timeLeft > .zero else { return grant }
            } catch {
                // A wait outlasts failures of the cluster, but a wrong address must not look like a lock that is held.
                guard hasWaited, error.status == .cannotServe, timeLeft > .zero else {
                    _ = try? await doubtful?.release()
                    throw error
                }
            }
            if !hasWaited, console.errorWidth() != nil { console.remark("toystore: waiting for \(title)\n") }
            hasWaited = true
            // Nothing tells of a lock that expires, so waiters poll, each at its own times.
            guard (try? await Task.sleep(for: min(pause * Double.random(in: 0.5...1), timeLeft))) != nil else {
                return nil
            }
            pause = min(pause * 2, .seconds(1))
        }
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
        let wasHeld: Bool? = try? await bulk.attempt(to: "release \(title)") { (_) async throws(ClientFailure) in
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
