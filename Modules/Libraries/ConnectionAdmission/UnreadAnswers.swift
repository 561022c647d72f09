import Synchronization

/// The number of response bytes that clients have not read yet, over all connections of a process.
///
/// The limit is soft: a response that was already on its way when the limit was reached is still sent.
package final class UnreadAnswers: Sendable {
    /// The number of unread bytes at which further responses are rejected.
    package let limit: Int
    private let count = Atomic(0)

    /// Creates a count with a limit in bytes.
    package init(limit: Int) {
        self.limit = limit
    }

    /// The current number of unread bytes.
    package var byteCount: Int { count.load(ordering: .relaxed) }

    /// Whether there is room for another response.
    package var haveRoom: Bool { byteCount < limit }

    /// Whether more than half of the limit is in use, so that clients that do not read must be disconnected sooner.
    package var arePressing: Bool { byteCount > limit / 2 }

    /// Adds to the count; a negative number reduces it.
    package func change(by bytes: Int) {
        count.add(bytes, ordering: .relaxed)
    }
}
