import RowGroups
import StateMachines

/// What a visit of the upkeep has done in a database, where it removes some of what has expired.
package struct DatabaseVisit {
    package let result: VisitResult
    /// The notifications to publish.
    package let messages: [StepOutput.Message]

    package static func request(for database: Int) -> GroupRequest {
        var program = ByteBuffer()
        DatabaseStep(.expire, in: database).encode(into: &program)
        return GroupRequest(program: program, isRead: true)
    }

    package init(_ outcome: GroupOutcome) {
        let output: StepOutput? =
            if case .done(let bytes) = outcome { try? StepOutput.all(in: bytes).first } else { nil }
        messages = output?.messages ?? []
        result =
            switch output?.reply {
            case .integer(let milliseconds): .success(.milliseconds(milliseconds))
            case .null: .success(nil)
            case .error(let text): .failure(GroupFailure(.invalid, text))
            default:
                .failure(outcome.failure ?? GroupFailure(.invalid, "the runner's answer does not fit its question"))
            }
    }
}
