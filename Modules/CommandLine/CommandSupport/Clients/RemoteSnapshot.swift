import ClusterBackup
import ClusterClient
import DynamoProtocol
import GroupSnapshots
import RedisCommands
import Ring
import StateMachines
import TableItems

/// The snapshot that a node has taken for a backup or an export, or why there is none.
package struct RemoteSnapshot: Sendable {
    /// Why something cannot be read from the snapshot. The live data may still be readable.
    package struct Lack: Error {
        package let reason: String
        /// Whether the cause is data that no owner has, so that another snapshot would not help.
        package var isLoss: Bool = false

        package init(reason: String) { self.reason = reason }
    }

    /// The lacks after which a copy goes on with the live data, and so is not of one instant.
    package enum Tolerance: Sendable {
        case nothing, loss, everything
    }

    /// How long it waits for the pins of others. That outlasts the lease of a command that was killed.
    private static let patience: Duration = .seconds(90)
    private static let renewalInterval: Duration = .seconds(10)

    private let links: MemberLinks
    /// The only table that it is for.
    private let scope: String?
    private let tolerance: Tolerance
    private let claim: UInt64 = .random(in: 0 ... .max)
    private var taken: Result<GroupSnapshots.Snapshot, Lack> = .failure(Lack(reason: "no snapshot was taken"))

    private init(of scope: String?, tolerating tolerance: Tolerance, through links: MemberLinks) {
        self.scope = scope
        self.tolerance = tolerance
        self.links = links
    }

    /// Runs `body` with a snapshot of a table, or with `nil` of all tables and databases, and then releases that.
    package static func with<Value>(
        table: String?, tolerating tolerance: Tolerance, through links: MemberLinks, on console: Console,
        _ body: (RemoteSnapshot) async throws -> Value
    ) async throws -> Value {
        var snapshot = RemoteSnapshot(of: table, tolerating: tolerance, through: links)
        do {
            snapshot.taken = .success(try await snapshot.take(on: console))
        } catch let lack as Lack {
            snapshot.taken = .failure(lack)
        } catch let cancellation as CancellationError {
            await snapshot.release()
            throw cancellation
        }
        return try await withThrowingTaskGroup(of: Void.self) { [snapshot] group in
            // A signal cancels this task even while `body` waits for a pipe.
            group.addTask { await snapshot.keep() }
            defer { group.cancelAll() }
            return try await body(snapshot)
        }
    }

    /// Returns the line of a report that says whether all of some data is from one snapshot.
    package static func verdict(on subject: String, isOneInstant: Bool, because reason: String? = nil) -> String {
        guard !isOneInstant else { return "\(subject) are of one instant\n" }
        let cause: String = reason.map { ": \($0)" } ?? ""
        return "\(subject) are not of one instant, and can have a part of a transaction\(cause)\n"
    }

    /// Returns the reason of a lack if the copy may go on without the snapshot, and otherwise throws the lack.
    package func tolerate(_ lack: Lack) throws(Lack) -> String {
        guard tolerance == .everything || tolerance == .loss && lack.isLoss else { throw lack }
        return lack.reason
    }

    package func pin(ofDatabase number: Int) throws(Lack) -> UInt64 {
        let group = DatabaseStep.groups[number]
        guard let pin = try taken.get().pin(of: group) else { throw omission { $0 == group } }
        return pin.id
    }

    /// Returns the tables in its scope, in the order of their names.
    package func tables() async throws -> [(name: String, definition: TableDefinition)] {
        let snapshot = try taken.get()
        guard snapshot.shardCount != nil else { throw omission { !DatabaseStep.groups.contains($0) } }
        var tables: [(name: String, definition: TableDefinition)] = []
        var next: ByteBuffer? = ByteBuffer()
        while let cursor = next {
            let batch = try await read(ReaderRequest(.readTables(snapshot, from: cursor), of: scope))
            for row in batch.rows {
                let json = try CopyJSON.definition(packed: row.value ?? ByteBuffer())
                tables.append((String(buffer: row.key), TableDefinition(JSONSlice(bytes: json[...]))))
            }
            next = batch.next
        }
        return tables
    }

    func items(of table: String, from cursor: ByteBuffer) async throws -> SnapshotRows {
        try await read(ReaderRequest(.readItems(taken.get(), from: cursor), of: table))
    }

    private func omission(of isWanted: (ByteBuffer) -> Bool) -> Lack {
        let failure = (try? taken.get())?.unreadable.first(where: { isWanted($0.group) })
        return failure.map { Lack(.failed($0)) } ?? Lack(reason: "the snapshot is partial")
    }

    private func take(on console: Console) async throws -> GroupSnapshots.Snapshot {
        let began = ContinuousClock.now
        var hasRemarked = false
        while true {
            let answer = try await ask(ReaderRequest(.take(claim: claim), of: scope))
            let waited = began.duration(to: .now)
            if case .taken(let snapshot) = answer { return snapshot }
            guard answer == .waiting || answer == .crowded && waited < Self.patience else { throw Lack(answer) }
            if !hasRemarked, answer == .crowded || waited > .seconds(5) {
                hasRemarked = true
                let awaited = answer == .crowded ? "other backups and exports" : "a snapshot"
                console.remark("toystore: waiting for \(awaited).\n")
            }
            // The node does not announce the snapshot, because it may take longer than a request.
            try await Task.sleep(for: min(waited / 4 + .milliseconds(10), .milliseconds(250)))
        }
    }

    /// Renews the pins until the task is cancelled, and then releases them.
    private func keep() async {
        while case .success(let snapshot) = taken, (try? await Task.sleep(for: Self.renewalInterval)) != nil {
            _ = try? await ask(ReaderRequest(.renew(snapshot), of: scope), within: Self.renewalInterval)
        }
        await release()
    }

    /// Works in a cancelled task too. What cannot be released runs out.
    private func release() async {
        let request = ReaderRequest(.release(claim: claim), of: scope).packed
        await Task { [links] in _ = try? await links.contact.readSnapshot(request, timeout: .seconds(3)) }.value
    }

    private func read(_ request: ReaderRequest) async throws -> SnapshotRows {
        var policy: RetryPolicy = .patient
        while true {
            let answer = try await ask(request)
            if case .rows(let rows) = answer { return rows }
            let mayPass =
                if case .failed(let failure) = answer { failure.kind == .unavailable } else { answer == .waiting }
            guard mayPass, await policy.pause() else {
                try Task.checkCancellation()
                throw Lack(answer)
            }
        }
    }

    private func ask(_ request: ReaderRequest, within limit: Duration? = nil) async throws -> ReaderAnswer {
        let reply: ByteBuffer
        do throws(CommandFailure) {
            reply = try await links.bulk.attempt(to: "use a snapshot", isBrief: limit != nil) {
                (client) async throws(ClientFailure) in
                try await client.readSnapshot(request.packed, timeout: limit ?? links.timeout)
            }
        } catch {
            try Task.checkCancellation()
            guard error.status != .denied else { throw error }
            return .refused(error.message)
        }
        return (try? ReaderAnswer(packed: reply)) ?? .refused("this release of toystore cannot read the node's answer")
    }
}

extension RemoteSnapshot.Lack {
    fileprivate init(_ answer: ReaderAnswer) {
        reason =
            switch answer {
            case .failed(let failure): failure.description
            case .refused(let text): text
            case .crowded: "too many other backups and exports were running"
            case .waiting: "the node was overloaded"
            case .done, .taken, .rows: "the node's answer does not fit its question"
            }
        if case .failed(let failure) = answer { isLoss = failure.kind == .damaged }
    }
}
