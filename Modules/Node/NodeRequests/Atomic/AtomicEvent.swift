import Consensus
import Coordinator
import RPCFraming
import StateMachines
import Storage

/// An atomic operation on its way from the shard that has received it to the shard that proposes for its key.
package struct Submission: Sendable {
    /// The entry that waits for the response.
    package struct Origin: Hashable, Sendable {
        package let shard: Int
        let slot: SlotID
    }

    let key: ByteBuffer
    let token: UInt64
    let operation: AtomicOperation
    /// The last instant at which the operation may run: the deadline, or the end of its lease.
    let latest: Instant
    let deadline: Instant
    let origin: Origin
    /// The zone whose local quorum has to take part (``ReceivedPut/origin(in:)``).
    var site: String?

    /// Returns the shard that proposes for the key.
    package func shard(of count: Int) -> Int { Int(token % UInt64(count)) }
}

/// An event of the atomic operations of a request shard.
package enum AtomicEvent: Sendable {
    /// A shard of this node has an ``AtomicEffect/submit(_:)`` for this one.
    indirect case submitted(Submission)
    /// A shard of this node has an ``AtomicEffect/respond(_:to:)`` for this one.
    case responded(KeyResponse?, to: Submission.Origin)
    /// A proposer has sent an exchange.
    case asked(Exchange, by: Caller)
    /// A replica has answered an ``AtomicEffect/send(_:to:call:)``. One that could not be asked abstains.
    case answered(CallID, ExchangeAnswer)
    /// The store has added a task to its batch, or rejected it.
    case performed(CallID, RegisterTask.Result)
    /// The store has committed the batch with a task that it has not rejected, or the commit has failed.
    case committed(CallID, StorageFailure?)
    /// An ``AtomicEffect/run(_:call:)`` has ended.
    indirect case ran(CallID, BatchRun.Result)

    /// Decodes the exchange in a frame.
    package init(question frame: Frame, over connection: UInt32) throws(DecodingFailure) {
        var payload = frame.payload
        self = .asked(try Exchange(decoding: &payload), by: .connection(connection, requestID: frame.requestID))
    }

    /// Decodes the answer in a frame. A malformed one or a failure abstains, and `flaw` gets the reason.
    package init(answer frame: Frame, flaw: inout String?) {
        var (payload, answer) = (frame.payload, ExchangeAnswer.abstains)
        do throws(DecodingFailure) {
            if frame.flags.contains(.failure) {
                flaw = "\(try RequestFailure(decoding: &payload))"
            } else {
                answer = try ExchangeAnswer(decoding: &payload)
            }
        } catch {
            flaw = "the response is malformed: \(error)"
        }
        self = .answered(CallID(rawValue: frame.requestID), answer)
    }
}

/// An effect of the atomic operations of a request shard.
package enum AtomicEffect: Sendable {
    /// Pass an operation to the shard that proposes for its key, which may be this one.
    indirect case submit(Submission)
    /// Pass a response to the shard that has submitted the operation; `nil` if it was too late, and has not run.
    case respond(KeyResponse?, to: Submission.Origin)
    case send(Exchange, to: NodeID, call: CallID)
    case answer(ExchangeAnswer, to: Caller)
    /// Pass a task to the store, after the operations of earlier effects.
    case store(RegisterTask)
    /// Perform a run, on a thread that neither requests nor the store wait for.
    indirect case run(BatchRun, call: CallID)
    /// Call ``ControlPlane/storeHasForgotten(_:at:into:)``.
    case storeHasForgotten(UInt64)
    /// Count an attempt to get a batch chosen.
    case countAttempt(isRetry: Bool)
}
