import Causality
import Coordinator
import ReplicaHandoff
import RowGroups
import StateMachines

/// Judges what each replica reports of a page whose strict read has failed.
///
/// Such a read does not count damaged copies, so it cannot tell a page that is damaged everywhere from owners that are
/// down. It also needs a majority, although any one copy will do.
package struct PageSearch: Sendable {
    package let key: ByteBuffer
    private let isFromAll: Bool
    private let failure: StoreResult

    /// Returns `nil` unless a search can improve the response to a call.
    package init?(after response: KeyResponse, to call: StoreCall, of group: ByteBuffer) {
        guard case .readPage(let name, let isFromAll) = call else { return nil }
        switch response {
        case .failed(.storage), .failed(.unavailable): failure = GroupKeys.standard.result(of: response)
        default: return nil
        }
        key = GroupKeys.standard.page(name, of: group)
        self.isFromAll = isFromAll
    }

    /// Returns the result of the call. A replica that has not answered has no report.
    package func result(of reports: [CopyReport?], among replicaCount: Int) -> StoreResult {
        var lacking: Int = 0
        for case .described(let entries, _, _, _)? in reports {
            if let page = entries.first(where: { $0.key == key }).flatMap({ GroupKeys.value(of: $0.object) }) {
                return .read(page)
            }
            lacking += 1
        }
        return lacking >= (isFromAll ? replicaCount : replicaCount / 2 + 1) ? .read(nil) : failure
    }
}
