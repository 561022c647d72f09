import ClusterArchive
import GroupSnapshots
import RedisCommands
import RowGroups
import Standby
import StateMachines

extension ApplyPort {
    /// Surveys a database for any driver. `ClusterArchive` cannot, because it does not know what the rows mean.
    package func countKeys(inDatabase number: Int, then next: @escaping (Result<Int, GroupFailure>) -> Void) {
        let survey = GroupRequest(program: CopyRequest(.survey, in: number).encoded, isRead: true)
        perform(survey, on: databases[number]) { outcome in
            switch outcome {
            case .done(let output):
                guard let answer = try? CopyAnswer(decoding: output) else {
                    return next(.failure(GroupFailure(.invalid, "the survey of database \(number) is malformed")))
                }
                next(.success(answer.keyCount))
            case .notApplied(let failure), .unknown(let failure):
                next(.failure(failure))
            }
        }
    }
}
