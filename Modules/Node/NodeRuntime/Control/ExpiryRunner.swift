import Logging
import NIOCore
import NodeControl
import StateMachines
import Synchronization

/// Has the store carry out the tasks of `EarlyExpiry`, and logs each of its two states at most once a minute.
struct ExpiryRunner {
    private static let logInterval: Duration = .seconds(60)

    private var loggedCount: UInt64 = 0
    private var nextLine: Instant = .zero
    private var nextWarning: Instant = .zero

    /// Call it on the event loop of the control plane, after its events.
    mutating func run(_ expiry: HostedExpiry, in control: ControlRunner) {
        guard let task = expiry.takeTask() else { return }
        control.expiredEarly.store(expiry.machine.count, ordering: .relaxed)
        log(expiry.machine, to: control.observers.log?.logger, at: Clock.now())
        control.storage.perform(task) { event in
            control.eventLoop.execute {
                let now: Instant = control.readClock()
                control.machine.receive(expiry: event, at: now, into: &control.effects)
                control.carryOutEffects(at: now)
                control.finishBatch()
            }
        }
    }

    private mutating func log(_ machine: EarlyExpiry, to logger: Logger?, at now: Instant) {
        if machine.count > loggedCount, nextLine <= now {
            logger?.notice(
                "this node is short of disk or memory, and has expired keys early",
                metadata: ["keys": "\(machine.count - loggedCount)"])
            (loggedCount, nextLine) = (machine.count, now.advanced(by: Self.logInterval))
        }
        if machine.isStuck, nextWarning <= now {
            let advice: String = "give values an expiry, delete keys, add room, or start the members that are down"
            logger?.warning("this node is short of disk or memory, and finds nothing to expire early: \(advice)")
            nextWarning = now.advanced(by: Self.logInterval)
        }
    }
}
