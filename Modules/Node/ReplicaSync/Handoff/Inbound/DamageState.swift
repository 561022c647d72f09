import Ring
import StateMachines

/// What damage a member's store has, and whether it heals by itself. A store without damage has no state.
///
/// ```
///          a start cannot read its log ──────────► unread ─────► a start that can, or the member is removed
///          a read fails during a handover ───────► stranded ───► a read succeeds, or the member is removed
///   none ─ records are damaged or lost ──► restoring ──────────► none
///                                            │ every other holder was read, and that was not enough
///                                            ├─ keys unknown ──► lost ──────► other holders heal, or --accept-loss
///                                            └─ keys known ────► damaged ───► the keys are written again, or given up
/// ```
/// The raw values are those on the wire.
package enum DamageState: UInt8, CaseIterable, Sendable {
    /// The copies of other holders are being merged.
    case restoring = 1
    /// The start could not read a part of the log.
    case unread
    /// Records of unknown keys are lost, and too few other holders have intact copies to rule out that any is missing.
    case lost
    /// Records of known keys are damaged, and no other holder has them.
    case damaged
    /// The disk fails to read records that their owners lack.
    case stranded

    /// How far the copies of other holders have been merged into the damaged partitions.
    package enum Repair: Sendable {
        /// No partition waits for that.
        case idle
        /// Some holder has not been read yet.
        case running
        /// All were read, but too few of their copies were intact.
        case exhausted
    }

    /// Returns the state that needs an operator most, or `nil` if nothing is damaged.
    package init?(
        hasUnreadLog: Bool, mayLackRecords: Bool, hasDamagedRecords: Bool, failsToHandOver: Bool, repair: Repair
    ) {
        if hasUnreadLog {
            self = .unread
        } else if mayLackRecords {
            self = repair == .exhausted ? .lost : .restoring
        } else if failsToHandOver {
            self = .stranded
        } else if hasDamagedRecords {
            self = repair == .running ? .restoring : .damaged
        } else {
            return nil
        }
    }

    /// Returns a sentence about a member in this state: what is wrong, what that stops, and the way out.
    package func explanation(of name: String) -> String {
        switch self {
        case .restoring:
            "\(name) has damaged records, and restores them from the other holders as far as it can reach them"
        case .unread:
            "\(name) could not read a part of its log when it started, so tombstones are not reaped, and it cannot "
                + "leave: restart it; if its disk still fails, start it with a new disk and --replace, or remove it"
        case .lost:
            "\(name) has damaged records of unknown keys, and too few intact copies exist to restore them, so reads of "
                + "absent keys and atomic operations may fail, and tombstones, joins and backups wait: restore the archive "
                + "or a backup if you have one, and give up the rest with toystore repair --accept-loss"
        case .damaged:
            "\(name) has damaged records that no other member has restored, so their keys may fail, and joins and "
                + "leaves wait for them: if that lasts, toystore repair --lost names them; restore the archive or a backup, "
                + "write the keys again, or give them up with toystore repair --accept-loss"
        case .stranded:
            "\(name) cannot hand over records that its disk fails to read, so it keeps their partitions, and cannot "
                + "leave: if that lasts, start it with a new disk and --replace, or remove it"
        }
    }
}

extension InboundTransfer {
    /// How far the damaged partitions have been restored; O(partitions × sources).
    package var repair: DamageState.Repair {
        guard !damaged.isEmpty else { return .idle }
        guard let view, claims.claimable.intersection(damaged).isEmpty else { return .running }
        let isExhausted = damaged.allSatisfy { partition in
            view.holders(of: partition).allSatisfy { holder in
                holder == view.own || pulls.sources.contains { $0.node == holder && $0.done.contains(partition) }
            }
        }
        return isExhausted ? .exhausted : .running
    }
}
