import StateMachines

/// The head and the pages that a store keeps of one group, for itself. They are in ``Space/meta``, so they are never
/// served, compared or sent, and earlier releases ignore them.
///
/// A record has the token and the key of its object, and the bytes of that object's value. Its hash is the token of
/// the head, so the index tells its group. Its state is ``ValueState/deleted``, which tells it from a mark.
package struct KeptRecords {
    /// The store's other records with that state have lower tokens.
    private static let tokens: ClosedRange<UInt64> = 256...UInt64.max

    private let store: ObjectStore
    private let head: UInt64

    package init(ofHead token: UInt64, in store: ObjectStore) {
        self.store = store
        head = token
    }

    /// Returns the tokens of the heads whose groups have records, in their order. A key is `nil` if only pages are
    /// left, and empty if it cannot be read.
    package static func heads(in reader: ObjectReader) -> [(token: UInt64, key: ByteBuffer?)] {
        var keys: [UInt64: ByteBuffer] = [:]
        var heads: Set<UInt64> = []
        forEachEntry(in: tokens, of: reader) { entry in
            heads.insert(entry.hash)
            guard entry.token == entry.hash else { return true }
            var records = try? reader.engine.read([entry], in: .meta)
            if records?[0] == nil { records = try? reader.engine.read(reader.entries(of: entry.token), in: .objects) }
            keys[entry.hash] = records?.first??.key.detached ?? ByteBuffer()
            return true
        }
        return heads.sorted().map { (token: $0, key: keys[$0]) }
    }

    /// Returns whether the index has a record for a head. It does not wait for the disk.
    package static func exist(ofHead token: UInt64, in reader: ObjectReader) -> Bool {
        reader.page(of: .meta, tokens: token...token, limit: 16).entries.contains { $0.isDeleted && $0.hash == token }
    }

    /// Returns the bytes of a committed record. Any thread that may wait for the disk can call it.
    package static func value(token: UInt64, key: ByteBuffer, in reader: ObjectReader) throws(StorageFailure)
        -> ByteBuffer?
    {
        try reader.engine.get(.meta, token: token, key: key)?.value
    }

    package var hasPages: Bool { !pages(limit: 1).isEmpty }

    /// Returns whether further records would leave the reserves of the disk and the memory alone.
    package func hasRoom(for byteCount: Int) -> Bool {
        !store.isOutOfRoom && store.batch.hasRoom(for: byteCount, .write)
            && store.memoryPressure.allows(store.reader.engine is MemoryEngine ? .write : .copy)
    }

    package func put(_ value: ByteBuffer, token: UInt64, key: ByteBuffer) {
        store.batch.byteCount += key.readableBytes + value.readableBytes
        store.batch.records.put(
            .meta, token: token, key: key, value: value, hash: head, state: .deleted, mayRepeat: true)
    }

    package func dropHead(key: ByteBuffer) { store.batch.records.drop(.meta, token: head, key: key, mayRepeat: true) }

    /// Drops some pages without reading them, and returns whether those were all. The batch must not put any.
    package func dropPages(limit: Int) -> Bool {
        let entries = pages(limit: limit)
        for entry in entries { store.batch.records.drop(unreadable: entry, in: .meta) }
        return entries.count < limit
    }

    private func pages(limit: Int) -> [IndexEntry] {
        let place: UInt64 = (head >> 48) << 48
        var found: [IndexEntry] = []
        Self.forEachEntry(in: place...(place | (UInt64.max >> 16)), of: store.reader) { entry in
            if entry.hash == head, entry.token != head { found.append(entry) }
            return found.count < limit
        }
        return found
    }

    /// Passes the entries of kept records until `body` returns `false`.
    private static func forEachEntry(
        in range: ClosedRange<UInt64>, of reader: ObjectReader, _ body: (IndexEntry) -> Bool
    ) {
        var next: UInt64? = range.lowerBound
        while let first = next {
            let page = reader.page(of: .meta, tokens: first...range.upperBound, limit: 256)
            for entry in page.entries where entry.isDeleted {
                guard body(entry) else { return }
            }
            next = page.next
        }
    }
}
