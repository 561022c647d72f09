import Causality
import Hashing
public import ReplicaHandoff
public import Ring
import StateMachines
public import Storage
import WireFormat

/// The limits on what a restore may store under one key.
///
/// Copies from peers are exempt from the limits of writes, but any client can send a restore. The limits apply to the
/// result of the merge, so that many small requests cannot add up. As with writes, an object that is beyond a limit
/// already may change, but not grow.
public struct RestoreLimits: Sendable {
    /// The maximum size of a key with its object, in bytes. It leaves room in a frame for the rest of a request.
    static let entryBytes = FrameHeader.defaultLengthLimit - (1 << 20)
    /// The maximum number of siblings. Each coordinator checks only its own copy, so a genuine object can have more
    /// than one of them allows.
    static let siblings = 4 * SiblingLimits().siblings

    private let valueBytes: Int

    /// Creates the limits of a node whose clients may write values of this size in bytes.
    public init(valueBytes: Int) {
        self.valueBytes = valueBytes
    }

    /// Returns the entries that a store may merge into its objects or its quarantine, and the response once it has
    /// done so. May wait for the disk.
    public func screen(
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
        guard merged.siblings.count <= max(Self.siblings, stored.siblings.count),
            merged.context.entryCount <= max(SiblingLimits().contextEntries, stored.context.entryCount),
            merged.encodedByteLimit <= max(Self.entryBytes - entry.key.readableBytes, stored.encodedByteLimit)
        else { return false }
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
