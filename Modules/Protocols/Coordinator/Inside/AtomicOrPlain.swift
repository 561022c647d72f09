import Causality
import PlantedBugs
import StateMachines

/// A write that is atomic if it can be, and otherwise plain: the one policy of all interfaces, as a pure state machine.
///
/// ```
///   choice ──► atomic operation ── fell back ──► plain write ── another write came between ──► atomic operation
///     └──────────────────────────────────────────► plain write
/// ```
/// The node decides whether an operation falls back (``AtomicOperation/GivingWay``). The plain write is either the
/// client's own, whose coordinator checks its precondition, or it is derived from what the node has read.
///
/// A derived write has the context of that read, so it never replaces a value that the read has not seen. That alone
/// would still hide such a value from clients that get the last write, so it also requires that the key is unchanged.
///
/// A delete that returns only a count need not know the value. If the key keeps changing in a healthy cluster, it drops
/// the context, and requires only that the key has a value. Otherwise its tombstone would be a sibling of that.
package struct AtomicOrPlain: Sendable {
    package enum Step: Equatable, Sendable {
        case send(KeyRequest)
        /// The write is over. After a derived write, the response is what the atomic operation would have got.
        case done(KeyResponse)
    }

    /// Why an atomic operation would give a client less than it asks for.
    package enum Obstacle: Error, Equatable {
        case noAtomicOperations
        /// The parameter names more than this majority of the owners.
        case quorum(QuorumParameter, majority: Int, owners: Int)
        /// An atomic write would replace values beyond the write's context.
        case context
    }

    /// The number of derived writes that require an unchanged key. The next one does not, because the condition also
    /// fails at a coordinator that has missed a write, and a busy key should not starve an operation.
    package static let conditionalAttempts: Int = 4
    /// The number of derived writes after which a change of the expiry fails. All of them require an unchanged key,
    /// because they repeat the old value, which would undo a later write or delete.
    package static let expiryAttempts: Int = 16

    /// Whether the current request, or the last one, is the atomic operation.
    package private(set) var isAtomic: Bool
    private let command: AtomicCommand
    /// The client's own write; `nil` if the plain write is derived.
    private let put: PutRequest?
    private var attempts: Int = 0
    /// What the operation returns if the derived write succeeds.
    private var returned: (bytes: ByteBuffer, contentType: String)?

    /// Begins an operation without a condition that sets, deletes or expires a value. Its plain write is derived.
    package init(_ command: AtomicCommand) {
        (self.command, put, isAtomic) = (command, nil, true)
    }

    /// Begins a client's write. Throws if it has to be atomic, and cannot be.
    ///
    /// - Parameters:
    ///   - operation: The atomic form of the write.
    ///   - wanted: Whether the write has to be atomic, or plain; `nil` if the client has not said so.
    ///   - terms: `nil` for a service without atomic operations.
    package init(
        _ put: PutRequest, as operation: AtomicOperation, isAtomic wanted: Bool?, under terms: WriteTerms?
    ) throws(Obstacle) {
        let obstacle: Obstacle? = terms.map { Self.obstacle(to: put, under: $0) } ?? .noAtomicOperations
        if wanted == true, let obstacle { throw obstacle }
        self.put = put
        command = AtomicCommand(
            operation.givingWay(wanted == true ? .never : .withoutMajority), on: put.key, timeout: put.options.timeout)
        let isSuited: Bool = obstacle == nil && terms.map { Self.asksForMajority(put.options, under: $0) } == true
        isAtomic = wanted ?? (put.precondition != .none && isSuited)
    }

    /// The request to begin with.
    package var first: KeyRequest {
        if !isAtomic, let put { .put(put) } else { .atomic(command) }
    }

    /// Handles the response to the current request.
    ///
    /// - Parameters:
    ///   - timeout: The timeout of a further write of the client's own, in nanoseconds, if it is to have another.
    ///   - now: Returns the time, in milliseconds since 1970.
    package mutating func receive(_ response: KeyResponse, timeout: Int64? = nil, now: () -> UInt64) -> Step {
        switch response {
        case .fellBack(let object):
            guard var put else { return derive(from: object, at: now()) }
            (isAtomic, put.options.timeout) = (false, timeout ?? put.options.timeout)
            return .send(.put(put))
        case _ where isAtomic || put != nil:
            return .done(response)
        case .failed(.preconditionFailed):
            guard attempts < Self.expiryAttempts else { return .done(.failed(.contended)) }
            // The write that came between may have been an atomic one.
            isAtomic = true
            return .send(.atomic(command))
        case .written(let dot, _):
            return .done(returned.map { .returned($0.bytes, contentType: $0.contentType, dot: dot) } ?? response)
        default:
            return .done(response)
        }
    }

    private mutating func derive(from object: Object, at now: UInt64) -> Step {
        let (operation, latest): (AtomicOperation, Sibling?) = (command.operation, object.latest(at: now))
        returned = nil
        if operation.returned == .oldValue, case .value(let bytes, let contentType) = latest?.content {
            guard !ProgramState.Value.isStructured(contentType) else { return .done(.failed(.valueIsStructured)) }
            returned = (bytes, contentType)
        } else if operation.returned == .result, operation.change == .delete {
            returned = (ByteBuffer(string: latest == nil ? "0" : "1"), "")
        }
        guard let (content, expiry) = Self.write(for: operation.change, over: object, at: now) else {
            guard operation.returned == .oldValue else { return .done(.failed(.preconditionFailed)) }
            return .done(returned.map { .returned($0.bytes, contentType: $0.contentType, dot: nil) } ?? .absent)
        }
        attempts += 1
        isAtomic = false
        var isConditional: Bool = attempts <= Self.conditionalAttempts
        if case .expire = operation.change { isConditional = !PlantedBug.expiryUndoesLaterWrite.isPlanted }
        var put: PutRequest = PutRequest(
            key: command.key, content: content, seeing: .seen(object.context),
            precondition: isConditional ? .unchanged(since: object.context) : .none, expiry: expiry)
        // Only a coordinator that has missed the value lets all attempts fail.
        put.dropsContextIfHealthy =
            !isConditional && attempts < Self.expiryAttempts && operation.change == .delete
            && operation.returned == .result && !PlantedBug.busyDeleteKeepsContext.isPlanted
        return .send(.put(put))
    }

    /// Returns what a change makes of an object, or `nil` if that stays as it is.
    private static func write(
        for change: AtomicOperation.Change, over object: Object, at now: UInt64
    ) -> (Sibling.Content, Expiry)? {
        let latest: Sibling? = object.latest(at: now)
        switch change {
        case .set(let value, let contentType, let expiry):
            let old: UInt64 = latest?.expiry ?? 0
            return (.value(value, contentType: contentType), expiry ?? (old == 0 ? .never : .at(milliseconds: old)))
        case .delete:
            // This includes values that a later write hides from Redis clients, but not from others.
            return object.isDeleted(at: now) ? nil : (.tombstone, .never)
        case .expire(let expiry):
            guard let latest, expiry != .never || latest.expiry != 0 else { return nil }
            return expiry != .never && expiry.time(from: now) <= now ? (.tombstone, .never) : (latest.content, expiry)
        case .none, .increment, .append, .program:
            preconditionFailure("\(change) has fallen back, but has no plain write")
        }
    }

    private static func obstacle(to put: PutRequest, under terms: WriteTerms) -> Obstacle? {
        let owners: Int = terms.owners
        if let quorum = put.options.writeQuorums.first(where: { $0.size.resolved(owners: owners) > terms.majority }) {
            return .quorum(quorum.parameter, majority: terms.majority, owners: owners)
        }
        // These conditions hold only if there is no value beyond the context.
        guard case .seen(let seen) = put.seeing else { return nil }
        return put.precondition == .absent || put.precondition == .unchanged(since: seen) ? nil : .context
    }

    /// Returns whether neither the request asks for less than a majority, nor the node's default for more.
    private static func asksForMajority(_ options: RequestOptions, under terms: WriteTerms) -> Bool {
        options.writeQuorums.allSatisfy { $0.size.resolved(owners: terms.owners) == terms.majority }
            && (options.write ?? terms.write).resolved(owners: terms.owners) <= terms.majority
    }
}

extension RequestOptions {
    /// The quorums of a write that the request names.
    package var writeQuorums: [(parameter: QuorumParameter, size: QuorumSize)] {
        [(QuorumParameter.w, write), (.pw, primaryWrite), (.dw, durableWrite)]
            .compactMap { parameter, size in size.map { (parameter, $0) } }
    }
}

extension WriteTerms {
    fileprivate var majority: Int { QuorumSize.quorum.resolved(owners: owners) }
}
