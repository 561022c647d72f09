import Causality
import Coordinator
import ReplicaSync
import RowGroups
import StateMachines

/// Judges what each replica reports of a page or a head whose strict read has failed.
///
/// Such a read does not count damaged copies, so it cannot tell a page that is damaged everywhere from owners that are
/// down. It also needs a majority, although any one copy of a page will do.
package struct PageSearch: Sendable {
    package let key: ByteBuffer
    private let call: StoreCall
    private let failure: StoreResult

    /// Returns `nil` unless a search can improve the response to a call.
    package init?(after response: KeyResponse, to call: StoreCall, of group: ByteBuffer) {
        switch response {
        case .failed(.storage), .failed(.unavailable): failure = GroupKeys.standard.result(of: response)
        default: return nil
        }
        switch call {
        case .readPage(let name, _): key = GroupKeys.standard.page(name, of: group)
        case .readHead: key = GroupKeys.standard.head(of: group)
        default: return nil
        }
        self.call = call
    }

    /// Returns the result of the call. A replica that has not answered has no report.
    package func result(of reports: [CopyReport?], among replicaCount: Int) -> StoreResult {
        var lacking: Int = 0
        var damaged: Int = 0
        for case .described(let entries, let isDamaged, _, _)? in reports {
            if let copy = entries.first(where: { $0.key == key }) {
                // Repair brings any copy of a head to the other owners.
                guard case .readPage = call else { return failure }
                if let page = GroupKeys.value(of: copy.object) { return .read(page) }
            }
            lacking += 1
            if isDamaged { damaged += 1 }
        }
        guard case .readPage(_, let isFromAll) = call else {
            // A majority without damage shows that there was no head.
            return lacking >= replicaCount && 2 * damaged >= replicaCount ? .headIsLost : failure
        }
        return lacking >= (isFromAll ? replicaCount : replicaCount / 2 + 1) ? .read(nil) : failure
    }
}
