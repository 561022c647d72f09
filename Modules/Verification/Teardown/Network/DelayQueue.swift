import HeapModule
import StateMachines

/// Packets that are held back until they are due. Those that are due at the same time keep their order.
///
/// The queue is bounded. Inserting and removing a packet takes O(log n).
struct DelayQueue: Sendable {
    private struct Entry: Comparable {
        let due: Instant
        /// Distinguishes packets that are due at the same time.
        let order: UInt64
        let packet: [UInt8]

        static func < (left: Entry, right: Entry) -> Bool {
            (left.due, left.order) < (right.due, right.order)
        }

        static func == (left: Entry, right: Entry) -> Bool {
            left.order == right.order
        }
    }

    private let packetLimit: Int
    private let byteLimit: Int
    private var heap = Heap<Entry>()
    private var byteCount = 0
    private var insertions: UInt64 = 0

    /// Creates an empty queue for at most this many packets and bytes.
    init(packetLimit: Int = 16_384, byteLimit: Int = 64 << 20) {
        self.packetLimit = packetLimit
        self.byteLimit = byteLimit
    }

    /// When the next packet is due, or `nil` if there is none.
    var earliest: Instant? { heap.min?.due }

    /// Holds back a packet. Returns `false` if the queue is full.
    mutating func insert(_ packet: RawSpan, due: Instant) -> Bool {
        guard heap.count < packetLimit, byteCount + packet.byteCount <= byteLimit else { return false }
        heap.insert(Entry(due: due, order: insertions, packet: packet.withUnsafeBytes { Array($0) }))
        insertions += 1
        byteCount += packet.byteCount
        return true
    }

    /// Removes and returns the next packet that is due at `now`, or returns `nil` if there is none.
    mutating func popDue(at now: Instant) -> [UInt8]? {
        guard let first = heap.min, first.due <= now else { return nil }
        heap.removeMin()
        byteCount -= first.packet.count
        return first.packet
    }
}
