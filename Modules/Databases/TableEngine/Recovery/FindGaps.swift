import RowGroups
import StateMachines
import TableItems

/// Searches some pages of a group for lost ones.
struct FindGaps: Step {
    struct Answer {
        let gaps: [KeyRange]
        let next: ByteBuffer?
    }

    static let kind: StepKind = .findGaps
    static let isRead: Bool = true

    let start: ByteBuffer

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        let search = try context.rows.searchGaps(in: KeyRange(start: start, end: nil))
        return Answer(gaps: search.gaps, next: search.next)
    }
}

extension FindGaps {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { start = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(start) }
}

extension FindGaps.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(gaps: buffer.unpack(), next: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(gaps, next) }
}
