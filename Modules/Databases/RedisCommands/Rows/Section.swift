import RowGroups
import StateMachines

/// The rows whose keys have a prefix, as an ordered map from the rest of these keys to values of any size.
///
/// A value that fills its row goes on in the overflow area, under the row's key and the number of each further part.
struct Section {
    typealias Row = GroupRows.Row

    static let everything: KeyRange = KeyRange(start: ByteBuffer(), end: nil)
    static let partBytes: Int = 64 << 10
    /// The distance from an end up to which a scan finds a rank faster than a search.
    static let nearRows: Int = 16

    let access: RowAccess
    let prefix: ByteBuffer

    subscript(part: ByteBuffer) -> Section { Section(access: access, prefix: prefix.followed(by: part)) }

    subscript(number: UInt64) -> Section {
        var longer = ByteBuffer(capacity: prefix.readableBytes + 9)
        longer.writeImmutableBuffer(prefix)
        longer.write(sorting: number)
        return Section(access: access, prefix: longer)
    }

    // MARK: By key

    func value(for key: ByteBuffer) throws -> ByteBuffer? {
        try access.spend()
        guard let first = try access.rows.value(for: prefix.followed(by: key)) else { return nil }
        let value: ByteBuffer = try whole(first, of: key)
        try access.hold(value.readableBytes)
        return value
    }

    func set(_ key: ByteBuffer, to value: ByteBuffer = ByteBuffer()) throws {
        try access.spend()
        let earlier: ByteBuffer? = try access.rows.set(prefix.followed(by: key), to: value.first(Self.partBytes))
        if value.readableBytes > Self.partBytes || earlier?.readableBytes == Self.partBytes {
            try setOverflow(of: key, to: value.dropping(Self.partBytes))
        }
    }

    /// Removes a row, and returns whether it was there.
    @discardableResult
    func remove(_ key: ByteBuffer) throws -> Bool {
        try access.spend()
        let earlier: ByteBuffer? = try access.rows.remove(prefix.followed(by: key))
        if earlier?.readableBytes == Self.partBytes { try setOverflow(of: key, to: ByteBuffer()) }
        return earlier != nil
    }

    // MARK: By range

    func count(in range: KeyRange = everything) throws -> Int { try access.rows.count(in: keys(range)) }

    /// Passes rows, as long as the function returns true. It may change those that it has been given.
    func scan(
        _ range: KeyRange = everything, isReversed: Bool = false, limit: Int = .max, while goesOn: (Row) throws -> Bool
    ) throws {
        var (rest, left, step): (KeyRange, Int, Int) = (keys(range), limit, limit == .max ? 8 : 128)
        while left > 0 {
            let found: [Row] = try access.rows.rows(in: rest, isReversed: isReversed, limit: min(step, left))
            try access.spend(found.count + 1)
            for row in found {
                let key: ByteBuffer = row.key.dropping(prefix.readableBytes)
                guard try goesOn((key, whole(row.value, of: key))) else { return }
            }
            guard found.count == step, let last = found.last else { return }
            (rest, left, step) = (rest.after(last.key, isReversed: isReversed), left - step, min(4 * step, 128))
        }
    }

    /// Passes only values, which is several times faster. The function must not change any row.
    func scanValues(_ range: KeyRange, isReversed: Bool, while goesOn: (ByteBuffer) -> Bool) throws {
        try access.rows.scan(keys(range), isReversed: isReversed) { key, value throws(GroupFailure) in
            try access.spend()
            guard value.readableBytes == Self.partBytes else { return goesOn(value) }
            return goesOn(try whole(value, of: key.dropping(prefix.readableBytes)))
        }
    }

    func rows(_ range: KeyRange = everything, isReversed: Bool = false, limit: Int = .max) throws -> [Row] {
        var found: [Row] = []
        try scan(range, isReversed: isReversed, limit: limit) { row in
            try access.hold(row.key.readableBytes + row.value.readableBytes)
            found.append(row)
            return true
        }
        return found
    }

    /// Returns the rows with some ranks among the `count` rows of a range.
    func rows(_ ranks: Range<Int>, of count: Int, in range: KeyRange = everything) throws -> [Row] {
        guard !ranks.isEmpty else { return [] }
        let found: [Row] =
            if ranks.lowerBound > 0, ranks.upperBound == count {
                try rows(range, isReversed: true, limit: ranks.count).reversed()
            } else {
                try rows(
                    ranks.lowerBound == 0 ? range : range.from(key(atRank: ranks.lowerBound, in: range)),
                    limit: ranks.count)
            }
        guard found.count == ranks.count else { throw DecodingFailure.invalid("count") }
        return found
    }

    func key(atRank rank: Int, in range: KeyRange = everything) throws -> ByteBuffer {
        try access.spend(Self.nearRows)
        let key: ByteBuffer? =
            rank < Self.nearRows
            ? try access.rows.rows(in: keys(range), limit: rank + 1).dropFirst(rank).first?.key
            : try access.rows.key(in: keys(range), atRank: rank)
        guard let key else { throw DecodingFailure.invalid("count") }
        return key.dropping(prefix.readableBytes)
    }

    /// Returns a page of rows whose keys begin with a hash, and the next cursor. No two pages share a hash.
    func page(from cursor: UInt64, count: Int) throws -> (rows: [Row], next: UInt64) {
        var (found, next, byteCount): ([Row], UInt32, Int) = ([], 0, 0)
        try scan(KeyRange(start: ByteBuffer(integer: UInt32(truncatingIfNeeded: cursor)), end: nil)) { row in
            let isFull: Bool = found.count >= count || byteCount >= 4 << 20
            guard !isFull || found.last?.key.first(ByteBuffer.hashBytes) == row.key.first(ByteBuffer.hashBytes) else {
                next = row.key.getInteger(at: row.key.readerIndex) ?? 0
                return false
            }
            found.append(row)
            byteCount += row.key.readableBytes + row.value.readableBytes + 32
            return true
        }
        return (found, UInt64(next))
    }

    /// Removes a range in constant time. No bound may begin with the key of a large value and go on.
    func removeAll(in range: KeyRange = everything) throws {
        try access.spend(Self.nearRows)
        let removed: [Row]? = try access.rows.remove(keys(range))
        guard removed?.contains(where: { $0.value.readableBytes == Self.partBytes }) ?? true else { return }
        try access.rows.remove(overflow.keys(range))
    }

    private func keys(_ range: KeyRange) -> KeyRange {
        KeyRange(
            start: prefix.followed(by: range.start), end: range.end.map(prefix.followed) ?? KeyRange(prefix: prefix).end
        )
    }

    // MARK: Large values

    private var isOfContents: Bool { prefix.readableBytesView.first == RowAccess.Area.contents.rawValue }

    var overflow: Section { access[.overflow][prefix] }

    func key(ofPart part: UInt16, of key: ByteBuffer) -> ByteBuffer {
        overflow[key][ByteBuffer(integer: part)].prefix
    }

    private func whole(_ first: ByteBuffer, of key: ByteBuffer) throws(GroupFailure) -> ByteBuffer {
        guard first.readableBytes == Self.partBytes else {
            // A short member is in its row's key.
            let byteCount = max(first.readableBytes, key.readableBytes)
            if byteCount > access.limits.valueBytes, isOfContents { access.noteStored(byteCount) }
            return first
        }
        var value: ByteBuffer = first
        for part in UInt16.min... {
            try access.spend(Self.nearRows)
            guard let bytes = try access.rows.value(for: self.key(ofPart: part, of: key)) else { break }
            value.writeImmutableBuffer(bytes)
        }
        access.noteStored(value.readableBytes)
        return value
    }

    /// Writes only the parts that differ.
    private func setOverflow(of key: ByteBuffer, to bytes: ByteBuffer) throws {
        for part in UInt16.min... {
            let (key, new): (ByteBuffer, ByteBuffer) = (
                self.key(ofPart: part, of: key), bytes.dropping(Int(part) * Self.partBytes).first(Self.partBytes)
            )
            if new.readableBytes == 0 {
                guard try access.rows.remove(key) != nil else { return }
            } else if try access.rows.value(for: key) != new {
                try access.rows.set(key, to: new)
            }
        }
    }
}
