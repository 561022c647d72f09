import ArgumentParser
import CommandSupport
import StateMachines

/// The options that choose the point of an archive.
package struct PointOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The time to go back to: in RFC 3339, or an age such as 10m. (default: the latest point)",
            valueName: "time"),
        transform: PastTime.parse)
    var at: PastTime?
    @Option(
        help: ArgumentHelp("With --table: restore what CreateBackup has kept under this name or ID.", valueName: "name")
    )
    var namedBackup: String?

    package init() {}

    package var isUnused: Bool { at == nil && namedBackup == nil }

    package func check(with selection: PartSelection) throws(CommandFailure) {
        guard namedBackup == nil || at == nil && selection.table.count == 1 && selection.atomicDb.isEmpty else {
            throw CommandFailure(.usage, "--named-backup needs exactly one --table, and takes no --at or --atomic-db.")
        }
    }
}

/// The value of `--at`, in milliseconds.
enum PastTime: Equatable {
    case since1970(UInt64)
    case age(UInt64)

    static func parse(_ text: String) throws -> PastTime {
        if let age = DurationText.duration(text) {
            return .age(UInt64(clamping: age.attoseconds / 1_000_000_000_000_000))
        }
        if let time = milliseconds(rfc3339: text) { return .since1970(time) }
        throw ValidationError(
            "“\(text)” is not a time: give an age with s, m, h or d, or a time with its zone, such as "
                + "2027-01-31T09:30:00Z or 2027-01-31T10:30:00+01:00.")
    }

    func milliseconds(at now: UInt64) -> UInt64 {
        switch self {
        case .since1970(let time): time
        case .age(let age): now - min(age, now)
        }
    }

    /// Reads any offset and any fraction, as `date --rfc-3339` prints them.
    private static func milliseconds(rfc3339 text: String) -> UInt64? {
        let form = #/([0-9-]{10})[T ]([0-9:]{8})(?:\.([0-9]+))?(?:Z|([+-])([0-9:]{5}))/#
        guard let (_, day, clock, fraction, sign, zone) = text.uppercased().wholeMatch(of: form)?.output else {
            return nil
        }
        let digits: Substring = "\(fraction ?? "")000".prefix(3)
        guard let local = Timestamp.milliseconds(rfc3339: "\(day)T\(clock).\(digits)Z"),
            let offset = Timestamp.milliseconds(rfc3339: "1970-01-01T\(zone ?? "00:00"):00Z")
        else { return nil }
        return sign == "-" ? local + offset : local - min(offset, local)
    }
}
