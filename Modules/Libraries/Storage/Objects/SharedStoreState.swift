import Synchronization

/// What an ``ObjectStore`` tells its readers, apart from its records. Only the thread that has it changes this,
/// except in ``ObjectReader/voidsFirstVote()``.
final class SharedStoreState: Sendable {
    /// The number of the generation on disk. It changes after the batch with it has become visible.
    let generation = Atomic<UInt64>(0)
    /// The sequence number of the record with the generation.
    let generationSequence = Atomic<UInt64>(0)
    /// Where that generation and the one before it have begun.
    let starts = Mutex(GenerationStarts(previous: 0, current: 0))
    /// See ``ObjectReader/isSuspended``.
    let isSuspended = Atomic(false)
    /// See ``ObjectReader/incidents``.
    let incidents = Atomic<UInt64>(0)
    /// See ``ObjectReader/hasRegisters``.
    let hasRegisters = Atomic(false)
    /// See ``ObjectReader/hasGroups``.
    let hasGroups: Atomic<Bool> = Atomic(false)
    /// Whether a step of an atomic operation has begun since the store was opened. It may not be committed yet.
    let hasBegunVote = Atomic(false)
    /// See ``ObjectReader/forgettings``.
    let forgettings = Atomic<UInt64>(0)
    /// See ``ObjectReader/unprovenReaps``.
    let unprovenReaps = Atomic<UInt64>(0)
    /// The tokens by which a head is known if its key cannot be read. Never iterated.
    let headTokens: Mutex<Set<UInt64>> = Mutex([])
    /// The time up to which values have certainly expired, in seconds since 1970, or 0 if it is not known.
    let endedBy = Atomic<UInt32>(0)
}
