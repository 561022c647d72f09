/// A rule that must hold in every run.
///
/// The rules below are judged by the ``History`` alone, so they hold for any cluster. A driver that can look into its
/// nodes adds its own rules in an extension.
public struct Invariant: Hashable, Sendable, CustomStringConvertible {
    /// The name in reports.
    public let name: String
    /// The rule as a sentence.
    public let sentence: String

    /// Creates a rule. Names must be unique.
    package init(_ name: String, _ sentence: String) {
        self.name = name
        self.sentence = sentence
    }

    /// The name.
    public var description: String { name }

    /// The rules that are judged by the history.
    package static let ofHistories: [Invariant] = [
        .nothingInvented, .dotsUnique, .refusedIsNotWritten, .siblingsConcurrent, .overwrittenStaysGone,
        .causesAreKnown, .preconditionsHold, .bounded, .valuesEndInTime, .readsRegular, .monotonicReads,
        .readYourWrites, .writesFollowReads, .monotonicWrites, .plainWritesReplace, .linearizable,
        .acknowledgedIsPresent, .survivesLoss, .atomicsAreLinearizable, .orderIsDecided, .atomicDotsUnique,
        .healthyCallsSucceed, .readersWritesLast, .healthyKeysAreRegisters, .replacedStaysGone, .conditionsPassOnce,
        .commandsHaveAnOrder,
    ]
}

extension Invariant {
    package static let nothingInvented = Invariant("nothingInvented", "reads show only values that a client wrote")
    package static let dotsUnique = Invariant(
        "dotsUnique", "no dot is issued twice, and a write has one dot")
    package static let refusedIsNotWritten = Invariant(
        "refusedIsNotWritten", "a write that was reported as not applied is never seen")
    package static let siblingsConcurrent = Invariant("siblingsConcurrent", "no sibling had seen another")
    package static let overwrittenStaysGone = Invariant(
        "overwrittenStaysGone", "nothing that was deleted or overwritten comes back")
    package static let replacedStaysGone: Invariant = Invariant(
        "replacedStaysGone", "once a strict read has seen a value replaced or deleted, no later one shows it")
    package static let conditionsPassOnce: Invariant = Invariant(
        "conditionsPassOnce", "of the writes with one condition and default settings, at most one is acknowledged")
    package static let commandsHaveAnOrder: Invariant = Invariant(
        "commandsHaveAnOrder", "what Redis clients read after a cut is the result of some order of their commands")
    package static let readersWritesLast: Invariant = Invariant(
        "readersWritesLast", "a write never replaces one whose client had read it")
    package static let healthyKeysAreRegisters: Invariant = Invariant(
        "healthyKeysAreRegisters",
        "in a cluster without faults, a key that gets no contexts is one linearizable register at the default quorums, "
            + "and no request for it fails")
    package static let causesAreKnown = Invariant(
        "causesAreKnown", "an object that shows a write knows all that the writer had seen of the key")
    package static let preconditionsHold = Invariant(
        "preconditionsHold", "a write with a precondition is applied only to a copy that meets it")
    package static let bounded = Invariant("bounded", "work, hints and siblings stay within their bounds")
    package static let valuesEndInTime = Invariant(
        "valuesEndInTime",
        "a value is readable until it expires and not long after, and no copy loses its bytes before, even if a clock is "
            + "wrong")
    package static let readsRegular = Invariant(
        "readsRegular",
        "a strict read, and any read that finds no object, knows every strict write that was acknowledged before it began"
    )
    package static let monotonicReads = Invariant(
        "monotonicReads", "a strict read of a majority knows what earlier such reads of its client knew")
    package static let readYourWrites = Invariant(
        "readYourWrites", "a strict read of a majority knows the strict writes of its client")
    package static let writesFollowReads = Invariant(
        "writesFollowReads", "a client that has read a write finds all that the writer had read before it, of any key")
    package static let monotonicWrites = Invariant(
        "monotonicWrites", "a client that has read a write finds all that the writer had written before it, to any key")
    package static let plainWritesReplace = Invariant(
        "plainWritesReplace",
        "a strict write to a majority without a context replaces every such write that was acknowledged before it began"
    )
    package static let linearizable = Invariant(
        "linearizable", "a register with one writer is linearizable if it is read and written with strict majorities")
    package static let acknowledgedIsPresent = Invariant(
        "acknowledgedIsPresent",
        "every acknowledged write is present in the end, or replaced by a write whose client had seen it")
    package static let survivesLoss = Invariant("survivesLoss", "an acknowledged write survives the loss of W−1 disks")
    package static let atomicsAreLinearizable = Invariant(
        "atomicsAreLinearizable", "the atomic operations and strict reads of a key are linearizable")
    package static let orderIsDecided = Invariant(
        "orderIsDecided", "the search for an order of a key's requests ends within its limit")
    package static let atomicDotsUnique = Invariant(
        "atomicDotsUnique", "each write of an atomic operation has a dot of its own")
    package static let healthyCallsSucceed = Invariant(
        "healthyCallsSucceed", "in a cluster without faults, no request for a key with atomic operations fails")
}
