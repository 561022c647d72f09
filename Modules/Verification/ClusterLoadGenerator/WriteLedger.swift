import Causality
import StateMachines
import Synchronization

/// What the reads of a load have got that they should not have.
package struct ReadFaults: Codable, Equatable, Sendable {
    /// Values that belong to another key, or that were changed.
    package var wrong: Int = 0
    /// Keys without a value, although a write of them had been acknowledged.
    package var missing: Int = 0
    /// Values that an acknowledged write had replaced before the read began.
    package var old: Int = 0

    package init(wrong: Int = 0, missing: Int = 0, old: Int = 0) {
        (self.wrong, self.missing, self.old) = (wrong, missing, old)
    }

    mutating func add(_ other: ReadFaults) {
        (wrong, missing, old) = (wrong + other.wrong, missing + other.missing, old + other.old)
    }
}

/// The writes of a run, by which its reads are judged. All loops share it.
///
/// The writes of a key are numbered as they begin. A write certainly replaces those that had ended by then. So its
/// acknowledgement raises the key's *floor* to the oldest write that was still under way, which may be itself, and a
/// later read has to show a write from the floor on.
package final class WriteLedger: Sendable {
    /// A write that has begun.
    package struct Ticket: Sendable {
        package let stamp: LoadValue.Stamp
        /// The floor that its acknowledgement gives the key.
        fileprivate let floor: UInt32
    }

    private struct Entry {
        /// The number of the last write; ``doubted`` after one that may take effect at any time.
        var last: UInt32 = 0
        var floor: UInt32 = 0
    }

    private struct State {
        var entries: [Entry] = []
        /// The numbers of the writes that are under way, in their order, by key.
        var underWay: [Int: [UInt32]] = [:]
        var nextKey: Int
        /// The inserts that are under way, in their order.
        var inserts: [Int] = []
    }

    /// Further keys have no floor, so that the ledger takes at most 80 MB.
    package static let keyLimit: Int = 10_000_000
    private static let doubted: UInt32 = .max

    private let run: UInt32
    private let hasStamps: Bool
    private let state: Mutex<State>

    package init(keys: Int, valueByteCount: Int, run: UInt32 = .random(in: 0 ... .max)) {
        (self.run, hasStamps) = (run, valueByteCount >= LoadValue.Stamp.byteCount)
        state = Mutex(State(nextKey: keys))
    }

    // MARK: - Keys

    /// The number of keys up to the first insert that is under way.
    var settledKeyCount: Int { state.withLock { $0.inserts.first ?? $0.nextKey } }

    /// Lets the inserts follow fewer keys, because the others were not written.
    func keepKeys(_ count: Int) { state.withLock { $0.nextKey = count } }

    /// Returns the key of an insert. The last possible one is written again.
    func nextKey() -> Int {
        state.withLock { state in
            guard state.nextKey < LoadPlan.keyLimit else { return LoadPlan.keyLimit - 1 }
            state.inserts.append(state.nextKey)
            state.nextKey += 1
            return state.nextKey - 1
        }
    }

    // MARK: - Writes

    package func beginWrite(of key: Int) -> Ticket {
        let (write, floor): (UInt32, UInt32) = state.withLock { state in
            guard key < Self.keyLimit else { return (0, 0) }
            if key >= state.entries.count {
                state.entries += repeatElement(Entry(), count: key + 1 - state.entries.count)
            }
            guard state.entries[key].last < Self.doubted - 1 else { return (Self.doubted, 1) }
            state.entries[key].last += 1
            let write: UInt32 = state.entries[key].last
            state.underWay[key, default: []].append(write)
            return (write, state.underWay[key]?.first ?? write)
        }
        return Ticket(stamp: LoadValue.Stamp(key: UInt32(key), run: run, write: write), floor: floor)
    }

    /// Notes the end of a write. `isOver` is `false` if it has no response, and so may take effect later.
    package func endWrite(_ ticket: Ticket, isAcknowledged: Bool, isOver: Bool = true) {
        let key: Int = Int(ticket.stamp.key)
        state.withLock { state in
            if let index = state.inserts.firstIndex(of: key) { state.inserts.remove(at: index) }
            guard key < state.entries.count else { return }
            state.underWay[key]?.removeAll { $0 == ticket.stamp.write }
            if state.underWay[key]?.isEmpty == true { state.underWay[key] = nil }
            if isAcknowledged { state.entries[key].floor = max(state.entries[key].floor, ticket.floor) }
            if !isOver { state.entries[key].last = Self.doubted }
        }
    }

    // MARK: - Reads

    /// Returns the oldest write that a read may show if it begins now; 0 if the key may be absent.
    package func floor(of key: Int) -> UInt32 {
        state.withLock { key < $0.entries.count ? $0.entries[key].floor : 0 }
    }

    /// Judges what a read has found. The stamped values of other runs, which may be running too, are never old.
    package func judge(_ object: Object?, of key: Int, floor: UInt32) -> ReadFaults {
        var (hasValue, isRecent): (Bool, Bool) = (false, false)
        for sibling in object?.siblings ?? [] {
            guard case .value(let bytes, _) = sibling.content else { continue }
            hasValue = true
            guard let (stamp, isIntact) = LoadValue.stamp(of: bytes), isIntact || stamp.key == key || stamp.run == run
            else {
                // Another load has left a value without a stamp.
                isRecent = isRecent || !hasStamps
                continue
            }
            guard isIntact, stamp.key == key else { return ReadFaults(wrong: 1) }
            isRecent = isRecent || stamp.run != run || stamp.write >= floor
        }
        return floor == 0 || isRecent ? ReadFaults() : hasValue ? ReadFaults(old: 1) : ReadFaults(missing: 1)
    }
}
