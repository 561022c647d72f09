import Coordinator
import GroupSnapshots
import KeyQueries

typealias SourceCompletion<Value> = (Result<Value, SourceFailure>) -> Void

/// Why the cluster does not give rows of a part. Unlike a failure of the bucket, it does not end the point.
struct SourceFailure: Error {
    enum Kind {
        case unavailable
        /// The changes since the last point cannot be found any more.
        case missedChanges
        case damaged
    }

    let kind: Kind
    let reason: String
}

extension SourceFailure {
    init(_ failure: SnapshotFailure) {
        switch failure.kind {
        case .lostPin: self.init(kind: .missedChanges, reason: failure.description)
        case .damaged: self.init(kind: .damaged, reason: failure.description)
        case .unavailable, .superseded, .refused: self.init(kind: .unavailable, reason: failure.description)
        }
    }

    /// Converts an answer that is not the expected page.
    init(_ answer: QueryAnswer) {
        switch answer {
        case .resync(let reason): self.init(kind: .missedChanges, reason: reason)
        case .failed(let failure): self.init(kind: .unavailable, reason: failure.description)
        case .range, .changes, .key: self.init(kind: .unavailable, reason: "the answer does not fit its question")
        }
    }
}
