import StateMachines

/// The records of all members, including former ones: a table that converges by merging.
///
/// A CRDT: a map from IDs to records, each a product of two registers (see ``Member``). Merging is idempotent,
/// commutative, associative and inflationary up to ``limit`` records. A full table rejects new members, so
/// ``enroll(_:)`` drops the records of members that are long gone.
public struct Membership: Hashable, Sendable {
    /// The maximum number of records, including those of members that left or were removed.
    public static let limit = 1024

    /// The records in the order of their IDs, one for each member.
    public private(set) var records: [Member] = []
    /// The canonical form of each record, and its digest. So a merge encodes and hashes only what has changed, and
    /// encoding the whole membership just copies bytes.
    private var forms: [ByteBuffer] = []
    private var digests: [UInt64] = []
    /// The epoch of this membership, which requests carry. O(1).
    public private(set) var epoch = RingEpoch.zero
    /// The latest generation in which a member has joined.
    private(set) var generation: UInt16 = 0

    /// Creates an empty membership.
    public init() {}

    /// Creates a membership from records, merged one after another.
    public init(_ records: some Sequence<Member>) {
        for record in records {
            absorb(record)
        }
        derive()
    }

    /// The record of a member, or `nil` if there is none. O(log n).
    public subscript(id: NodeID) -> Member? {
        let index = position(of: id)
        return index < records.count && records[index].id == id ? records[index] : nil
    }

    /// Whether the table rejects new members.
    public var isFull: Bool { records.count >= Self.limit }

    /// Merges a record, and returns whether that changed anything. O(members).
    @discardableResult
    public mutating func merge(_ record: Member) -> Bool {
        guard absorb(record) else { return false }
        derive()
        return true
    }

    /// Computes what depends on all records, after some of them have changed.
    private mutating func derive() {
        var measure: UInt64 = 0
        generation = 0
        for index in records.indices {
            // One more than the record's measure, so that a new member always counts.
            measure &+= records[index].measure &+ 1
            generation = max(generation, records[index].generation)
            if records[index].isHeldBack { records[index].isHeldBack = false }
        }
        if horizon > 0 {
            // The measure has to grow when a record is dropped. Then either the horizon rises, or there are fewer
            // records before it. A record reaches a measure of 2^32 only after thousands of operators' changes to it.
            let steps = Int(horizon) * (Self.limit + 1) - records.count { $0.generation < horizon }
            measure &+= UInt64(steps) << 32
        }
        epoch = RingEpoch(measure: measure, digest: digests.reduce(0, &+))
        for index in Self.heldBack(among: records) {
            records[index].isHeldBack = true
        }
    }

    /// Merges a record. If that changed anything, the caller has to call ``derive()``.
    @discardableResult
    private mutating func absorb(_ record: Member) -> Bool {
        let index = position(of: record.id)
        guard index < records.count, records[index].id == record.id else {
            guard !isFull else { return false }
            insert(record, form: record.form, at: index)
            return true
        }
        guard records[index].merge(record) else { return false }
        forms[index] = records[index].form
        digests[index] = Member.digest(of: forms[index])
        return true
    }

    private mutating func insert(_ record: Member, form: ByteBuffer, digest known: UInt64? = nil, at index: Int) {
        let digest = known ?? Member.digest(of: form)
        if index == records.count {
            // Records usually arrive in order.
            records.append(record)
            forms.append(form)
            digests.append(digest)
        } else {
            records.insert(record, at: index)
            forms.insert(form, at: index)
            digests.insert(digest, at: index)
        }
    }

    /// Merges another membership except its record of `exception`, and returns the IDs of the members whose records
    /// changed or were dropped, in order.
    @discardableResult
    public mutating func merge(_ other: Membership, except exception: NodeID? = nil) -> [NodeID] {
        guard epoch != other.epoch else { return [] }
        var changed: [NodeID] = []
        for index in records.indices.reversed()
        where records[index].id != exception && other.hasForgotten(records[index]) {
            changed.append(records.remove(at: index).id)
            forms.remove(at: index)
            digests.remove(at: index)
        }
        for (record, digest) in zip(other.records, other.digests) where record.id != exception {
            let index = position(of: record.id)
            if index < digests.count, digests[index] == digest, records[index].id == record.id { continue }
            if !hasForgotten(record), absorb(record) {
                changed.append(record.id)
            }
        }
        if !changed.isEmpty { derive() }
        return changed.sorted()
    }

    /// Returns whether any member other than `id` is in the ring.
    public func hasOthers(than id: NodeID) -> Bool {
        records.contains { $0.id != id && $0.effectiveState.isInRing }
    }

    /// Returns whether merging the other membership would change nothing.
    public func includes(_ other: Membership) -> Bool {
        var merged = self
        return merged.merge(other).isEmpty && other.records.allSatisfy { self[$0.id] != nil || hasForgotten($0) }
    }

    /// Changes a member's own fields. Only the member itself may do this. Returns `false` if it is not in the table.
    @discardableResult
    public mutating func amend(_ id: NodeID, _ change: (inout Member) -> Void) -> Bool {
        guard var record = self[id] else { return false }
        record.amend(change)
        return merge(record)
    }

    /// Changes a member's own fields at a new start of the node. Only the member itself may do this. Increases the
    /// version if the last one was published. Returns `false` if the member is not in the table.
    @discardableResult
    public mutating func restart(
        _ id: NodeID, bootID: UInt64, wasPublished: Bool, _ change: (inout Member) -> Void
    ) -> Bool {
        guard var record = self[id] else { return false }
        record.restart(bootID: bootID, wasPublished: wasPublished, change)
        if choosesBalancedTables { record.chooseBalancedTables() }
        self = Membership(records.map { $0.id == id ? record : $0 })
        return true
    }

    /// Changes the operators' directive about a member. Returns `false` if the member is not in the table, or if
    /// `successor` returns `nil` for the current directive.
    @discardableResult
    mutating func direct(_ id: NodeID, _ successor: (Directive) -> Directive?) -> Bool {
        guard var record = self[id], let next = successor(record.directive) else { return false }
        record.directive = next
        return merge(record)
    }

    /// Returns the index of the record with this ID, or the index at which it would be inserted.
    private func position(of id: NodeID) -> Int {
        var low = 0
        var high = records.count
        while low < high {
            let middle = (low + high) / 2
            if records[middle].id < id {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return low
    }
}

extension Membership {
    /// Writes the number of records, then the records in order.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeVarint(UInt64(records.count))
        buffer.reserveCapacity(minimumWritableBytes: forms.reduce(0) { $0 + $1.readableBytes })
        for form in forms {
            buffer.writeImmutableBuffer(form)
        }
    }

    /// Reads what ``encode(into:)`` wrote. Rejects records that are out of order or duplicate. The result keeps the
    /// buffer's memory alive.
    ///
    /// - Parameter known: Any membership. Records that are the same in it, as nearly all are when members exchange
    ///   their memberships, are taken from there and not decoded.
    public init(decoding buffer: inout ByteBuffer, knowing known: Membership = Membership()) throws(DecodingFailure) {
        self.init()
        for _ in 0..<(try buffer.decodeCount(limit: Self.limit, "the number of members")) {
            if let place = known.place(ofRecordIn: buffer),
                records.last.map({ $0.id < known.records[place].id }) ?? true
            {
                let form = known.forms[place]
                buffer.moveReaderIndex(forwardBy: form.readableBytes)
                insert(known.records[place], form: form, digest: known.digests[place], at: records.count)
                continue
            }
            var form = buffer
            let record = try Member(decoding: &buffer)
            if let last = records.last, record.id <= last.id { throw .invalid("the order of members") }
            // A record has exactly one encoding, so the bytes that were read are those that would be written.
            form.moveWriterIndex(to: buffer.readerIndex)
            insert(record, form: form, at: records.count)
        }
        derive()
    }

    /// Returns the index of the record whose encoding is at the beginning of a buffer. No encoding is a prefix of
    /// another, because each determines its own length.
    private func place(ofRecordIn buffer: ByteBuffer) -> Int? {
        guard let id = buffer.getNodeID(at: buffer.readerIndex) else { return nil }
        let place = position(of: id)
        guard place < records.count, records[place].id == id,
            let bytes = buffer.getSlice(at: buffer.readerIndex, length: forms[place].readableBytes)
        else { return nil }
        return bytes == forms[place] ? place : nil
    }
}
