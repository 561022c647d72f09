import Backup
import Ring
import StateMachines
import Storage

/// One backup: takes the snapshots, checks the files that the directory has, copies the others, and commits.
struct BackupRun: Sendable {
    /// The time limit for releasing the snapshot of a member that has failed, and may not answer.
    private static let shortTimeout = Duration.seconds(2)

    private let links: MemberLinks
    private let directory: BackupDirectory
    private let scope: NodeID?
    private let isPartial: Bool
    private let rate: ByteRate?
    private let id = UInt64.random(in: 0...UInt64.max)
    /// The snapshots of the members that are still in the backup, and why each other member is not.
    private var snapshots: [NodeID: StoreSnapshot] = [:]
    private var problems: [NodeID: String] = [:]
    private var files: [NodeID: [BackupFile]] = [:]
    private var copiedBytes: [NodeID: Int] = [:]

    /// Creates the backup of one member, or of all if `scope` is `nil`. If it `isPartial`, it needs no read quorum.
    init(links: MemberLinks, directory: BackupDirectory, scope: NodeID?, isPartial: Bool, rate: ByteRate?) {
        self.links = links
        self.directory = directory
        self.scope = scope
        self.isPartial = isPartial
        self.rate = rate
    }

    /// Makes the backup. If the task is cancelled, it commits nothing, and still releases the snapshots.
    mutating func run(on console: Console) async throws -> BackupReport {
        let began = ContinuousClock.now
        await takeSnapshots()
        let snapshotTime = ContinuousClock.now - began
        let members = snapshots.keys.sorted()
        let renewals = Task { [self] in
            while true {
                // A member removes an idle snapshot after the timeout. At this interval, a lost renewal does no harm.
                try await Task.sleep(for: SnapshotKeeper.timeout / 4)
                _ = await ask(members, to: .renew)
            }
        }
        let result: Result<BackupManifest, any Error>
        do {
            result = .success(try await copySnapshots(on: console))
        } catch {
            result = .failure(error)
        }
        renewals.cancel()
        await Task { [self] in await release() }.value
        var report = BackupReport(try result.get(), problems: problems, copiedBytes: copiedBytes)
        report.snapshotSeconds = snapshotTime / .seconds(1)
        return report
    }

    private func ask(
        _ members: [NodeID], to action: BackupRequest.SnapshotAction, within limit: Duration? = nil
    ) async -> [BackupResponse] {
        await links.ask(
            all: members.map { BackupRequest(.snapshot(id, action), to: $0) }, in: links.cluster, within: limit)
    }

    /// Releases the snapshots. A member that was left out may have one too.
    private func release() async {
        async let included = ask(snapshots.keys.sorted(), to: .release)
        async let others = ask(problems.keys.sorted(), to: .release, within: Self.shortTimeout)
        _ = await (included, others)
    }

    private mutating func takeSnapshots() async {
        var pending = scope.map { [$0] } ?? links.cluster.makeRing().members.map(\.id)
        // A snapshot is also outdated if the cluster has reaped while a slower member took its own.
        for _ in 0..<3 where !pending.isEmpty {
            for (member, response) in zip(pending, await ask(pending, to: .take)) {
                guard case .snapshot(let snapshot) = response else {
                    leaveOut(member, because: response.problem)
                    continue
                }
                snapshots[member] = snapshot
            }
            pending = StoreSnapshot.outdated(among: snapshots, of: links.cluster)
        }
        for member in pending { leaveOut(member, because: "its store has missed the reaping of tombstones") }
        await checkHoldings()
    }

    /// Leaves out the members that may have dropped partitions for which the backup would count them.
    private mutating func checkHoldings() async {
        let members = snapshots.keys.sorted()
        let responses = await links.ask(all: members.map { BackupRequest(.describe, to: $0) }, in: links.cluster)
        for (member, response) in zip(members, responses) {
            guard case .cluster(let current) = response, let held = current.membership[member]?.holdings else {
                leaveOut(member, because: response.problem)
                continue
            }
            guard links.cluster.membership[member]?.holdings.allSatisfy(held.contains) != true else { continue }
            leaveOut(member, because: "it has handed over partitions since the backup began")
        }
    }

    private mutating func leaveOut(_ member: NodeID, because reason: String) {
        (snapshots[member], problems[member]) = (nil, reason)
    }

    private mutating func copySnapshots(on console: Console) async throws -> BackupManifest {
        try checkCoverage(unsound: snapshots.compactMapValues { $0.isSound ? nil : BackupReport.unsoundReason })
        try await copy(try await findExistingFiles(on: console), on: console)
        let members = snapshots.map { BackupManifest.MemberCopy(of: $0, $1, files: files[$0] ?? []) }
        try checkCoverage(unsound: members.reduce(into: [:]) { $0[$1.id] = $1.problem })
        let manifest = BackupManifest(cluster: links.cluster, scope: scope, members: members)
        // The members whose requests were cancelled look like failed ones, which --partial would accept.
        try Task.checkCancellation()
        try directory.commit(manifest)
        return manifest
    }

    /// Throws if the backup is not good enough to replace an earlier one. `unsound` has the damaged members, with
    /// the reasons.
    private func checkCoverage(unsound: [NodeID: String]) throws(CommandFailure) {
        let sound = Set(snapshots.keys).subtracting(unsound.keys)
        let coverage = Coverage(of: links.cluster.makeRing(), by: sound)
        let isEnough = isPartial ? !snapshots.isEmpty : scope.map(sound.contains) ?? coverage.isComplete
        guard !isEnough else { return }
        let reasons = problems.merging(unsound) { first, _ in first }
        let causes = reasons.map { "\n  \(links.cluster.name(of: $0)): \($1)" }.sorted().joined()
        let lacking = coverage.quorum.capacity - coverage.quorum.count
        let subject = scope == nil ? "a majority of the holders of \(lacking) partitions" : "a sound copy of the member"
        var advice = snapshots.isEmpty ? "." : ", or accept such a backup with --partial."
        if !unsound.isEmpty {
            advice += " Members repair damage once a read or the scrub has met it: see toystore repair."
        }
        throw CommandFailure(
            .cannotServe,
            """
            the backup lacks \(subject):\(causes)
            An earlier backup in the directory is unchanged. Try again once that is resolved\(advice)
            """)
    }

    /// Reads the files that the directory already has, and returns the segments that have to be copied.
    private mutating func findExistingFiles(on console: Console) async throws -> [NodeID: [SealedSegment]] {
        var missing: [NodeID: [SealedSegment]] = [:]
        var present: [(member: NodeID, segment: SealedSegment)] = []
        for (member, snapshot) in snapshots {
            for segment in snapshot.segments {
                if directory.hasFile(of: segment, at: member) {
                    present.append((member, segment))
                } else {
                    missing[member, default: []].append(segment)
                }
            }
        }
        let progress = BackupProgress(
            "checking", byteCount: present.reduce(0) { $0 + $1.segment.byteCount }, on: console)
        defer { progress.end() }
        for (member, segment) in present {
            if let file = directory.existingFile(of: segment, at: member) {
                files[member, default: []].append(file)
            } else {
                missing[member, default: []].append(segment)
            }
            progress.advance(by: segment.byteCount)
            // The renewals need a thread too.
            await Task.yield()
            try Task.checkCancellation()
        }
        return missing
    }

    /// What was copied from one member.
    private enum Outcome: Sendable {
        case copied([BackupFile])
        case failed(String)
    }

    /// Copies from all members at the same time. Throws if the directory fails.
    private mutating func copy(_ missing: [NodeID: [SealedSegment]], on console: Console) async throws {
        let byteCount = missing.values.joined().reduce(0) { $0 + $1.byteCount }
        let progress = BackupProgress("copying", byteCount: byteCount, on: console)
        defer { progress.end() }
        let run = self
        let outcomes = try await withThrowingTaskGroup(of: (NodeID, Outcome).self) { group in
            for (member, segments) in missing {
                group.addTask { (member, try await run.copy(segments, from: member, progress)) }
            }
            return try await group.reduce(into: [NodeID: Outcome]()) { $0[$1.0] = $1.1 }
        }
        for (member, outcome) in outcomes {
            switch outcome {
            case .copied(let copies):
                files[member, default: []] += copies
                copiedBytes[member] = copies.reduce(0) { $0 + $1.segment.byteCount }
            case .failed(let reason):
                leaveOut(member, because: reason)
            }
        }
    }

    private func copy(
        _ segments: [SealedSegment], from member: NodeID, _ progress: BackupProgress
    ) async throws -> Outcome {
        var copies: [BackupFile] = []
        for segment in segments {
            var copy = try SegmentCopy(of: segment, at: member, in: directory)
            while let (action, byteCount) = copy.nextChunk {
                let began = ContinuousClock.now
                let response = await links.ask(BackupRequest(.snapshot(id, action), to: member), in: links.cluster)
                guard case .bytes(let chunk) = response, chunk.readableBytes == byteCount else {
                    return .failed(response.problem)
                }
                try copy.append(chunk)
                progress.advance(by: byteCount)
                try await rate?.pause(after: byteCount, since: began)
            }
            copies.append(try copy.finish())
        }
        return .copied(copies)
    }
}
