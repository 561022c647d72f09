import Causality
import ReplicaSync
import Ring
import StateMachines
import Storage

/// Reads each key of a backup once, as the merge of all members' copies.
///
/// So a tombstone at one member wins over an older value at another before either reaches a cluster. The reader keeps
/// the index of every member in memory, at 40 bytes for each copy of a key, and all files open.
package struct BackupReader: Sendable {
    /// The approximate maximum number of copies in a batch.
    static let copyLimit = 2048
    /// The approximate maximum size of a batch in bytes. A larger object is alone in its batch.
    static let byteLimit = 512 << 10

    private struct Source: Sendable {
        let member: NodeID
        let reader: ObjectReader
        let isSound: Bool
        /// The number of records that were found damaged when the index was built, if the member is needed.
        let damagedCount: Int
        var failedReadCount = 0
    }

    /// The sound members come first.
    private var sources: [Source]
    private let space: TokenSpace
    /// The partitions without a sound holder. A damaged log may have lost the record that hid a deleted value, so it is
    /// read only for these.
    private let salvaged: PartitionSet
    /// The partitions with sound holders, but not a majority. A damaged log may have writes that they lack.
    private let thin: PartitionSet
    private var cursor: UInt64? = 0

    /// The size of all members' copies in bytes.
    package let byteCount: Int
    /// The part of ``byteCount`` that the batches so far have covered.
    package private(set) var bytesRead = 0
    /// The number of keys so far of which a damaged member has another copy than the sound ones, although these are
    /// not a majority. That copy is not read.
    package private(set) var passedOverCount = 0

    /// A lower bound on the records so far that were needed from damaged members, and could not be read.
    package var unreadCount: Int { sources.reduce(0) { $0 + max($1.damagedCount, $1.failedReadCount) } }

    /// Reads all files of a backup to build the indexes. `damaged` has the members for whose files
    /// ``BackupDirectory/damage(of:)`` has found something.
    package init(_ manifest: BackupManifest, in directory: BackupDirectory, damaged: Set<NodeID>) throws(BackupFailure)
    {
        let (coverage, ring) = (manifest.coverage(damaged: damaged), manifest.cluster.makeRing())
        let needed = Set(coverage.missing.flatMap { ring.holderIDs(of: $0) })
        var sources: [Source] = []
        for member in manifest.members {
            let copies = member.files.map { ($0.segment, directory.path(of: $0.segment, at: member.id)) }
            let reader = try BackupFailure.converting { () throws(StorageFailure) in
                try ObjectReader(copies: copies, on: directory.fileSystem)
            }
            let isSound = member.isSound && !damaged.contains(member.id)
            guard !isSound || reader.isComplete && reader.damagedRecords == 0 else {
                throw .misread("a file of \(manifest.cluster.name(of: member.id)), or too many files are open")
            }
            let damagedCount = needed.contains(member.id) ? reader.damagedRecords : 0
            sources.append(Source(member: member.id, reader: reader, isSound: isSound, damagedCount: damagedCount))
        }
        self.sources = sources.filter(\.isSound) + sources.filter { !$0.isSound }
        space = manifest.cluster.configuration.tokenSpace
        (salvaged, thin) = (coverage.missing, coverage.minority)
        byteCount = sources.reduce(0) { $0 + $1.reader.usage(of: 0...UInt64.max).bytes }
    }

    /// Returns the next keys in the order of their tokens, or `nil` after the last. A batch may be empty.
    package mutating func nextBatch() throws(BackupFailure) -> [TransferEntry]? {
        guard let first = cursor else { return nil }
        var positions: [ByteBuffer: Int] = [:]
        var merged: [(token: UInt64, entry: TransferEntry)] = []
        for (index, entries) in chooseCopies(from: first).enumerated() {
            let source = sources[index]
            let copies = try BackupFailure.converting { () throws(StorageFailure) in
                try source.reader.objects(of: entries)
            }
            guard !source.isSound || !copies.contains(nil) else { throw .misread("a file of \(source.member)") }
            sources[index].failedReadCount += copies.count { $0 == nil }
            for case let copy? in copies {
                if let position = positions[copy.key] {
                    merged[position].entry.object.merge(copy.object)
                } else {
                    positions[copy.key] = merged.count
                    merged.append((copy.token, TransferEntry(key: copy.key, object: copy.object)))
                }
            }
        }
        // Ballots mean nothing in another cluster, or after the time of the backup.
        for position in merged.indices { merged[position].entry.object = merged[position].entry.object.visible }
        return merged.sorted { $0.token < $1.token }.map(\.entry).filter { !$0.object.isEmpty }
    }

    /// Returns what each source has to read for the batch that begins at a token, and advances the cursor. Of equal
    /// copies, only one is read.
    private mutating func chooseCopies(from first: UInt64) -> [[IndexEntry]] {
        let pageLimit = max(16, 3 * Self.copyLimit / max(sources.count, 3))
        let pages = sources.map { $0.reader.page(tokens: first...UInt64.max, limit: pageLimit) }
        // Up to the end of the shortest page, the pages have all copies.
        let end = pages.compactMap(\.next).min()
        let copies = pages.enumerated()
            .flatMap { source, page in page.entries.map { (source: source, entry: $0) } }
            .filter { copy in end.map { copy.entry.token < $0 } ?? true }
            .sorted { ($0.entry.token, $0.source) < ($1.entry.token, $1.source) }
        cursor = end
        var chosen = [[IndexEntry]](repeating: [], count: sources.count)
        var (count, size) = (0, 0)
        var token: UInt64?
        var passedOverToken: UInt64?
        var soundHashes: [UInt64] = []
        for (source, entry) in copies {
            if entry.token != token {
                guard token == nil || count < Self.copyLimit && size + entry.byteCount <= Self.byteLimit else {
                    cursor = entry.token
                    break
                }
                token = entry.token
                soundHashes.removeAll(keepingCapacity: true)
            }
            bytesRead += entry.byteCount
            // Members take their snapshots at different instants, so a head may name pages that none of them has.
            guard !entry.isClosed else { continue }
            let isSound = sources[source].isSound
            guard !soundHashes.contains(entry.hash) else { continue }
            let partition = space.partition(of: entry.token)
            guard isSound || salvaged.contains(partition) else {
                if thin.contains(partition), passedOverToken != entry.token { passedOverCount += 1 }
                passedOverToken = entry.token
                continue
            }
            if isSound { soundHashes.append(entry.hash) }
            chosen[source].append(entry)
            count += 1
            size += entry.byteCount
        }
        return chosen
    }
}
