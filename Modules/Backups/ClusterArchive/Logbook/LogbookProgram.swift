import GroupSnapshots
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// The programs of the logbook's group. They do not decode rows, so a runner serves the records of any release.
///
///     0 · ranges
///     1 · a write
package enum LogbookProgram {
    case read([KeyRange])
    case write(LogbookWrite)

    package static func run(_ program: ByteBuffer, on rows: GroupRows) throws(GroupFailure) -> ProgramEnd {
        switch try? Self(packed: program) {
        case .read(let ranges)?:
            var found: [ChangedRow] = []
            for range in ranges {
                found += try rows.rows(in: range, limit: .max).map { ChangedRow(key: $0.key, value: $0.value) }
            }
            return ProgramEnd(found.packed)
        case .write(let write)?:
            var end = ProgramEnd(try write.apply(to: rows).packed)
            // The archive must go on while disks are full. Only writes with a quota make the logbook grow.
            if write.quota == nil { end.purpose = .work(jobs: 0) }
            return end
        case nil:
            throw GroupFailure(.invalid, "the node that runs the logbook cannot read the request: upgrade it")
        }
    }
}

/// A compare-and-swap of some rows of the logbook.
package struct LogbookWrite: Sendable {
    /// The numbers travel between nodes.
    package enum Answer: Int, Sendable, Packable {
        case applied = 0
        case conflict = 1
        case overQuota = 2
    }

    /// A range that must have fewer rows than a limit before the write.
    package struct Quota: Sendable {
        let range: KeyRange
        let limit: Int

        package init(_ range: KeyRange, limit: Int) {
            self.range = range
            self.limit = limit
        }
    }

    package var quota: Quota?
    /// The ranges that are removed first. All keys can be removed even if the group is damaged.
    var cleared: [KeyRange] = []
    private var expected: [ChangedRow] = []
    private var changes: [ChangedRow] = []

    package init() {}

    package mutating func expect(_ key: ByteBuffer, toBe value: ByteBuffer?) {
        expected.append(ChangedRow(key: key, value: value))
    }

    /// Sets a row, or with `nil` removes it. A row that already has the value is not written.
    package mutating func set(_ key: ByteBuffer, to value: ByteBuffer?) {
        changes.append(ChangedRow(key: key, value: value))
    }

    fileprivate func apply(to rows: GroupRows) throws(GroupFailure) -> Answer {
        for row in expected {
            guard try rows.value(for: row.key) == row.value else { return .conflict }
        }
        if let quota, try rows.count(in: quota.range) >= quota.limit { return .overQuota }
        for range in cleared {
            if range == .all { try rows.clear() } else { try rows.remove(range) }
        }
        for row in changes {
            guard try rows.value(for: row.key) != row.value else { continue }
            if let value = row.value { try rows.set(row.key, to: value) } else { try rows.remove(row.key) }
        }
        return .applied
    }
}

extension LogbookProgram: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = .read(try buffer.unpack())
        case 1: self = .write(try buffer.unpack())
        default: throw .invalid("kind of a program")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .read(let ranges): buffer.pack(0, ranges)
        case .write(let write): buffer.pack(1, write)
        }
    }
}

extension LogbookWrite: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        expected = try buffer.unpack()
        quota = try buffer.unpack()
        cleared = try buffer.unpack()
        changes = try buffer.unpack()
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(expected, quota, cleared, changes) }
}

extension LogbookWrite.Quota: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(buffer.unpack(), limit: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(range, limit) }
}
