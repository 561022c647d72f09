import ClusterArchive
import CommandSupport
import FoundationEssentials
import Standby
import StateMachines

/// What a follower prints about its standby.
struct FollowReport: Encodable {
    enum State: String, Encodable {
        /// The standby has not begun its first point.
        case starting
        /// It loads all parts.
        case copying
        case following
        case stalled
        case promoted
    }

    let state: State
    /// The last point that was applied whole, the time until which the source had its state, and the age of that.
    let point: Int?
    let instant: String?
    let lagSeconds: UInt64?
    let applying: Int?
    /// The part that is being checked or loaded, and the bytes of the archive that are left of all parts.
    let part: String?
    let remainingBytes: Int?
    let archiveIsPartial: Bool
    let problem: String?

    init(_ status: StandbyFollower.Status) {
        let record = status.record
        let time: UInt64? = record?.reached == nil ? nil : record?.holdsUntil
        let load = status.progress.flatMap { $0.remainingBytes > 0 ? $0 : nil }
        point = record?.reached?.number
        instant = time.map { Timestamp(milliseconds: $0).rfc3339 }
        lagSeconds = time.map { (max(status.time, $0) - $0) / 1000 }
        applying = record?.applying?.number
        part = load?.title
        remainingBytes = load?.remainingBytes
        archiveIsPartial = status.isArchivePartial
        problem = status.trouble?.description
        if record?.isPromoted == true {
            state = .promoted
        } else if status.trouble != nil {
            state = .stalled
        } else {
            state = time != nil ? .following : record?.applying != nil ? .copying : .starting
        }
    }

    var line: String {
        guard state != .promoted else { return "promoted: the cluster does not follow the archive any more\n" }
        var clauses: [String] = ["the standby has no whole point yet"]
        if let point, let instant, let lagSeconds {
            clauses = ["point \(point), the state of \(instant), lag \(Quantity.seconds(Double(lagSeconds)))"]
        }
        if let part, let remainingBytes {
            let work = applying == nil ? "checking" : "loading"
            clauses.append("\(work) \(part), \(Quantity.bytes(UInt64(remainingBytes))) left in all")
        }
        if archiveIsPartial { clauses.append("the archive's newest point is partial") }
        if let problem { clauses.append("trying again, because \(problem)") }
        return "\(state.rawValue): \(clauses.joined(separator: "; "))\n"
    }

    var jsonLine: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: (try? encoder.encode(self)) ?? Data(), as: UTF8.self) + "\n"
    }
}

/// Decides when a follower prints a line: once in each interval, and for each other state in it.
struct FollowLog {
    private let interval: Duration
    private var end: ContinuousClock.Instant?
    private var printed: Set<FollowReport.State> = []

    init(interval: Duration) {
        self.interval = interval
    }

    mutating func admits(_ state: FollowReport.State, at now: ContinuousClock.Instant) -> Bool {
        if end.map({ $0 <= now }) ?? true {
            end = now + interval
            printed = []
        }
        guard printed.insert(state).inserted else { return false }
        // The end of a stall is news too.
        if state == .stalled { printed = [.stalled] }
        return true
    }
}
