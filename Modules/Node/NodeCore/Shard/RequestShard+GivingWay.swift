import Causality
import Coordinator
import Hashing
import Ring
import StateMachines

/// Atomic operations that give way to plain writes (``AtomicOperation/GivingWay``).
///
/// ```
///   withoutMajority ──► attempt ── no majority, and not applied ──► sloppy read ── no vote ──► fellBack
///   withoutVote ────────────────────────────────────────────────────────┘  └── a vote ──► the operation, insisting
/// ```
extension RequestShard {
    mutating func begin(
        givingWay command: AtomicCommand, from caller: Caller, deadline: Instant, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        let (key, operation): (ByteBuffer, AtomicOperation) = (command.key, command.operation)
        // If the node's writes wait for more than a majority, its readers may count on that.
        let owners = view.ring.replicas(of: view.ring.partition(of: view.ring.tokenSpace.token(of: key))).ownerCount
        let isEnough = configuration.write.resolved(owners: owners) <= QuorumSize.quorum.resolved(owners: owners)
        if operation.givesWay == .withoutMajority, isEnough {
            // The other half is for the read, and for the sender's plain write.
            let half = now.advanced(byNanoseconds: now.nanoseconds(to: deadline) / 2)
            beginPut(.atomic(command), from: caller, began: now, deadline: half, at: now, into: &effects)
        } else {
            // `withoutVote`, as for a Redis `DEL`, or a W above a majority: only a read, unless that finds a vote.
            let recipient = ReadRecipient.callerUnlessVoted(caller, operation, deadline: deadline)
            beginGet(readForVote(key), for: recipient, began: now, deadline: deadline, at: now, into: &effects)
        }
    }

    /// Returns whether an attempt with this response is followed by the read.
    func givesWay(_ operation: AtomicOperation, after response: KeyResponse) -> Bool {
        guard operation.givesWay == .withoutMajority, case .failed(let failure) = response else { return false }
        return switch failure {
        case .unavailable(_, _, _, .notApplied), .timeout(_, _, _, .notApplied), .storage(_, .notApplied): true
        case .unsupported(.atomicOperations, _): true
        default: false
        }
    }

    mutating func giveWay(
        _ put: ReceivedPut, _ operation: AtomicOperation, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        // The read must not need more replicas than the plain write.
        let owners = view.ring.replicas(of: view.ring.partition(of: put.token)).ownerCount
        let (read, write) = (configuration.read, configuration.write)
        let size = write.resolved(owners: owners) < read.resolved(owners: owners) ? write : read
        let deadline = put.deadline.advanced(byNanoseconds: put.began.nanoseconds(to: put.deadline))
        let patience = min(now.nanoseconds(to: deadline) / 2, 2 * configuration.fallbackDelay)
        beginGet(
            readForVote(put.key, of: size), for: .callerUnlessVoted(put.caller, operation, deadline: deadline),
            began: now, deadline: operation.givesWayBlindly ? now.advanced(byNanoseconds: patience) : deadline,
            at: now, into: &effects)
    }

    /// Passes on the response of the read that has looked for a vote, and has not found one.
    mutating func replyWithoutVote(
        of operation: AtomicOperation, _ work: GetWork, with response: KeyResponse, to caller: Caller, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        if case .failed = response, operation.givesWayBlindly, !work.coordination.answered.isEmpty,
            work.coordination.damaged.isEmpty
        {
            return effects.emit(.reply(.fellBack(Object()), to: caller))
        }
        var response: KeyResponse = response
        if case .found(let object) = response { response = .fellBack(object) }
        if case .absent = response { response = .fellBack(Object()) }
        replyToClient(response, caller, at: now, into: &effects)
    }

    /// Returns the read that looks for a vote. It prefers the replicas that cannot have forgotten one.
    private func readForVote(_ key: ByteBuffer, of size: QuorumSize? = nil) -> GetRequest {
        var request = GetRequest(key: key, options: RequestOptions(read: size))
        request.isStrictForRegisters = true
        return request
    }
}

extension AtomicOperation {
    /// Whether the operation gives way even if too few holders answer the read. Its sender does not need the value,
    /// because the coordinator of the plain write checks the condition.
    var givesWayBlindly: Bool { givesWay == .withoutMajority && condition != .always }
}
