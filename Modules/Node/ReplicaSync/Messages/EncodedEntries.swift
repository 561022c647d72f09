import StateMachines

/// Entries in the form in which they are sent, which is close to that in which they are stored.
///
/// In a bulk copy, only the thread that stores the entries decodes them. The holder and the event loops of both nodes
/// just pass the bytes on.
package struct EncodedEntries: Equatable, Sendable {
    /// The bytes that a record needs in addition to its encoded entry, on average.
    private static let recordOverhead = 60

    /// The entries, each with its length before it. If they come from another node, only the lengths were checked.
    package var bytes = ByteBuffer()
    /// The number of entries.
    package var count = 0

    /// Creates an empty list.
    package init() {}

    /// The approximate size of the entries in a store, in bytes.
    package var storedByteCount: Int { bytes.readableBytes + count * Self.recordOverhead }
}
