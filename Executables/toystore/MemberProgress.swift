import ClusterMessages
import CommandSupport
import ProcessOutput
import StateMachines

/// How far a member is with the partitions that it receives or hands over.
struct MemberProgress: Equatable {
    /// The number of partitions that it has received or handed over.
    private(set) var done: Int
    /// That number, plus the partitions that are left.
    private(set) var total: Int
    /// The estimated time that is left; `nil` if it is not known.
    private(set) var secondsLeft: Double?
    /// The names of the unreachable members without which the transfers cannot continue.
    private(set) var awaited: [String]

    /// Creates a progress with these numbers of partitions.
    init(left: Int, total: Int, secondsLeft: Double? = nil, awaited: [String] = []) {
        self.total = max(total, left)
        done = self.total - left
        self.secondsLeft = secondsLeft
        self.awaited = awaited
    }

    /// Notes that nothing is left.
    mutating func finish() {
        self = MemberProgress(left: 0, total: total)
    }

    /// Raises the total to at least this number, with as many partitions left as before.
    mutating func widen(to total: Int) {
        self = MemberProgress(
            left: self.total - done, total: max(self.total, total), secondsLeft: secondsLeft, awaited: awaited)
    }

    /// The percentage, and the time left or what the member waits for.
    var text: String {
        var text = Quantity.percent(done, of: total)
        if !awaited.isEmpty {
            text += ", waiting for \(awaited.joined(separator: ", "))"
        } else if let secondsLeft {
            text += ", \(Quantity.seconds(secondsLeft)) left"
        }
        return text
    }
}

extension MemberStatus {
    var isLeaving: Bool { state == "leaving" }
    var hasLeft: Bool { state == "left" }

    /// Returns whether an operator's text is the member's name, its ID, or at least four first digits of that.
    func isNamed(_ text: String) -> Bool {
        text == name || text == id || text.utf8.count >= 4 && id.hasPrefix(text.lowercased())
    }

    /// The number of missing partitions whose data has not arrived. It is not 0 before the member has them all.
    var toReceive: Int { max(missing - Self.clamped(partitionsCopied ?? 0), min(missing, 1)) }

    /// The style in which the member's state is shown.
    var style: Screen.Style { !isPresent ? .aside : !reachable ? .bad : state == "up" && isSettled ? .good : .warning }
}

extension ClusterStatus {
    /// Returns the progress of a present member, or `nil` if it neither receives partitions nor hands them over.
    func progress(of member: MemberStatus) -> MemberProgress? {
        let isLeaving = member.isLeaving
        guard member.isPresent, isLeaving || member.state == "joining" || member.missing > 0 else { return nil }
        let left = isLeaving ? MemberStatus.clamped(member.partitionsHeld) : member.toReceive
        // A joining node may have started again since it received the first partitions.
        let total = member.state == "joining" ? member.partitionsOwned : member.partitionsToMove ?? left
        let others = transfers.filter { (isLeaving ? $0.from : $0.to) == member.id }
            .map { (id: isLeaving ? $0.to : $0.from, secondsLeft: $0.etaSeconds) }
        let silent = members.filter { $0.isPresent && !$0.reachable && $0.id != member.id }
        let running = others.filter { other in !silent.contains { $0.id == other.id } }
        // Unreachable members do not report what they have to receive, and a leaving member waits for all of them.
        let awaited = silent.filter { member in isLeaving || others.contains { $0.id == member.id } }
        return MemberProgress(
            left: left, total: MemberStatus.clamped(total), secondsLeft: running.compactMap(\.secondsLeft).max(),
            awaited: running.isEmpty ? awaited.map(\.name).sorted() : [])
    }

    /// Describes a member: `up`, `down for 40 s`, `joining 62 %, 8 s left`, `leaving 37 %, waiting for n2`.
    func state(of member: MemberStatus) -> String {
        guard member.isPresent else { return member.state }
        guard member.reachable else {
            let down = "down" + (member.downSeconds.map { " for \(Quantity.seconds(Double($0)))" } ?? "")
            return member.state == "up" ? down : "\(down), \(member.state)"
        }
        guard let progress = progress(of: member) else { return member.state }
        return "\(member.state == "up" ? "up, receiving" : member.state) \(progress.text)"
    }

    /// What keeps members from having exactly the partitions that they own, or from leaving; `nil` if nothing does.
    var unfinishedWork: String? {
        let present = members.filter(\.isPresent).sorted { $0.name < $1.name }
        guard !present.allSatisfy(\.isSettled) else { return nil }
        var work = present.filter { $0.reachable && progress(of: $0) != nil }.map { "\($0.name) is \(state(of: $0))" }
        if work.count > Self.listLimit {
            work = Array(work.prefix(Self.listLimit)) + ["and \(Wording.count(work.count - Self.listLimit, "other"))"]
        }
        work += present.filter { $0.heldBack == true }.prefix(Self.listLimit).map {
            "the departure of \($0.name) is held back, and toystore status says why"
        }
        if work.isEmpty { work = ["former owners still hand over their partitions"] }
        return (work + [silentMembers].compactMap(\.self)).joined(separator: "; ")
    }

    /// The maximum number of members to list when all of them move partitions.
    static let listLimit = 8
}
