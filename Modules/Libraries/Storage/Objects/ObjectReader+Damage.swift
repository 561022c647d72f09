import StateMachines
import Synchronization

/// What handovers and the status need to know about damage.
extension ObjectReader {
    /// Whether the disk failed to read a part of the log at the start. Only another start can find the records in it.
    package var hasUnreadLog: Bool { engine.recovery.isPartial }

    /// Returns the entries of objects without those that are known to be damaged. Never touches the disk.
    package func withoutKnownDamage(_ entries: [IndexEntry]) -> [IndexEntry] {
        logEngine?.withoutKnownDamage(entries) ?? entries
    }

    /// Returns the first plain keys whose only records are known to be damaged, and still cannot be read.
    package func damagedKeys(limit: Int) -> [IndexEntry] {
        (logEngine?.openTokensWithKnownDamage(limit: limit) ?? []).compactMap { token in
            let found: [IndexEntry] = entries(of: token)
            // A bad sector may have become readable again.
            guard found.count == 1, !isOfHead(token), let records = try? engine.read(found, in: .objects),
                records[0] == nil
            else {
                return nil
            }
            return found[0]
        }
    }

    /// Returns whether a token is that of a group's head, whose key may be damaged.
    func isOfHead(_ token: UInt64) -> Bool { shared.headTokens.withLock { $0.contains(token) } }

    /// Returns the key of a damaged record, if it is intact or the start has found it out.
    package func key(ofDamaged entry: IndexEntry) -> ByteBuffer? {
        key(of: entry) ?? engine.recovery.lost.first { $0.space == .objects && $0.token == entry.token }?.key
    }

    /// Returns whether a token has one object, with a value, in a segment without known damage. Never touches the disk.
    package func hasSoundValue(at token: UInt64) -> Bool {
        guard !isSuspended, entries(of: token).contains(where: { !$0.isDeleted }) else { return false }
        return logEngine.map { $0.hash(ofSoundObjectAt: token) != nil } ?? true
    }

    /// Reads a record, and returns whether its bytes do not match their checks. Unlike one that the disk fails to read,
    /// such a record will never be of use again.
    package func isDestroyed(_ entry: IndexEntry, in space: Space = .objects) -> Bool {
        guard let records = try? engine.read([entry], in: space), records[0] == nil else { return false }
        return engine.holds(entry.sequence, of: entry.token, in: space) && !engine.isGivenUp(entry, in: space)
    }
}
