import Causality
import Hashing
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines
import Storage

extension StorageTask {
    /// Carries out a task that only reads. May wait for the disk.
    package func read(from reader: ObjectReader, ring configuration: RingConfiguration) -> StorageAnswer {
        guard !reader.isSuspended || worksWhileSuspended else { return .failed }
        do throws(StorageFailure) {
            switch self {
            case .pull(let request, let refused, let heldCount):
                return .pulled(try reader.batch(of: request, refused: refused, heldCount: heldCount, configuration))
            case .bulk(let request):
                return .bulk(try reader.bulkResponse(to: request, in: configuration.tokenSpace))
            case .compare(let offer):
                return .missing(reader.missing(of: offer.entries, mustBeIntact: true))
            case .compareDigest(let offer):
                return StorageAnswer(reader.has(offer) ? DigestAnswer.same : .needsList)
            case .scan(let partitions, let from, let limit):
                let (entries, next) = reader.list(partitions, from: from, limit: limit, configuration.tokenSpace)
                return .scanned(entries, next: next)
            case .loadEntries(let entries, let byteLimit):
                let (loaded, byteCount) = try reader.loadEntries(entries, byteLimit: byteLimit, isHandover: true)
                return .loaded(loaded, byteCount: byteCount)
            case .scanHints(let recipient, let first, let limit):
                return try reader.listHints(for: recipient, from: first, limit: limit)
            case .loadHinted(let entries, let byteLimit):
                return try reader.loadHintedCopies(entries, byteLimit: byteLimit)
            case .preload(let tokens):
                reader.preload(tokens: tokens, limit: HandoffLimits.offerEntries)
                return .done
            case .inspect(let query):
                return .inspected(try reader.report(query, in: configuration.tokenSpace))
            case .scrub(let from):
                return try reader.scrub(from: from, in: configuration.tokenSpace)
            case .reaping(let task):
                return try task.read(from: reader, in: configuration.tokenSpace)
            case .merge, .mergeBulk, .dropHints, .dropEntries, .clearDirty:
                return .failed
            }
        } catch {
            return .failed
        }
    }

    /// Whether the task shows no copy to another node.
    private var worksWhileSuspended: Bool {
        switch self {
        case .inspect(.survey), .reaping(.scanDoubtful), .reaping(.loadQuarantined), .scan, .scanHints: true
        default: false
        }
    }
}

extension ObjectReader {
    func list(
        _ partitions: PartitionSet, from: UInt64, limit: Int, _ space: TokenSpace
    ) -> (entries: [OfferRequest.Entry], next: UInt64?) {
        let (entries, next) = page(of: partitions, from: from, limit: limit, space)
        return (entries.map(OfferRequest.Entry.init), next)
    }

    func page(
        of partitions: PartitionSet, from: UInt64, limit: Int, _ space: TokenSpace
    ) -> (entries: [IndexEntry], next: UInt64?) {
        var entries: [IndexEntry] = []
        for partition in partitions {
            let tokens = space.tokens(of: partition)
            guard from <= tokens.upperBound else { continue }
            let first = max(from, tokens.lowerBound)
            guard entries.count < limit else { return (entries, first) }
            let page = page(tokens: first...tokens.upperBound, limit: limit - entries.count)
            entries += page.entries
            if let next = page.next { return (entries, next) }
        }
        return (entries, nil)
    }

    /// Returns the next batch of a pull. It has all keys of a token or none of them, except those that the requesting
    /// node has already.
    fileprivate func batch(
        of request: PullRequest, refused: PartitionSet, heldCount: Int, _ configuration: RingConfiguration
    ) throws(StorageFailure) -> PulledBatch {
        // Check this before reading: once the missing records are restored, the store forgets the loss.
        var damaged = mayLackRecords ? request.partitions : .none(of: configuration.partitions)
        let generation = generation
        let byteLimit = min(max(request.byteLimit, 1), HandoffLimits.batchBytes)
        var known = request.known.entries[...]
        var found: [IndexEntry] = []
        var byteCount = 0
        var next: UInt64?
        var partitionsLeft = 0
        for partition in request.partitions where !refused.contains(partition) {
            let tokens = configuration.tokenSpace.tokens(of: partition)
            guard request.from <= tokens.upperBound else { continue }
            let first = max(request.from, tokens.lowerBound)
            if next == nil, first > request.known.through { next = first }
            if next != nil {
                partitionsLeft += 1
                continue
            }
            let last = min(tokens.upperBound, request.known.through)
            var from: UInt64? = first
            while let first = from, next == nil {
                let page = page(tokens: first...last, limit: 128)
                for entry in page.entries {
                    if known.skip(to: entry) { continue }
                    if PlantedBug.olderVersionCountsAsKnown.isPlanted,
                        request.known.entries.contains(where: { $0.token == entry.token })
                    {
                        continue
                    }
                    // A whole page of large values would not fit into a frame.
                    let isFull =
                        byteCount >= byteLimit || found.count >= HandoffLimits.batchEntries / 2
                        || entry.isLarge && !found.isEmpty
                    if isFull, entry.token != found.last?.token {
                        next = entry.token
                        if PlantedBug.transferSkipsAKey.isPlanted { next = entry.token + 1 }
                        partitionsLeft += 1
                        break
                    }
                    found.append(entry)
                    byteCount += entry.byteCount
                }
                from = page.next
            }
            if next == nil, last < tokens.upperBound {
                next = last + 1
                partitionsLeft += 1
            }
        }
        let (entries, unreadable) = try current(of: found)
        for token in unreadable {
            damaged.insert(configuration.tokenSpace.partition(of: token))
        }
        let averageSize = UInt64(usage(of: 0...UInt64.max).bytes) / UInt64(max(heldCount, 1))
        return PulledBatch(
            entries: entries.map { TransferEntry(key: $0.key, object: $0.object, generation: generation) }, next: next,
            refused: refused,
            damaged: damaged, bytesLeft: averageSize * UInt64(partitionsLeft))
    }

    /// Returns the current objects of the entries, and the tokens with an object that cannot be read. Reads an object
    /// again if it was replaced since the scan, because the puller may not get the new version in any other way.
    func current(
        of found: [IndexEntry]
    ) throws(StorageFailure) -> (entries: [Entry], unreadable: [UInt64]) {
        var result: [Entry] = []
        var unreadable: [UInt64] = []
        result.reserveCapacity(found.count)
        for (entry, object) in zip(found, try objects(of: found)) {
            if let object {
                result.append(object)
                continue
            }
            var isWhole = false
            for _ in 0..<8 where !isWhole {
                let read = try objects(of: entries(of: entry.token))
                result += read.compactMap { $0 }
                isWhole = read.allSatisfy { $0 != nil }
            }
            if !isWhole { unreadable.append(entry.token) }
        }
        return (result, unreadable)
    }

    /// Returns the indices of the offered entries that are not stored here. It reads the index in pages, because
    /// threads that take its lock for each entry spend most of their time waiting for each other.
    ///
    /// If they `mustBeIntact`, because the sender gives up its copies, those that are known to be damaged are missing.
    func missing(of offered: [OfferRequest.Entry], mustBeIntact: Bool = false) -> [Int] {
        var stored: ArraySlice<IndexEntry> = []
        var covered: ClosedRange<UInt64>?
        return offered.indices.filter { index in
            let entry = offered[index]
            if let tokens = covered, tokens.contains(entry.token) {
                stored = stored.drop { $0.token < entry.token }
                covered = entry.token...tokens.upperBound
            } else {
                let page = page(tokens: entry.token...UInt64.max, limit: min(offered.count - index, 128))
                stored = (mustBeIntact ? withoutKnownDamage(page.entries) : page.entries)[...]
                covered = entry.token...(page.next.map { $0 - 1 } ?? .max)
            }
            return !stored.prefix { $0.token == entry.token }.contains { $0.hash == entry.hash }
        }
    }

    fileprivate func has(_ offer: OfferDigest) -> Bool {
        let stored = page(tokens: offer.tokens, limit: offer.entryCount + 1).entries
        if PlantedBug.offerDigestIsOnlyCounted.isPlanted { return stored.count == offer.entryCount }
        return withoutKnownDamage(stored).count == stored.count && offer.matches(stored.map(OfferRequest.Entry.init))
    }

    /// Loads the first of some entries. If this `isHandover`, which passes over damaged records for good, a record in a
    /// bad sector is a failed read: it may be readable later.
    func loadEntries(
        _ wanted: [OfferRequest.Entry], byteLimit: Int, isHandover: Bool = false
    ) throws(StorageFailure) -> (entries: [LoadedEntry], byteCount: Int) {
        let generation = generation
        var loaded: [LoadedEntry] = []
        var byteCount = 0
        for entry in wanted where loaded.isEmpty || byteCount < byteLimit {
            var found = entries(of: entry.token)
            if found.count != 1 {
                found.removeAll { $0.hash != entry.hash }
            }
            // If the token has a single key, a later version of it covers the requested one.
            guard !found.isEmpty else {
                loaded.append(.gone)
                continue
            }
            if found[0].isLarge, !loaded.isEmpty { break }
            byteCount += found[0].byteCount
            let result = try load(found[0], generation: generation)
            let mayRecover = isHandover && result == .unreadable && !isDestroyed(found[0])
            loaded.append(mayRecover && !PlantedBug.failedReadEndsHandover.isPlanted ? .failedRead : result)
        }
        return (loaded, byteCount)
    }

    /// Loads one entry. A failed read does not throw, so that it does not hold up the entries after it.
    private func load(_ entry: IndexEntry, generation: ReapGeneration) throws(StorageFailure) -> LoadedEntry {
        do throws(StorageFailure) {
            if let found = try object(of: entry) {
                return .found(TransferEntry(key: found.key, object: found.object, generation: generation))
            }
        } catch {
            guard error != .closed else { throw error }
            if PlantedBug.failedReadEndsHandover.isPlanted { return .unreadable }
            return .failedRead
        }
        return entries(of: entry.token).contains { $0.hash == entry.hash } ? .unreadable : .gone
    }

    fileprivate func listHints(
        for recipient: NodeID, from first: UInt64, limit: Int
    ) throws(StorageFailure) -> StorageAnswer {
        var (records, next) = try hints(for: recipient, from: first, limit: limit)
        // A page contains hints for all recipients, so later pages can have some for this one if this page has none.
        while records.isEmpty, let from = next {
            (records, next) = try hints(for: recipient, from: from, limit: limit)
        }
        return .hints(records.map { HintEntry(key: $0.key, token: $0.token, sequence: $0.sequence) }, next: next)
    }

    fileprivate func loadHintedCopies(_ wanted: [HintEntry], byteLimit: Int) throws(StorageFailure) -> StorageAnswer {
        let generation = generation
        var loaded: [LoadedEntry] = []
        var byteCount = 0
        for hint in wanted where loaded.isEmpty || byteCount < byteLimit {
            if !loaded.isEmpty, entries(of: hint.token).contains(where: \.isLarge) { break }
            let object: Object?
            do throws(StorageFailure) {
                object = try read(token: hint.token, key: hint.key)
            } catch .damaged {
                loaded.append(.unreadable)
                continue
            } catch {
                guard error != .closed, error != .busy else { throw error }
                loaded.append(.failedRead)
                continue
            }
            if let object {
                byteCount += entries(of: hint.token).first?.byteCount ?? 0
                loaded.append(.found(TransferEntry(key: hint.key, object: object, generation: generation)))
            } else {
                // If the copy exists but is damaged, the hint stays until the copy is repaired.
                loaded.append(entries(of: hint.token).isEmpty ? .gone : .unreadable)
            }
        }
        return .loaded(loaded, byteCount: byteCount)
    }
}

extension ArraySlice<OfferRequest.Entry> {
    /// Removes the entries before the token of `entry`, and returns whether it is among the others. They are sorted
    /// by token.
    fileprivate mutating func skip(to entry: IndexEntry) -> Bool {
        var index = startIndex
        while index < endIndex, self[index].token < entry.token { index += 1 }
        removeFirst(index - startIndex)
        while index < endIndex, self[index].token == entry.token {
            if self[index].hash == entry.hash { return true }
            index += 1
        }
        return false
    }
}

extension StoreInventory {
    /// Returns the inventory of a store when its node starts, in O(partitions + hints). It has the hints and marks that
    /// cannot be read, if they are for one of the members.
    package static func of(_ store: ObjectStore, in home: NodeHome) throws(StorageFailure) -> StoreInventory {
        let hintRecipients: [NodeID] = try store.recoverHints(members: home.membership.records.map(\.id))
        let configuration: RingConfiguration = home.ring
        var partitions = PartitionSet.none(of: configuration.partitions)
        for index in 0..<UInt32(configuration.partitions) {
            let partition = PartitionID(index: index)
            if !store.reader.page(tokens: configuration.tokenSpace.tokens(of: partition), limit: 1).entries.isEmpty {
                partitions.insert(partition)
            }
        }
        var inventory = StoreInventory(
            partitions: partitions, hintRecipients: hintRecipients,
            dirtyPartitions: store.dirtyPartitions, mayLackRecords: store.mayLackRecords)
        inventory.hasUnreadLog = store.reader.hasUnreadLog
        return inventory
    }
}

extension PartitionSet {
    /// Creates the set of partitions that have damaged records, or of all partitions if the tokens of some damaged
    /// records are unknown.
    package init(damagedIn reports: [SegmentDamage], of configuration: RingConfiguration) {
        self = .none(of: configuration.partitions)
        for report in reports where report.records > report.tokens.count {
            self = .all(of: configuration.partitions)
            return
        }
        for token in reports.lazy.flatMap(\.tokens) {
            insert(configuration.tokenSpace.partition(of: token))
        }
    }
}
