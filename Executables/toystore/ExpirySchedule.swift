import HeapModule
import StateMachines

/// The watched keys that have a value which expires. No record is written then, so a feed does not report it.
struct ExpirySchedule {
    /// A key, and a time in milliseconds since 1970.
    struct Entry: Comparable {
        let time: UInt64
        let key: ByteBuffer

        static func < (left: Entry, right: Entry) -> Bool {
            left.time == right.time ? left.key.precedes(right.key) : left.time < right.time
        }
    }

    /// About what a key takes beside its own bytes.
    private static let overheadBytes: Int = 256

    private var times: [ByteBuffer: UInt64] = [:]
    /// It also has entries that were replaced since.
    private var queue: Heap<Entry> = Heap()
    private var bytesLeft: Int

    init(byteLimit: Int = 256 << 20) {
        bytesLeft = byteLimit
    }

    /// A time before which no key is due.
    var earliest: UInt64? { queue.min?.time }

    /// Sets or removes the time of a key. Returns `false` if there is no room for it.
    @discardableResult
    mutating func set(_ time: UInt64?, for key: ByteBuffer) -> Bool {
        guard times[key] != time else { return true }
        let size: Int = key.readableBytes + Self.overheadBytes
        if times.removeValue(forKey: key) != nil { bytesLeft += size }
        guard let time else { return true }
        guard size <= bytesLeft else { return false }
        bytesLeft -= size
        times[key] = time
        queue.insert(Entry(time: time, key: key))
        if queue.count > 2 * times.count { queue = Heap(times.map { Entry(time: $1, key: $0) }) }
        return true
    }

    /// Removes and returns the first entries whose time has come.
    mutating func takeDue(at time: UInt64, limit: Int) -> [Entry] {
        var due: [Entry] = []
        while due.count < limit, let entry = queue.min, entry.time <= time {
            queue.removeMin()
            guard times[entry.key] == entry.time else { continue }
            set(nil, for: entry.key)
            due.append(entry)
        }
        return due
    }
}
