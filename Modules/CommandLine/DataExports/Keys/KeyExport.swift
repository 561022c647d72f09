import ClusterBackup
import ClusterClient
import CommandSupport
import Coordinator
import FoundationEssentials
import Hashing
import Ring
import StateMachines
import Synchronization

/// Writes the plain keys with a prefix to a file, with a checkpoint after each page of their listing.
package struct KeyExport: Sendable {
    package struct Outcome {
        /// The keys in the file, also those of an earlier run.
        package var count: Int
        /// Whether the file had a finished export, so that the cluster's keys were not read.
        package var wasComplete: Bool = false
        /// Whether the file was continued although it does not have the ID of its cluster.
        package var isClusterUnchecked: Bool = false
        /// The members that have not listed their keys, which a quorum of others has done.
        package var missingMembers: [String] = []
        /// What this run has left out, in a sentence each.
        var skipped: [String] = []
        /// The number of gaps that earlier runs have left.
        var skippedBefore: Int = 0
        /// The sites whose local writes the file may lack, sorted; `nil` if there are none.
        package var lackedSites: [String]?

        /// Sentences about both.
        package var gaps: [String] {
            let earlier: String = "an earlier run has left \(Wording.count(skippedBefore, "gap"))"
            return (skippedBefore > 0 ? [earlier] : []) + skipped
        }
    }

    /// The choice of quorums, which the concurrent reads of a run share.
    private final class Sites: Sendable {
        let reads: Mutex<SiteReads>

        init(in ring: HashRing) { reads = Mutex(SiteReads(in: ring)) }
    }

    package let bulk: BulkClient
    package let prefix: ByteBuffer
    package let options: RequestOptions
    /// Returns the title of the key with a token if it is damaged, so that the export goes on without it.
    package var findDamagedKey: @Sendable (UInt64) async -> String? = { _ in nil }
    /// Whether the export goes on without the partitions that were lost with removed members.
    package var skipsLostPartitions: Bool = false

    package init(bulk: BulkClient, prefix: ByteBuffer, options: RequestOptions) {
        self.bulk = bulk
        self.prefix = prefix
        self.options = options
    }

    /// Writes the export, or with `resuming` its rest.
    package func write(to file: String, _ kind: ExportTarget.Kind, resuming: Bool, on console: Console)
        async throws(CommandFailure) -> Outcome
    {
        let cluster: ClusterDescription = try await bulk.describeCluster()
        let header: ExportLine.Header = header(of: cluster)
        let target = try ExportTarget(file, kind, resuming: resuming, on: console)
        let start = try target.begin(with: header)
        var outcome = Outcome(count: start.checkpoint.keys, skippedBefore: start.checkpoint.gaps ?? 0)
        outcome.lackedSites = start.checkpoint.lackedSites
        guard let cursor = start.checkpoint.next.flatMap({ UInt64($0) }) else {
            try target.finish()
            outcome.wasComplete = true
            return outcome
        }
        outcome.isClusterUnchecked = start.isClusterUnchecked
        let advice = kind == .file ? "Continue the export with --resume." : "The export is incomplete."
        console.ifInterrupted(say: advice)
        do throws(CommandFailure) {
            let sites: Sites = Sites(in: cluster.makeRing())
            try await export(from: cursor, to: target, at: sites, on: console, counting: &outcome)
            try target.finish()
        } catch {
            throw error.adding(advice)
        }
        return outcome
    }

    private func header(of cluster: ClusterDescription) -> ExportLine.Header {
        let token = Token(key: ByteBuffer(string: cluster.name), hash: cluster.configuration.hash)
        return ExportLine.Header(
            cluster: cluster.name, clusterID: "\(cluster.configuration.clusterID)", clusterToken: "\(token.value)",
            prefixBase64: Data(prefix.readableBytesView))
    }

    /// Writes all pages from a cursor on. A page ends before what is damaged or lost, so the next one fails there.
    private func export(
        from first: UInt64, to target: ExportTarget, at sites: Sites, on console: Console,
        counting outcome: inout Outcome
    )
        async throws(CommandFailure)
    {
        var cursor: UInt64 = first
        while true {
            do throws(CommandFailure) {
                return try await exportPages(from: &cursor, to: target, at: sites, on: console, counting: &outcome)
            } catch {
                guard let (gap, last) = await findGap(at: cursor) else { throw error }
                outcome.skipped.append(gap)
                guard last < .max else {
                    let gaps: Int = outcome.skippedBefore + outcome.skipped.count
                    return try target.write(
                        ExportLine(
                            checkpoint: .init(
                                keys: outcome.count, next: nil, gaps: gaps, lackedSites: outcome.lackedSites)
                        ).jsonLine)
                }
                cursor = last + 1
            }
        }
    }

    /// Returns what the export may leave out at a token, and the last token of that.
    private func findGap(at token: UInt64) async -> (sentence: String, last: UInt64)? {
        if skipsLostPartitions, let ring = try? await bulk.describeCluster().makeRing(),
            case let partition = ring.tokenSpace.partition(of: token), ring.lostPartitions?.contains(partition) == true
        {
            return ("partition \(partition.index) is lost", ring.tokens(of: partition).upperBound)
        }
        guard token < .max, let title = await findDamagedKey(token) else { return nil }
        return ("\(title) is damaged", token)
    }

    /// Writes pages, and moves the cursor behind each.
    private func exportPages(
        from cursor: inout UInt64, to target: ExportTarget, at sites: Sites, on console: Console,
        counting outcome: inout Outcome
    ) async throws(CommandFailure) {
        let request: ListRequest = ListRequest(prefix: prefix, cursor: cursor, options: options)
        var count = outcome.count
        let gaps: Int = outcome.skippedBefore + outcome.skipped.count
        var progress = BulkProgress(on: console, from: BulkProgress.part(before: request.cursor))
        defer { progress.clear() }
        let missing = try await bulk.forEachKey(from: request, on: console) {
            (key) async throws(CommandFailure) -> String? in
            try await line(of: Key(bytes: key), at: sites)
        } collect: { (line: String) throws(CommandFailure) in
            try target.write(line)
            count += 1
        } finish: { (page) throws(CommandFailure) in
            let lacked: [String] = sites.reads.withLock { reads in
                reads.absent.formUnion(page.missing.map(\.id))
                return reads.lackedSites
            }
            if !lacked.isEmpty { outcome.lackedSites = Set(lacked + (outcome.lackedSites ?? [])).sorted() }
            let checkpoint = ExportLine.Checkpoint(
                keys: count, next: page.next.map { "\($0)" }, gaps: gaps > 0 ? gaps : nil,
                lackedSites: outcome.lackedSites)
            try target.write(ExportLine(checkpoint: checkpoint).jsonLine)
            progress.show("\(Quantity.keys(count)) exported", part: BulkProgress.part(before: page.next))
            if page.next == nil { progress.clear() }
            (cursor, outcome.count) = (page.next ?? .max, count)
        }
        outcome.missingMembers = missing
    }

    /// Returns the line of a key, or `nil` if a read finds no value.
    private func line(of key: Key, at sites: Sites) async throws(CommandFailure) -> String? {
        let read = try await bulk.attempt(to: "read \(key.quoted)") { (client) async throws(ClientFailure) in
            while options.read == nil, options.primaryRead == nil,
                let wide = sites.reads.withLock({ $0.options(for: key.bytes) })
            {
                do throws(ClientFailure) {
                    return try await client.get(key.bytes, options: wide)
                } catch {
                    guard case .failed(let failure) = error,
                        sites.reads.withLock({ $0.note(failure, of: key.bytes, with: wide) })
                    else { throw error }
                }
            }
            return try await client.get(key.bytes, options: options)
        }
        return read.values.isEmpty ? nil : ExportLine(key, read.values, isHidden: read.latest == nil).jsonLine
    }
}
