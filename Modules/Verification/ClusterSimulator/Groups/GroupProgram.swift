import RowGroups
import StateMachines

/// What a simulated client asks of a group.
enum GroupProgram {
    /// Compares all rows, or some that the seed chooses, with the oracle.
    case read(seed: UInt64?)
    /// Reads, sets and removes rows and ranges.
    case change(seed: UInt64)
    /// Sets the first row.
    case give
    /// Waits for the first row, and removes it.
    case take
    /// Leaves the group without any row.
    case wipe
    /// The same, and never row by row.
    case clear
    case pin(UInt64)
    case readPin(UInt64, expecting: ModelRows)
    case release(UInt64)
    case beginDraft(UInt64)
    /// Writes a part of some rows into a draft.
    case fill(UInt64, ModelRows, Range<Int>)
    case install(UInt64, ModelRows)
    case snapshot(PinOracle.Step)
}

/// The rows that a group should have, as a plain array. The number of a row gives its key, and a number its value.
struct ModelRows: Equatable, CustomStringConvertible {
    static let numbers: Range<Int> = 0..<64

    var values: [UInt32?] = Array(repeating: nil, count: numbers.count)

    var description: String { "\(values.count { $0 != nil }) rows" }

    static func key(_ number: Int) -> ByteBuffer { ByteBuffer(bytes: [UInt8(number / 8), UInt8(number % 8)]) }

    static func keys(_ numbers: Range<Int>) -> KeyRange {
        KeyRange(start: key(numbers.lowerBound), end: key(numbers.upperBound))
    }

    private static func bytes(_ value: UInt32) -> ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(integer: value)
        bytes.writeRepeatingByte(0, count: value % 64 == 0 ? 300 : Int(value % 12))
        return bytes
    }

    mutating func set(_ number: Int, to value: UInt32?, in rows: GroupRows) throws(GroupFailure) {
        values[number] = value
        if let value {
            try rows.set(Self.key(number), to: Self.bytes(value))
        } else {
            try rows.remove(Self.key(number))
        }
    }

    /// Makes a random change to both.
    mutating func change(_ rows: GroupRows, using generator: inout SeededGenerator) throws(GroupFailure) {
        let range: Range<Int> = Self.range(using: &generator)
        switch generator.below(24) {
        case 0:
            try rows.remove(Self.keys(range))
            for number in range { values[number] = nil }
        case 1, 2:
            for number in range { try set(number, to: UInt32(truncatingIfNeeded: generator.next()), in: rows) }
        case 3..<9:
            try set(range.lowerBound, to: nil, in: rows)
        default:
            try set(range.lowerBound, to: UInt32(truncatingIfNeeded: generator.next()), in: rows)
        }
    }

    /// Returns whether a random scan and a lookup agree.
    func sampleMatches(_ rows: GroupRows, using generator: inout SeededGenerator) throws(GroupFailure) -> Bool {
        let range: Range<Int> = Self.range(using: &generator)
        guard try rows.value(for: Self.key(range.lowerBound)) == values[range.lowerBound].map(Self.bytes) else {
            return false
        }
        let present: [ByteBuffer] = range.filter { values[$0] != nil }.map(Self.key)
        let rank: Int = Int(generator.below(UInt64(present.count + 1)))
        guard try rows.count(in: Self.keys(range)) == present.count,
            try rows.key(in: Self.keys(range), atRank: rank) == present.dropFirst(rank).first
        else { return false }
        return try matches(rows, in: range, isReversed: generator.chance(1, in: 2), limit: 1 << generator.below(5))
    }

    func matches(
        _ rows: GroupRows, in range: Range<Int> = numbers, isReversed: Bool = false, limit: Int = .max
    ) throws(GroupFailure) -> Bool {
        let all: [GroupRows.Row] = range.compactMap { number in
            values[number].map { (Self.key(number), Self.bytes($0)) }
        }
        return try rows.rows(in: Self.keys(range), isReversed: isReversed, limit: limit)
            .elementsEqual((isReversed ? all.reversed() : all).prefix(limit), by: ==)
    }

    /// Returns the rows that differ from those of another model, with `nil` for a removed one.
    func changes(since old: ModelRows, in range: Range<Int>) -> [(key: ByteBuffer, value: ByteBuffer?)] {
        range.filter { values[$0] != old.values[$0] }.map { (Self.key($0), values[$0].map(Self.bytes)) }
    }

    static func range(using generator: inout SeededGenerator) -> Range<Int> {
        let first: Int = Int(generator.below(UInt64(numbers.count)))
        return first..<first + 1 + Int(generator.below(UInt64(numbers.count - first)))
    }
}
