import StateMachines
import TableEngine

package struct TriggerRecord: Equatable, Sendable {
    package let position: TriggerPosition
    /// Milliseconds since 1970.
    package let time: UInt64
    /// What the function gets. The trigger does not read it.
    package let content: ArraySlice<UInt8>

    package init(position: TriggerPosition, time: UInt64, content: ArraySlice<UInt8>) {
        (self.position, self.time, self.content) = (position, time, content)
    }
}

package struct TriggerPage: Sendable {
    package let records: [TriggerRecord]
    /// The next iterator; `nil` at the end of a closed stream.
    package let next: String?
    /// The number of records that follow.
    package let remainder: Int

    package init(records: [TriggerRecord], next: String?, remainder: Int) {
        (self.records, self.next, self.remainder) = (records, next, remainder)
    }
}

package enum StreamFailure: Error, Equatable, Sendable {
    /// The call may or may not have had its effect, and may succeed later.
    case unavailable(String)
    case denied(String)
    /// Another attempt would fail in the same way.
    case refused(String)
    case expiredIterator
    /// The stream does not have the records after the position.
    case trimmed
    /// The cluster does not have the stream.
    case forgotten
}

package typealias StreamReply<Value> = (Result<Value, StreamFailure>) -> Void

/// The port to the streams of one table, and to the checkpoint of one name.
package protocol StreamPort: AnyObject {
    func listStreams(then reply: @escaping StreamReply<[UInt64]>)
    /// Finds the place before the oldest record that a stream still has.
    func findStart(of stream: UInt64, then reply: @escaping StreamReply<TriggerPosition>)
    /// Finds the place after the newest record of a stream.
    func findEnd(of stream: UInt64, then reply: @escaping StreamReply<TriggerPosition>)
    /// Reads the records after a position, with the iterator for it if there is one.
    func read(
        after position: TriggerPosition, iterator: String?, limit: Int, then reply: @escaping StreamReply<TriggerPage>)
    func readCheckpoint(then reply: @escaping StreamReply<String?>)
    /// Replaces the checkpoint if it is `old`, and replies with what is stored afterwards.
    func swapCheckpoint(_ old: String?, for new: String?, then reply: @escaping StreamReply<String?>)
}

package enum DeliveryOutcome: Equatable, Sendable {
    /// The function has returned, and has named the positions of the records that it has failed to process.
    case returned(failures: [UInt64])
    case failed(String)
    /// A failure that the records cannot have caused. It does not count as an attempt.
    case unavailable(String)
    /// A failure on the way, which an outage causes as well as a crash. It halves the batch, but is not an attempt.
    case interrupted(String)
    /// It was ended at its deadline.
    case overdue
}

/// The port to a function, which gets one batch at a time.
package protocol FunctionPort: AnyObject {
    /// Runs the function. The driver ends it at the deadline, even while the trigger is paused.
    func deliver(_ records: [TriggerRecord], until deadline: Instant, then next: @escaping (DeliveryOutcome) -> Void)
    func move(deadline: Instant)
}
