import ArgumentParser
import ClusterClient
import CommandSupport
import NodeControl
import ProcessOutput
import StateMachines

/// Shows and directs the reaping of tombstones.
struct Reap: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Show the tombstones, and whom they wait for.",
        usage: "toystore reap [--now | --pause | --resume] [<options>]",
        discussion: """
            The members reap all the time (--reap-every), so you need not schedule this. A tombstone goes once every \
            member has confirmed that the deleted value cannot come back, so a member that is down delays all reaping. \
            REAPED counts each key at the member that has led the round, or at each if several have. Expired \
            values are not among the TOMBSTONES before compaction has removed their bytes.
            """)

    @Flag(help: "Reap now, and wait for the result. Exits with 1 if tombstones wait for a member.") var now = false
    @Flag(help: "Keep all tombstones, after the rounds that have begun. A member that restarts reaps again.")
    var pause = false
    @Flag(help: "Reap again.") var resume = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        guard [now, pause, resume].count(where: { $0 }) <= 1 else {
            throw CommandFailure(.usage, "give only one of --now, --pause and --resume.")
        }
        let action: RepairRequest.Action? = now ? .reap : pause ? .pauseReaping : resume ? .resumeReaping : nil
        let (json, status) = try await cluster.carryOut(action, on: console) {
            now || pause ? ReapReport($0).progress : nil
        }
        try cluster.json ? console.write(json: json) : console.write(ReapReport(status).text(for: console.screen))
        if now, !status.reapBlockedBy.isEmpty { throw CommandFailure(.no, "not all tombstones could be reaped.") }
        let missed = status.members.filter { $0.reaping.paused != pause }.map(\.name) + status.unreported
        if pause || resume, !missed.isEmpty {
            let names = missed.joined(separator: ", ")
            throw CommandFailure(.cannotServe, "\(names) could not be told. See toystore status, and try again.")
        }
    }
}

/// Lists, restores or discards the quarantined keys of one node.
struct Quarantine: Verb {
    static let configuration = CommandConfiguration(
        abstract: "List, restore or discard values that were set aside.",
        usage: "toystore quarantine [--restore | --discard] [<key> | --all] [<options>]",
        discussion: """
            A node that starts from a backup, or returns after its removal, has values that the others do not know of. \
            Most were deleted since, so it neither serves nor spreads them, but keeps them for you. Each node has its \
            own quarantine: toystore reap counts those of the members, and --node chooses one. With --json, each page \
            of keys is one line.
            """)

    @Argument(help: "Only this key. Exits with 1 if the quarantine does not have it.") var key: String?
    @Option(help: "How the key is written.") var keyEncoding = KeyEncoding.text
    @Flag(help: "Write the values again, as the newest siblings of what the key has now. Expired ones are discarded.")
    var restore = false
    @Flag(help: "Remove the values for good.") var discard = false
    @Flag(help: "Restore or discard all keys.") var all = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        guard !(restore && discard) else { throw CommandFailure(.usage, "give only one of --restore and --discard.") }
        var request = QuarantineRequest(action: restore ? .restore : discard ? .discard : nil)
        guard request.action == nil || all == (key == nil) else { throw CommandFailure(.usage, "give a key or --all.") }
        if let key { request.key = Array(try keyEncoding.decode(key).bytes.readableBytesView) }
        var (count, failure) = (0, String?.none)
        while true {
            let page = try await show(request, on: console)
            count += page.keys.count
            failure = failure ?? page.failure
            guard let next = page.next.flatMap({ UInt64($0) }), next > request.from else { break }
            request.from = next
        }
        if let failure {
            throw CommandFailure(
                .cannotServe,
                "\(Wording.count(count, "key is", "keys are")) done, and the others stay in the quarantine: \(failure)."
            )
        }
        if key != nil, count == 0 { throw CommandFailure(.no, "the quarantine of this node does not have the key.") }
        guard !cluster.json else { return }
        let result = restore ? "restored" : discard ? "discarded" : "in the quarantine of this node"
        try console.write("\(Quantity.keys(count)) \(result)\n")
        if request.action == nil, count > 0 {
            console.complain("most of these values were deleted: --restore brings one back, --discard removes it\n")
        }
    }

    /// Requests a page, and prints a line for each of its keys.
    private func show(_ request: QuarantineRequest, on console: Console) async throws(CommandFailure) -> QuarantinePage
    {
        let purpose: String = restore ? "restore from the quarantine" : "read the quarantine"
        let json = try await cluster.withClient(on: console, to: purpose) { (client) async throws(ClientFailure) in
            // A page can have large keys, and the node answers a restore when it has written all of them.
            try await client.quarantine(
                ByteBuffer(string: request.json),
                timeout: cluster.timeout ?? (restore ? MemberLinks.standardTimeout : nil))
        }
        let page = try NodeJSON.decode(QuarantinePage.self, from: json)
        let lines = page.keys.map { entry in
            guard let key = entry.key else {
                return
                    "token \(entry.token): \(entry.readFailed == true ? "the disk fails to read it now" : "damaged")\n"
            }
            let versions = entry.versions.filter { $0.kind != .tombstone }.map {
                let size = $0.kind == .expired ? "expired" : Quantity.bytes(UInt64(clamping: $0.bytes))
                return "\(size), written \(Quantity.time($0.writtenMilliseconds))"
            }
            let name = entry.keyBytes.map { "\(Key(bytes: ByteBuffer(bytes: $0)).quoted) (percent-encoded)" }
            return "\(name ?? Key(bytes: ByteBuffer(string: key)).quoted): \(versions.joined(separator: "; "))\n"
        }
        try cluster.json ? console.write(json: json) : console.write(lines.joined())
        return page
    }
}
