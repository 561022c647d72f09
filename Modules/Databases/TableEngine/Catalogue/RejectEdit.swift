import RowGroups
import StateMachines
import TableItems

/// Makes the rejection of a change final for its other tries. If one of them has a receipt, it returns that instead.
struct RejectEdit: Step {
    static let kind: StepKind = .rejectEdit
    static let isRead: Bool = false

    let request: RequestName
    let error: TableError

    func run(in context: StepContext) throws(GroupFailure) -> Receipt? {
        if let receipt = try context.receipts.receipt(of: request) { return receipt }
        try context.receipts.add(rejection: [.rejected(error)], of: request)
        return nil
    }
}

extension RejectEdit {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (request, error) = try (buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(request, error) }
}
