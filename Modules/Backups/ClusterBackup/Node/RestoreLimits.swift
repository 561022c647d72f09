import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The limits on what a restore may store under one key.
///
/// The limits of writes do not apply: each side of a partition accepts writes up to them, and replicas merge the
/// results. So a member takes any object that a store can hold. It only rejects a merge that the store could not hold.
package struct RestoreLimits: Sendable {
    /// The limits of a member, which do not depend on its settings.
    package static let ofStore: RestoreLimits = RestoreLimits(valueBytes: CausalityLimits().valueBytes)

    /// The maximum size of a key with its object, in bytes. A record has the object after a varint.
    static let entryBytes: Int = WriteBatch.valueByteLimit - ByteBuffer.varintByteLimit

    /// The maximum size of a value that the store does not have yet, in bytes.
    package let valueBytes: Int

    /// Creates limits that also reject new values above this size in bytes.
    package init(valueBytes: Int) {
        self.valueBytes = valueBytes
    }

    /// Returns the entries that a store may merge into its objects or its quarantine, and the response once it has
    /// done so. May wait for the disk.
    package func screen(
        _ entries: [TransferEntry], for space: Space, of reader: ObjectReader, in tokenSpace: TokenSpace
    ) -> (entries: [TransferEntry], response: BackupResponse) {
        var (admitted, excess) = ([TransferEntry](), [Int]())
        var keys: Set<ByteBuffer> = []
        for (index, entry) in entries.enumerated() {
            let token = tokenSpace.token(of: entry.key).value
            // A backup has each key once. A second entry would be checked without the first.
            if keys.insert(entry.key).inserted, allows(entry, on: reader.copy(of: entry.key, token: token, in: space)) {
                admitted.append(entry)
            } else {
                excess.append(index)
            }
        }
        return (admitted, excess.isEmpty ? .done : .overLimit(excess))
    }

    private func allows(_ entry: TransferEntry, on stored: Object) -> Bool {
        guard !ClosedKeys.contains(entry.key) else { return false }
        var merged = stored
        merged.merge(entry.object)
        guard merged.fitsRecord else { return false }
        return merged.siblings.allSatisfy { sibling in
            guard case .value(let bytes, _) = sibling.content else { return true }
            return bytes.readableBytes <= valueBytes || stored.siblings.contains(sibling)
        }
    }
}

extension ObjectReader {
    /// Returns the object that a merge would add to. It is empty if the store does not have one that it can read.
    fileprivate func copy(of key: ByteBuffer, token: UInt64, in space: Space) -> Object {
        let copies = try? objects(of: page(of: space, tokens: token...token, limit: 64).entries, in: space)
        return copies?.compactMap(\.self).last { $0.key == key }?.object ?? Object()
    }
}
