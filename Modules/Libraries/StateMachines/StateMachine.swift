/// A protocol of the store as a pure state machine: it receives events and emits effects.
///
/// The contract between a state machine and its driver, the code that does its I/O:
/// - everything that happens is an `Event`, and everything that the state machine wants done is an `Effect`;
/// - `receive` never throws, never suspends, and never reads a clock, a file or a global source of randomness;
/// - the driver carries out the effects in order before it passes on the next event;
/// - the driver keeps one timer for each state machine, set to ``nextDeadline``, and calls ``expire(at:into:)``
///   when it fires;
/// - `now` never decreases from one call to the next.
///
/// The same events at the same instants give the same effects in the same order, in every process. This lets the
/// simulator replay a run from its seed.
public protocol StateMachine: ~Copyable {
    /// A fact that the driver reports.
    associatedtype Event
    /// An action that the driver carries out.
    associatedtype Effect

    /// Handles one event.
    mutating func receive(_ event: consuming Event, at now: Instant, into effects: inout Effects<Effect>)

    /// Handles all deadlines at `now` or before.
    mutating func expire(at now: Instant, into effects: inout Effects<Effect>)

    /// The time at which to call ``expire(at:into:)`` next, or `nil` if the state machine waits for events only.
    var nextDeadline: Instant? { get }
}
