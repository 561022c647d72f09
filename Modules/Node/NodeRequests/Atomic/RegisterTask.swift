import Causality
import Consensus
import Coordinator
import StateMachines
import Storage

/// A step of an atomic operation for the store.
package struct RegisterTask: Sendable {
    package typealias Result = Swift.Result<(outcome: RegisterStep.Outcome, change: RegisterChange), StoreRefusal>

    package let call: CallID
    let token: UInt64
    let key: ByteBuffer
    let step: RegisterStep
    /// The generation under which the copies in the step were read.
    let generation: ReapGeneration
    /// The part of a full disk that the step may use if it writes no value; `nil` if its proposer has not said so.
    var intent: Growth? = .stays

    /// The approximate size of the task in memory, in bytes.
    var byteCount: Int { 128 + key.readableBytes + step.incoming.encodedByteLimit }

    /// Whether an event loop may perform it.
    var isQuick: Bool { !ClosedKeys.contains(key) && step.isSmall }

    /// Adds the step to the store's batch.
    func perform(on store: ObjectStore, time: CommonTime, now: Instant, interpreter: ProgramInterpreter?) -> Result {
        let (current, limits) = (store.reader.generation, store.limits(of: key))
        let isRead: Bool = if case .read = step { true } else { false }
        var outcome: RegisterStep.Outcome = .done
        return store.changeRegister(
            token: token, key: key, merging: step.incoming, generation: generation, isOfClient: step.isOfClient,
            intent: intent, isRead: isRead, wall: time.wall
        ) { copy, actor in
            outcome = step.perform(
                on: &copy,
                StoreContext(
                    actor: actor, generation: current, limits: limits, wall: time.wall, agreement: time.agreement,
                    now: now, interpreter: interpreter))
        }.map { (outcome, $0) }
    }
}

/// A recipient of the results of ``RegisterTask``s. Called by the thread that has the store.
package protocol RegisterClient: AnyObject, Sendable {
    /// Handles ``AtomicEvent/performed(_:_:)`` or ``AtomicEvent/committed(_:_:)`` of some tasks.
    func handle(_ events: [AtomicEvent])
}
