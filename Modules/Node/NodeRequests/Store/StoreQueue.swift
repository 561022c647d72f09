import Causality
import Coordinator
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The work that waits for the store: operations of shards, and tasks of the control plane.
///
/// ``StoreAdmission`` limits the operations. The state machines that request tasks limit these themselves.
///
/// ```
/// submit ──► rejected with `.busy`; if it is a hint, its partition is marked instead
///        └─► waiting ──► StorePass: prepare, report, commit, report ──► release
/// ```
package struct StoreQueue: Sendable {
    /// An operation of a shard, with the ID that the shard gave it.
    package struct Operation: Sendable {
        /// The ID that results are reported with.
        package let call: CallID
        /// The operation.
        package let operation: StoreOperation
        let byteCount: Int
        /// The last instant at which it may be prepared.
        let latest: Instant
        let objectToken: UInt64?
        /// Whether an event loop may prepare it.
        let isQuick: Bool

        /// Creates an operation, and computes its size.
        package init(call: CallID, operation: consuming StoreOperation) {
            self.call = call
            byteCount = operation.byteCount
            latest = if case .write(let write) = operation { write.latest } else { .distantFuture }
            objectToken = operation.objectToken
            isQuick = byteCount <= ObjectSize.small && operation.storesPlainKey
            self.operation = operation
        }
    }

    /// An entry of the queue.
    package enum Work: Sendable {
        /// Operations of one shard.
        case operations([Operation], any StoreClient)
        /// A task of the control plane.
        case task(StorageTask, @Sendable (StorageAnswer) -> Void)
        /// Another change, which is made after everything that was submitted before it.
        case change(@Sendable (ObjectStore, IdentityFile) -> Void)
    }

    /// What waits in the queue.
    enum Entry: Sendable {
        case work(Work)
        case registers([RegisterTask], any RegisterClient)
    }

    /// A recipient that missed a write of a partition, and for which no hint could be stored.
    struct RejectedHint: Hashable, Sendable {
        let recipient: NodeID
        let partition: PartitionID
    }

    private let tokenSpace: TokenSpace
    private(set) var waiting: [Entry] = []
    /// The limits of the waiting operations.
    package var admission = StoreAdmission()
    /// What runs the atomic operations that are programs. Without it, they fail.
    package var interpreter: ProgramInterpreter?
    /// Whether the queue rejects everything, because the store is closed.
    package var isClosed = false
    /// Whether the store is overloaded: an operation was rejected, and the queue has not halved since. Reported when it
    /// begins and ends, rather than for each operation.
    package private(set) var isRefusing = false
    /// The rejected hints, one for each recipient and partition. The next commit marks these partitions instead.
    private(set) var rejectedHints: [RejectedHint: any StoreClient] = [:]

    /// Creates an empty queue for the store of a node in this ring.
    package init(ring: RingConfiguration) {
        tokenSpace = ring.tokenSpace
    }

    /// Whether there is nothing to store.
    package var isEmpty: Bool { waiting.isEmpty && rejectedHints.isEmpty }

    /// Adds operations. Returns those that were rejected because the queue is full or closed. They had no effect, and
    /// `receiver` gets no reports of them.
    package mutating func submit(
        _ operations: [Operation], from receiver: any StoreClient
    ) -> [(CallID, StoreRefusal)] {
        guard !isClosed else { return operations.map { ($0.call, .storage(.closed)) } }
        let firstRejected = operations.firstIndex { !admission.admit($0.operation, byteCount: $0.byteCount) }
        guard let firstRejected else {
            if !operations.isEmpty { waiting.append(.work(.operations(operations, receiver))) }
            return []
        }
        isRefusing = true
        var taken = Array(operations[..<firstRejected])
        var rejected = [operations[firstRejected]]
        for operation in operations[(firstRejected + 1)...] {
            if admission.admit(operation.operation, byteCount: operation.byteCount) {
                taken.append(operation)
            } else {
                rejected.append(operation)
            }
        }
        if !taken.isEmpty { waiting.append(.work(.operations(taken, receiver))) }
        for case .hint(let recipient, let token, _) in rejected.map(\.operation) {
            rejectedHints[RejectedHint(recipient: recipient, partition: tokenSpace.partition(of: token))] = receiver
        }
        return rejected.map { ($0.call, .busy) }
    }

    /// Adds steps of atomic operations. Returns the events for those that were rejected, like operations.
    package mutating func submit(_ tasks: [RegisterTask], from receiver: any RegisterClient) -> [AtomicEvent] {
        var (taken, rejected) = ([RegisterTask](), [AtomicEvent]())
        taken.reserveCapacity(tasks.count)
        for task in tasks {
            if !isClosed, admission.admit(byteCount: task.byteCount) {
                taken.append(task)
            } else {
                rejected.append(.performed(task.call, .failure(isClosed ? .storage(.closed) : .busy)))
            }
        }
        if !taken.isEmpty { waiting.append(.registers(taken, receiver)) }
        return rejected
    }

    /// Adds work without checking the limits. Returns `false` if the queue is closed.
    package mutating func submit(_ work: Work) -> Bool {
        guard !isClosed else { return false }
        waiting.append(.work(work))
        return true
    }

    /// Removes everything that waits, and returns a pass that stores it.
    package mutating func takeAll() -> StorePass {
        defer {
            waiting = []
            rejectedHints = [:]
        }
        return StorePass(waiting, rejectedHints: rejectedHints, interpreter: interpreter)
    }

    /// Removes committed operations from the limits. Returns `true` if this ends an overload.
    package mutating func release(_ admitted: (operations: Int, bytes: Int)) -> Bool {
        admission.release(operations: admitted.operations, bytes: admitted.bytes)
        guard isRefusing, admission.isHalfEmpty else { return false }
        isRefusing = false
        return true
    }
}
