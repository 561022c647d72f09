import RowGroups
import StateMachines
import TableItems

/// A program that pins a group, or reads a pin.
protocol SnapshotStep: Packable {
    associatedtype Answer: Packable

    static var kind: SnapshotProgram.Kind { get }

    func run(on rows: GroupRows) throws(GroupFailure) -> Answer
}

extension SnapshotStep {
    func request(isRead: Bool) -> GroupRequest {
        var program = ByteBuffer(integer: SnapshotProgram.tag)
        program.pack(Self.kind, self)
        return GroupRequest(program: program, isRead: isRead)
    }

    func send(
        to group: ByteBuffer, through port: any GroupPort, isRead: Bool = true,
        then next: @escaping SnapshotCompletion<Answer>
    ) {
        port.perform(request(isRead: isRead), on: group) { next(Self.answer(in: $0, of: group)) }
    }

    private static func answer(in outcome: GroupOutcome, of group: ByteBuffer) -> Result<Answer, SnapshotFailure> {
        switch outcome {
        case .done(let output):
            if let answer = try? Answer(packed: output) { return .success(answer) }
            return .failure(
                SnapshotFailure(kind: .refused, group: group, reason: "the runner's answer does not fit its question"))
        case .notApplied(let failure):
            return .failure(SnapshotFailure(failure, in: group))
        case .unknown(let failure):
            return .failure(SnapshotFailure(kind: .unavailable, group: group, reason: failure.reason))
        }
    }
}
