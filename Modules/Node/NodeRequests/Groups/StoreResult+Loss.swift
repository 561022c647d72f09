import Hashing
import Ring
import RowGroups
import StateMachines

extension StoreResult {
    /// Returns the result of a call as its group has to see it. A head that is absent from a lost partition is lost.
    ///
    /// - Parameter ring: The latest one when the response has arrived, because the request may have met a later view.
    package func mindingLoss(after call: StoreCall, of group: ByteBuffer, in ring: @autoclosure () -> HashRing)
        -> StoreResult
    {
        guard case .readHead = call, case .read(nil) = self, case let ring = ring(), let lost = ring.lostPartitions
        else {
            return self
        }
        let token: Token = ring.tokenSpace.token(of: GroupKeys.standard.head(of: group))
        return lost.contains(ring.partition(of: token)) ? .headIsLost : self
    }
}
