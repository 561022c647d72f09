import Causality
import StateMachines
import Storage
import Synchronization

/// Keeps small objects that are read repeatedly, so that ``DirectReader`` needs no system call for them.
///
/// Nothing has to invalidate it: each read compares the entry of the kept record with that in the store's index. An
/// object is kept from its second read on, so that a pass over many keys copies none of them. If its record is damaged
/// later, the object is still right, and the scrub finds the damage.
final class ObjectCache: Sendable {
    /// The size of the largest record that is kept, in bytes. Decoded, it takes about three times as much.
    static let recordByteLimit = 512

    private struct Copy: Sendable {
        let key: ByteBuffer
        let entry: IndexEntry
        let object: Object
    }

    private struct Slot: Sendable {
        var token: UInt64?
        var copy: Copy?
    }

    private let reader: ObjectReader
    private let pairCount: Int
    /// Each token belongs to a pair of slots, of which the first has the later arrival. Empty before the first read.
    private let slots = Mutex<[Slot]>([])

    /// Creates a cache for twice as many keys as `pairCount`.
    init(reader: ObjectReader, pairCount: Int = 16_384) {
        self.reader = reader
        self.pairCount = pairCount
    }

    /// Reads as `ObjectReader.readIfCached` does, on any thread.
    func read(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> ObjectReader.CachedObject {
        guard let slot = visit(token), !reader.isSuspended, !reader.mayLackRecords,
            case let entries = reader.entries(of: token), entries.count == 1,
            entries[0].byteCount <= Self.recordByteLimit
        else { return try reader.readIfCached(token: token, key: key) }
        if let copy = slot.copy, copy.entry == entries[0], copy.key == key { return .found(copy.object) }
        let result = try reader.readIfCached(token: token, key: key)
        // A write may have replaced the entry since. Many siblings take far more memory than their record.
        if case .found(let object) = result, object.siblings.count == 1, object.hash(key: key) == entries[0].hash {
            // The caller's key may be a slice of a large buffer.
            let copy = Copy(key: ByteBuffer(buffer: key), entry: entries[0], object: object)
            slots.withLock { slots in
                if let index = pair(of: token).first(where: { slots[$0].token == token }) { slots[index].copy = copy }
            }
        }
        return result
    }

    /// Returns the slot of a token that was read before. Otherwise gives it one, and returns `nil`.
    private func visit(_ token: UInt64) -> Slot? {
        slots.withLock { slots in
            if slots.isEmpty { slots = [Slot](repeating: Slot(), count: 2 * pairCount) }
            let pair = pair(of: token)
            if let index = pair.first(where: { slots[$0].token == token }) { return slots[index] }
            slots.swapAt(pair.lowerBound, pair.lowerBound + 1)
            slots[pair.lowerBound] = Slot(token: token)
            return nil
        }
    }

    private func pair(of token: UInt64) -> Range<Int> {
        let first = 2 * Int(token % UInt64(pairCount))
        return first..<first + 2
    }
}
