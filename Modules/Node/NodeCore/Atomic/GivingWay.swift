import Causality
import Coordinator
import Hashing
import Ring
import StateMachines

/// The steps of an atomic operation that gives way to a plain write (``AtomicOperation/GivingWay``).
///
/// ```
///   withoutMajority ──► attempt ── no majority, and not applied ──► sloppy read ── no vote ──► fellBack
///   withoutVote ────────────────────────────────────────────────────────┘  └── a vote ──► the operation, insisting
/// ```
enum GivingWay {
    /// Returns the first step: the attempt, or the read.
    static func begin(
        _ command: AtomicCommand, of caller: Caller, deadline: Instant, _ context: borrowing ShardContext
    ) -> Referral {
        let (view, now): (ClusterView, Instant) = (context.view, context.now)
        // If the node's writes wait for more than a majority, its readers may count on that.
        let owners: Int = ownerCount(at: view.ring.tokenSpace.token(of: command.key), in: view)
        let majority: Int = QuorumSize.quorum.resolved(owners: owners)
        let isEnough: Bool = context.configuration.write.resolved(owners: owners) <= majority
        guard command.operation.givesWay == .withoutMajority, isEnough else {
            // `withoutVote`, as for a Redis `DEL`, or a W above a majority: only a read, unless that finds a vote.
            let recipient: ReadRecipient = .callerUnlessVoted(caller, command.operation, deadline: deadline)
            let get: GetRequest = request(forVoteOn: command.key, of: context.configuration.readsLocally ? .local : nil)
            return .read(Read(get, for: recipient, began: now, deadline: deadline))
        }
        // The other half is for the read, and for the sender's plain write.
        let half: Instant = now.advanced(byNanoseconds: now.nanoseconds(to: deadline) / 2)
        return .route(ReceivedPut(.atomic(command), of: caller, under: view, began: now, deadline: half))
    }

    /// Returns whether an attempt with this response is followed by the read.
    static func follows(_ response: KeyResponse, to operation: AtomicOperation) -> Bool {
        guard operation.givesWay == .withoutMajority, case .failed(let failure) = response else { return false }
        return switch failure {
        case .unavailable(_, _, _, .notApplied), .timeout(_, _, _, .notApplied), .storage(_, .notApplied): true
        case .unsupported(.atomicOperations, _): true
        default: false
        }
    }

    /// Returns the read that follows an attempt.
    static func read(after put: ReceivedPut, _ operation: AtomicOperation, _ context: borrowing ShardContext) -> Read {
        // The read must not need more replicas than the plain write.
        let (owners, now): (Int, Instant) = (ownerCount(at: put.token, in: context.view), context.now)
        let (read, write): (QuorumSize, QuorumSize) = (context.configuration.read, context.configuration.write)
        let size: QuorumSize = write.resolved(owners: owners) < read.resolved(owners: owners) ? write : read
        let level = QuorumLevel(
            size, isLocal: context.configuration.readsLocally || context.configuration.writesLocally)
        let deadline: Instant = put.deadline.advanced(byNanoseconds: put.began.nanoseconds(to: put.deadline))
        let patience: Int64 = min(now.nanoseconds(to: deadline) / 2, 2 * context.configuration.fallbackDelay)
        return Read(
            request(forVoteOn: put.key, of: level), for: .callerUnlessVoted(put.caller, operation, deadline: deadline),
            began: now, deadline: isBlind(operation) ? now.advanced(byNanoseconds: patience) : deadline)
    }

    /// Returns the response to an operation whose read has not found a vote.
    static func response(to operation: AtomicOperation, after read: KeyResponse, of coordination: GetCoordination)
        -> KeyResponse
    {
        switch read {
        case .found(let object): .fellBack(object)
        case .absent: .fellBack(Object())
        case .failed where isBlind(operation) && !coordination.answered.isEmpty && coordination.damaged.isEmpty:
            .fellBack(Object())
        default: read
        }
    }

    /// Returns whether an operation gives way even if too few holders answer the read. Its sender does not need the
    /// value, because the coordinator of the plain write checks the condition.
    private static func isBlind(_ operation: AtomicOperation) -> Bool {
        operation.givesWay == .withoutMajority && operation.condition != .always
    }

    private static func ownerCount(at token: Token, in view: ClusterView) -> Int {
        view.ring.replicas(of: view.ring.partition(of: token)).ownerCount
    }

    /// Returns the read that looks for a vote. It prefers the replicas that cannot have forgotten one.
    private static func request(forVoteOn key: ByteBuffer, of level: QuorumLevel?) -> GetRequest {
        var request: GetRequest = GetRequest(key: key)
        (request.options.readLevel, request.isStrictForRegisters) = (level, true)
        return request
    }
}
