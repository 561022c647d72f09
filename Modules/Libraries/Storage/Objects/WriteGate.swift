import StateMachines

/// The reasons for which an ``ObjectStore`` rejects clients' writes, and what ends each of them. Several can hold at
/// once. None of them stops copies from other replicas.
///
/// | reason | begins with | ends with |
/// |---|---|---|
/// | the data may have been rolled back | the start | ``open()`` |
/// | a new actor is not on disk | ``awaitActor(_:)`` | ``actorStored()`` |
/// | the disk fails | ``failed(_:byteCount:)`` | ``stored(byteCount:)``, if it is as large as what has failed |
/// | the disk has too little space | ``checkedRoom(for:found:)`` | the same, once there is space |
struct WriteGate {
    /// Why the last batch has failed, and the size in the log of the largest one that has. A full disk may still have
    /// space for a smaller one.
    private(set) var failure: (reason: StorageFailure, byteCount: Int)?
    /// Whether the next commit has to check if the disk works again, because a write was rejected for its failure.
    private(set) var isProbeDue = false
    /// The size of the last value that a client wrote, if there was no space for it.
    private(set) var missingRoom: Int?
    /// The actor for further dots, if it is not on disk yet.
    private(set) var awaitedActor: NodeID?
    private var isOpen: Bool

    init(isOpen: Bool) {
        self.isOpen = isOpen
    }

    /// Whether a dot that is issued now is certain to be new.
    var mayIssueDots: Bool { isOpen && awaitedActor == nil }

    mutating func open() {
        isOpen = true
    }

    mutating func awaitActor(_ actor: NodeID) {
        awaitedActor = actor
    }

    mutating func actorStored() {
        awaitedActor = nil
    }

    /// Lets a client's write pass, or throws the failure of the disk and makes a probe due.
    mutating func admit() throws(StorageFailure) {
        guard let reason = failure?.reason else { return }
        isProbeDue = true
        throw reason
    }

    /// Returns whether a probe is due, which it no longer is afterwards.
    mutating func takeProbe() -> Bool {
        defer { isProbeDue = false }
        return isProbeDue
    }

    mutating func failed(_ reason: StorageFailure, byteCount: Int) {
        failure = (reason, max(byteCount, failure?.byteCount ?? 0))
    }

    mutating func stored(byteCount: Int) {
        if let failed = failure?.byteCount, byteCount >= failed { failure = nil }
    }

    mutating func checkedRoom(for byteCount: Int, found: Bool) {
        missingRoom = found ? nil : byteCount
    }
}
