import StateMachines

/// Decides whether a cluster is healthy, for `toystore status --check`, the dashboard and the metrics.
package enum ClusterHealth {
    /// The maximum number of problems of one kind.
    static let kindLimit = 8

    /// Returns what keeps a cluster from serving, or from making progress, the most urgent first. The result is empty
    /// if the cluster is healthy.
    ///
    /// - Parameters:
    ///   - known: A problem that follows from the ring.
    ///   - expectsAnswers: Whether all members were asked for their reports. Otherwise the result has only what the
    ///     node that made the status knows by itself.
    package static func problems(
        in status: ClusterStatus, besides known: HealthProblem? = nil, expectsAnswers: Bool = true
    ) -> [HealthProblem] {
        let members = status.members.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
        let present = members.filter(\.isPresent)
        var all = members.flatMap { $0.problems ?? [] }
        if !status.absences.isEmpty {
            // The other members would repeat it.
            all.removeAll { [.unreachable, .catchup].contains(HealthProblem.Kind(rawValue: $0.kind)) }
            all += status.absences.map { HealthProblem(.unreachable, $0) }
        } else if expectsAnswers, let late = status.absentMembers {
            all.append(HealthProblem(.unreachable, late))
        }
        if !present.contains(where: { $0.state == "up" || $0.state == "joining" }) {
            all.append(HealthProblem(.quorum, Wording.noMemberRemains))
        }
        all += present.compactMap(unfinishedChange(of:)) + [known].compactMap(\.self)
        return ordered(all)
    }

    private static func unfinishedChange(of member: MemberStatus) -> HealthProblem? {
        guard member.heldBack != true else {
            return HealthProblem(.stuck, "the departure of \(member.name) is held back, and toystore status says why")
        }
        // A member that is down is reported as that.
        guard !member.isSettled, member.reachable else { return nil }
        let work =
            switch member.state {
            case "joining", "leaving": "is \(member.state)"
            default: member.missing > 0 ? "is receiving partitions" : "is handing over partitions"
            }
        return HealthProblem(.moving, "\(member.name) \(work): toystore wait shows the progress")
    }

    /// Sorts problems by their kinds, unknown ones first, and leaves out repetitions and those beyond the limit.
    private static func ordered(_ problems: [HealthProblem]) -> [HealthProblem] {
        var seen: Set<HealthProblem> = []
        let byKind = Dictionary(grouping: problems.filter { seen.insert($0).inserted }, by: \.kind)
        let known = HealthProblem.Kind.allCases.map(\.rawValue)
        return (byKind.keys.filter { !known.contains($0) }.sorted() + known).flatMap { kind -> [HealthProblem] in
            let all = byKind[kind] ?? []
            guard all.count > kindLimit else { return all }
            let rest = "and \(all.count - kindLimit + 1) more problems of the kind \(kind)"
            return all.prefix(kindLimit - 1) + [HealthProblem(kind: kind, message: rest)]
        }
    }
}

extension HealthProblem {
    /// Returns the problem of a member with values that are not served until an operator decides.
    package static func quarantine(of count: Int, at name: String, address: String) -> HealthProblem {
        HealthProblem(
            .quarantine,
            "\(name) has \(Wording.count(count, "key")) in its quarantine: toystore quarantine --node \(address)")
    }
}

extension Wording {
    package static let noMemberRemains =
        "no member remains to own the data: start new nodes with empty directories and --seed"
}

extension MemberStatus {
    /// The number of partitions that the member owns but does not have yet.
    package var missing: Int { Self.clamped(partitionsMissing ?? 0) }

    /// Limits a number of partitions to what a ring can have, so that calculations with it cannot overflow.
    package static func clamped(_ partitions: Int) -> Int { min(max(partitions, 0), 1 << 16) }

    /// Whether the member has exactly the partitions that it owns, and stays. Equal numbers suffice if none is missing.
    package var isSettled: Bool {
        state != "joining" && state != "leaving" && missing == 0 && partitionsHeld == partitionsOwned
            && heldBack != true
    }
}

extension ClusterStatus {
    /// The present members that cannot be reached, and what to do; `nil` if there are none.
    package var silentMembers: String? { absences.isEmpty ? nil : absences.joined(separator: "; ") }

    /// The same in one sentence for whole sites, and one for the other members.
    fileprivate var absences: [String] { absences(among: members.filter(\.isPresent)) }

    private func absences(among members: [MemberStatus]) -> [String] {
        let cut: [String] = cutSites
        let down: [String] = members.filter { !$0.reachable && !cut.contains($0.zone) }.map(\.name)
        return [siteAbsence, Wording.unreachable(down)].compactMap(\.self)
    }

    /// Why a member does not take its part in all requests yet, or lacks writes of its partitions; `nil` if all do.
    package var unreadyMember: String? {
        members.lazy.flatMap { $0.problems ?? [] }.first(where: \.isAwaited)?.message
    }

    /// Why the stop of any member would be an outage, although the cluster is healthy; `nil` if it would not.
    package var lackOfSpareCopy: String? {
        let copies: Int = min(replicas, members.count { $0.state == "up" })
        guard copies < 3 else { return nil }
        return "each key has \(Wording.count(copies, "copy", "copies")), so requests that need a majority fail while a "
            + "member is stopped: \(replicas < 3 ? "" : "add members, or ")plan for an outage"
    }

    /// The admitted members that cannot be reached, or else those that have not answered; `nil` if there are none.
    /// A member that has just failed still counts as reachable for a moment.
    package var absentMembers: String? {
        // A node that waits to be admitted owns nothing.
        let needed = members.filter { $0.isPresent && $0.state != "waiting" }
        let late = needed.filter { !$0.answered }.map(\.name).sorted()
        let down: [String] = absences(among: needed)
        guard down.isEmpty else { return down.joined(separator: "; ") }
        return late.isEmpty ? nil : "no answer from \(late.joined(separator: ", "))"
    }
}
