import Causality
import Hashing
import Ring
import RowGroups
import StateMachines
import Storage

/// The committed head and pages of a group at this node. Any thread that may wait for the disk can read them.
package struct StoredGroup {
    typealias Address = (token: UInt64, key: ByteBuffer)

    let name: ByteBuffer
    let headAddress: Address
    private let reader: ObjectReader
    private let tokenSpace: TokenSpace

    package init(_ name: ByteBuffer, in reader: ObjectReader, tokenSpace: TokenSpace) {
        let key = GroupKeys.standard.head(of: name)
        self.name = name
        self.reader = reader
        self.tokenSpace = tokenSpace
        headAddress = (tokenSpace.token(of: key).value, key)
    }

    package var head: ByteBuffer? { value(at: headAddress) }

    /// Returns the record of the `GroupKeeper`, which exists while this node is behind. A damaged one is empty.
    package func record() throws(StorageFailure) -> ByteBuffer? {
        do throws(StorageFailure) {
            return try KeptRecords.value(token: headAddress.token, key: headAddress.key, in: reader)
        } catch .damaged {
            return ByteBuffer()
        }
    }

    /// Returns a page, or the copy that was spared when it was deleted.
    package func page(_ page: PageName) -> ByteBuffer? {
        let address = self.address(of: page)
        return value(at: address) ?? (try? KeptRecords.value(token: address.token, key: address.key, in: reader))
    }

    /// Returns whether the index has a page, and no damage is known in it. It does not wait for the disk.
    package func has(_ page: PageName) -> Bool { reader.hasSoundValue(at: address(of: page).token) }

    /// Answers a request that the group does not run.
    package func answer(_ request: SalvageRequest, in view: ClusterView) -> SalvageRequest.Answer {
        let replicas = view.ring.replicas(of: tokenSpace.partition(of: headAddress.token))
        do throws(StorageFailure) {
            let kept = try record().flatMap { KeptState(head: $0, load: page) }
            return request.answer(from: kept, replicas: replicas.indices.map { view.id(of: replicas[$0]) })
        } catch {
            return .failure(GroupFailure(.unavailable, "a member cannot read its store: \(error)"))
        }
    }

    func address(of page: PageName) -> Address {
        let key = GroupKeys.standard.page(page, of: name)
        return (tokenSpace.token(of: key).value, key)
    }

    private func value(at address: Address) -> ByteBuffer? {
        (try? reader.intact(token: address.token, key: address.key)).flatMap(GroupKeys.slice)
    }
}
