import TableEngine
import TableItems

/// A place in a stream, as 21 digits. An even number is that of a record, and the next one that of the gap after it.
///
/// A shard starts at a gap. So reading at its start succeeds, and reading at the last trimmed record does not.
package struct SequenceNumber {
    /// It avoids leading zeros, which consumers lose when they convert numbers.
    private static let base: UInt128 = 100_000_000_000_000_000_000

    private let offset: UInt128

    package init(ofRecordAt position: UInt64) { offset = 2 * UInt128(position) }

    package init(ofGapAfter position: UInt64) { offset = 2 * UInt128(position) + 1 }

    package init?(text: String) {
        guard let number = UInt128(text), number > Self.base, (number - Self.base) / 2 <= UInt128(UInt64.max) else {
            return nil
        }
        offset = number - Self.base
    }

    init(_ member: Parameter) throws(TableError) {
        let text = try member.text(21...40)
        guard let number = SequenceNumber(text: text) else {
            throw .validation("Invalid \(member.name): \(text) is not a sequence number of this stream")
        }
        self = number
    }

    /// The position of the record, or of that before the gap.
    package var position: UInt64 { UInt64(offset / 2) }
    package var text: String { String(Self.base + offset) }
    var inclusiveStart: StreamRequest.Start { .after(position: UInt64((offset - 1) / 2)) }
    var exclusiveStart: StreamRequest.Start { .after(position: position) }
}
