/// What is known about damage in one segment.
///
/// ```
///               a check fails          compaction has saved the intact records
///   sound ───────────────────► damaged ──────────────┬──────────────► kept ───────────┐ the others are replaced
///     │                                              │ bad sectors                    ▼
///     ├── a read fails, and compaction follows ──────┴──────────────► givenUp ────► deleted
///     │                                                                 ▲  │ a read succeeds
///     │ at a start                                         compaction   │  ▼
///     ├── a key cannot be read ──► unresolved                        readableAgain
///     │                                │ a check fails
///     └── records cannot be read ──► unread
/// ```
/// The manifest has only ``isDamaged``, so each start begins with `sound` or `damaged`.
enum SegmentCondition: Equatable, Sendable {
    /// No damage was found.
    case sound
    /// It may hold records that are not in the index, and is compacted first.
    case damaged
    /// It was compacted, and stays until its damaged live records are replaced.
    case kept
    /// The same, for records that the disk fails to read.
    case givenUp
    /// A record that was given up has turned out to be intact, so it is compacted again.
    case readableAgain
    /// The start could not read the key of a record that a drop may have removed.
    case unresolved
    /// The start could not read a part of it. If it `isOpenEnded`, it was being written when the last process ended,
    /// and its end is not known.
    case unread(isOpenEnded: Bool)

    /// Whether it may hold records that are not in the index.
    var isDamaged: Bool { self != .sound && self != .unresolved }

    /// Whether all live records that are left in it are damaged.
    var keepsDamage: Bool { self == .kept || self == .givenUp }

    /// Whether a record that the disk fails to read counts as damaged.
    var hasBadSectors: Bool { self == .givenUp || self == .readableAgain }

    /// Whether compaction leaves it alone, because the next start may find other records in it than this one has.
    var awaitsStart: Bool {
        switch self {
        case .unresolved, .unread: true
        case .sound, .damaged, .kept, .givenUp, .readableAgain: false
        }
    }

    /// Notes that bytes do not match their checks.
    mutating func noteDamage() {
        if self == .sound { self = .damaged }
        if self == .unresolved { self = .unread(isOpenEnded: false) }
    }

    /// Notes that the start could not read a key.
    mutating func noteUnreadKey() {
        if self == .sound { self = .unresolved }
        if self == .damaged { self = .unread(isOpenEnded: false) }
    }
}
