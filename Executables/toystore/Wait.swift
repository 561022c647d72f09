import ArgumentParser
import ClusterClient
import ClusterMessages
import CommandSupport
import StateMachines

/// Waits until all members answer and have the partitions that they own, and the archive has all earlier writes.
struct Wait: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Wait until all members are up, and have their data.",
        usage: "toystore wait [--members <count>] [--archive] [--at-most <duration>] [<options>]",
        discussion: """
            If a member is down, this waits until it is removed, or is back and has fetched what it has missed. The \
            standard error shows the progress, and for whom it waits. With --at-most, it also waits for a node that \
            has yet to start, and ends with 3 if it takes too long.

            A node that was just started is not a member yet. To wait for it, give the number of members to expect.

            If the cluster has an archive, this then waits until that has all writes so far. It only warns if the \
            archive has a problem, or the time is over. With --archive, it succeeds only if the archive has them.
            """)

    @Option(
        help: ArgumentHelp("How long to wait at most: 30s, 15m, 2h. (default: unlimited)", valueName: "duration"),
        transform: Parse.waitingTime)
    var atMost: Duration?
    @Option(help: ArgumentHelp("Also wait until the cluster has at least this many members.", valueName: "count"))
    var members: Int?
    @Flag(help: "Insist that the archive has all writes so far, as before a move to a standby.")
    var archive: Bool = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func validate() throws {
        guard members ?? 1 > 0 else { throw ValidationError("--members must be at least 1.") }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let deadline: ContinuousClock.Instant? = atMost.map { .now + $0 }
        let json = try await cluster.waitForTransfers(
            on: console, atMost: atMost, needsAllMembers: true, members: members ?? 0)
        let status: ClusterStatus = try NodeJSON.decode(ClusterStatus.self, from: json)
        if archive || status.archive != nil {
            try await ArchiveWait(insists: archive, deadline: deadline).run(in: cluster, on: console)
        }
        if cluster.json { try console.write(json: json) }
    }
}

extension ConnectionOptions {
    private static let interval: Duration = .milliseconds(500)

    /// Shows the progress until every member has exactly the partitions that it owns, and then what has moved, beside
    /// what was planned. Returns the last status as JSON.
    ///
    /// With `needsAllMembers`, it also waits for absent members that no transfer needs. Otherwise it names them.
    @discardableResult
    func waitForTransfers(
        on console: Console, atMost limit: Duration? = nil, needsAllMembers: Bool = false, members: Int = 0,
        planned: ChangePlan? = nil
    ) async throws(CommandFailure) -> ByteBuffer {
        let start = ContinuousClock.now
        var watch = TransferWatch()
        var display = ProgressDisplay(on: console)
        var work: String?
        var hasJustSettled = false
        while true {
            do throws(CommandFailure) {
                let json = try await withClient(on: console, to: "get the cluster's status") {
                    (client) async throws(ClientFailure) in
                    try await client.statusJSON()
                }
                let status = try NodeJSON.decode(ClusterStatus.self, from: json)
                watch.receive(status)
                if let unfinished = watch.unfinishedWork {
                    work = unfinished
                    display.show(watch.table, line: watch.line, at: .now)
                } else if needsAllMembers,
                    let absent = status.absentMembers ?? status.unreadyMember ?? status.lack(ofMembers: members)
                {
                    work = absent
                    display.show("waiting: \(absent)", line: "waiting: \(absent)", at: .now)
                } else if needsAllMembers, !hasJustSettled {
                    // A member may have reported just before the end of its handover, and so without its last copies.
                    hasJustSettled = true
                    continue
                } else {
                    display.clear()
                    if work != nil || planned != nil {
                        console.remark(watch.summary(after: start.duration(to: .now), planned: planned))
                    }
                    return json
                }
            } catch {
                // A node that has answered before may be restarting. Without a limit, a wrong address would never end.
                guard work != nil || limit != nil, error.status == .cannotServe else { throw error }
                work = error.message
                display.show("waiting: \(error.message)", line: "waiting: \(error.message)", at: .now)
            }
            hasJustSettled = false
            if let limit, start.advanced(by: limit) <= .now {
                throw CommandFailure(.cannotServe, "still waiting: \(work ?? "")")
            }
            // Nodes do not announce that the data has moved, so they are asked again. A cancelled task would not sleep.
            guard (try? await Task.sleep(for: Self.interval)) != nil else {
                throw CommandFailure(.cannotServe, "the wait was cancelled: \(work ?? "")")
            }
        }
    }
}

extension ClusterStatus {
    /// Says that fewer members than expected have joined; `nil` if enough have.
    fileprivate func lack(ofMembers expected: Int) -> String? {
        let count = members.count { $0.isPresent && $0.state != "waiting" }
        return count < expected ? "the cluster has \(count) of \(Wording.count(expected, "member"))" : nil
    }
}

extension TransferWatch {
    /// Describes what has moved in some time, what was planned, and which members are down.
    fileprivate func summary(after time: Duration, planned: ChangePlan?) -> String {
        let seconds = Quantity.seconds(time / .seconds(1))
        var text = moved.map { "moved \($0), in \(seconds)" } ?? "all members have their data after \(seconds)"
        if let planned, !planned.moves.isEmpty {
            let partitions = planned.moves.reduce(0) { $0 + MemberStatus.clamped($1.partitions) }
            text += "; planned were \(Self.text(ofPartitions: partitions, bytes: Double(planned.bytesTotal)))"
            if let time = planned.etaSeconds { text += ", in \(Quantity.seconds(time))" }
        }
        return text + "\n" + (silentMembers.map { "\($0)\n" } ?? "")
    }
}
