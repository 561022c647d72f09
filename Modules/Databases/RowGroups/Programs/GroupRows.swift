import PlantedBugs
import StateMachines

/// Runs a program on the rows of a group. It may be called several times for one request, and only one call counts, so
/// it must have no other effect. If it throws, the program has changed nothing.
package typealias GroupInterpreter = (_ program: ByteBuffer, GroupRows) throws(GroupFailure) -> ProgramEnd

/// What a program returns.
package struct ProgramEnd {
    package let output: ByteBuffer
    package let awaited: [ByteBuffer]
    /// Whether the removal of an awaited row wakes the program too.
    package var wakesAtRemoval: Bool = false
    package var purpose: ProgramPurpose = .data
    /// A further step, which runs like another program, after the waiters that this one has woken. Its output is added
    /// to this one. It is left out if it fails or waits, or if the batch is full.
    package var rest: ByteBuffer?

    /// Creates the end of a program.
    ///
    /// - Parameter awaited: The keys of rows to wait for. If there are any, the program's changes are dropped, and it
    ///   runs again once one of these rows is written. The output is for the end of the request's patience.
    package init(_ output: ByteBuffer, awaiting awaited: [ByteBuffer] = []) {
        self.output = output
        var seen: Set<ByteBuffer> = []
        self.awaited = awaited.count > 1 ? awaited.filter { seen.insert($0).inserted } : awaited
    }
}

/// The rows of a group, as one program sees and changes them.
///
/// After a failure, the program has no effect even if it goes on.
package final class GroupRows {
    package typealias Row = (key: ByteBuffer, value: ByteBuffer)

    /// A range with at most this many rows, and the size of a page, is removed row by row, which copies no page.
    private static let smallRange: Int = 32
    /// The most written keys that are noted. Beyond that, it is cheaper to check all waiters.
    private static let notedKeys: Int = 4096

    /// The awaited row for which the program runs again.
    package let wakingKey: ByteBuffer?
    /// A random number for this run.
    package let seed: UInt64
    /// Whether the owners have room only in their reserve.
    package internal(set) var isStoreFull: Bool = false
    /// By how many bytes the rows have grown. The removal of a large range counts as what it frees in the pages.
    private(set) var growth: Int = 0
    private(set) var trees: GroupTrees
    private(set) var editor: TreeEditor
    package private(set) var hasWritten: Bool = false
    package private(set) var failure: GroupFailure?
    /// The keys that were set or removed in the group's own tree; `nil` if any may have been.
    private(set) var writtenKeys: [ByteBuffer]? = []
    private(set) var usedCopies: [UInt64] = []
    /// Whether rows were given up, so that the head needs a new ID.
    private(set) var breaksHistory: Bool = false
    /// Whether the runner holds back writes, and whether that has stopped the program.
    var areWritesHeld: Bool = false
    private(set) var isHeld: Bool = false
    private(set) var holdRequests: [WriteHold.Request] = []

    /// The programs that were waiting when the batch began.
    var room: WaitingRoom?

    private let version: UInt64
    private let reader: PageReader
    private let limits: GroupLimits
    /// The index of the copy that the program works on.
    private var selected: Int?
    /// A range in which the last scan has passed many removals, and no row.
    private var gap: KeyRange?
    private var releasedTerm: UInt64 = 0

    init(
        _ trees: GroupTrees, version: UInt64, reader: PageReader, limits: GroupLimits, wakingKey: ByteBuffer? = nil,
        seed: UInt64 = 0
    ) {
        self.seed = seed
        self.wakingKey = wakingKey
        self.trees = trees
        self.version = version
        self.reader = reader
        self.limits = limits
        editor = TreeEditor(reader: reader, limits: limits)
    }

    /// Whether the program is still far from its limit of bytes. Work that can go on in a later program, such as
    /// expiry, asks before each unit. A program begins with room, so such work always makes progress.
    package var hasRoom: Bool { editor.byteCount <= min(limits.programBytes / 16, 4 << 20) }

    /// The size of all rows, including replaced ones that lower pages still have. It reads no page.
    package var byteCount: Int { root.byteCount }

    /// The rows that programs wait for at this runner, with the numbers of these, the most first. It is not a part of
    /// the group's state, so nothing that is written may depend on it.
    package var waiters: [(key: ByteBuffer, count: Int)] { room?.counts ?? [] }

    package func value(for key: ByteBuffer) throws(GroupFailure) -> ByteBuffer? {
        let value = try attempt { () throws(GroupFailure) in try reader.value(for: key, in: root) }
        return reader.outrunsCache ? value?.detached : value
    }

    /// Returns the first or last rows of a range, up to the one that reaches a limit. They can be slices of pages.
    package func rows(in range: KeyRange, isReversed: Bool = false, limit: Int, byteLimit: Int = .max)
        throws(GroupFailure) -> [Row]
    {
        guard limit > 0 else { return [] }
        var found: [Row] = []
        var byteCount: Int = 0
        try scan(range, isReversed: isReversed) { key, value in
            if found.isEmpty { found.reserveCapacity(min(limit, 16)) }
            found.append((key, value))
            byteCount += key.readableBytes + value.readableBytes
            return found.count < limit && byteCount < byteLimit
        }
        guard reader.outrunsCache, found.count <= Self.smallRange, byteCount < limits.pageBytes else { return found }
        return found.map { ($0.key.detached, $0.value.detached) }
    }

    /// Passes the key and the value of each row in a range, as long as the function returns true. It must not write.
    package func scan(
        _ range: KeyRange, isReversed: Bool, while goesOn: (ByteBuffer, ByteBuffer) throws(GroupFailure) -> Bool
    ) throws(GroupFailure) {
        var firstRemoval = range.start
        var removals = 0
        try attempt { () throws(GroupFailure) in
            try reader.scan(range, isReversed: isReversed, in: root) { key, value throws(GroupFailure) in
                if let value {
                    removals = 0
                    return try goesOn(key, value)
                }
                removals += 1
                if removals == 1 { firstRemoval = key }
                if removals > limits.gapRows {
                    gap = isReversed ? KeyRange(start: key, end: firstRemoval) : KeyRange(start: firstRemoval, end: key)
                }
                return true
            }
        }
    }

    /// Returns the number of rows in a range, in a time that does not depend on it.
    package func count(in range: KeyRange) throws(GroupFailure) -> Int {
        try attempt { () throws(GroupFailure) in
            try max(reader.rank(of: range.end, in: root) - reader.rank(of: range.start, in: root), 0)
        }
    }

    /// Returns the key of the row that follows a number of others in a range, in a time that does not depend on that.
    package func key(in range: KeyRange, atRank rank: Int) throws(GroupFailure) -> ByteBuffer? {
        let near: (key: ByteBuffer, distance: Int) = try attempt { () throws(GroupFailure) in
            try reader.approach(rank: reader.rank(of: range.start, in: root) + rank, in: root)
        }
        return try rows(in: KeyRange(start: near.key, end: range.end), limit: near.distance + 1).dropFirst(
            max(near.distance, 0)
        ).first?.key
    }

    /// Sets a row, and returns its earlier value.
    @discardableResult
    package func set(_ key: ByteBuffer, to value: ByteBuffer) throws(GroupFailure) -> ByteBuffer? {
        guard key.readableBytes <= GroupLimits.keyBytes else {
            throw fail(.tooLarge("a key", limit: GroupLimits.keyBytes))
        }
        guard value.readableBytes <= GroupLimits.valueBytes else {
            throw fail(.tooLarge("a row", limit: GroupLimits.valueBytes))
        }
        return try replace(key, by: value)
    }

    /// Removes a row, and returns its value. If there is none, this is not a write.
    @discardableResult
    package func remove(_ key: ByteBuffer) throws(GroupFailure) -> ByteBuffer? { try replace(key, by: nil) }

    /// Removes the rows of a range, at a cost that depends on neither their number nor their size. Returns them if they
    /// were few and small, and otherwise `nil`.
    @discardableResult
    package func remove(_ range: KeyRange) throws(GroupFailure) -> [Row]? {
        let byteLimit = TreeEditor.areRemovalsCostly ? .max : limits.pageBytes
        let first: [Row] = try rows(in: range, limit: Self.smallRange + 1, byteLimit: byteLimit)
        guard !first.isEmpty else { return [] }
        let byteCount: Int = first.reduce(0) { $0 + $1.key.readableBytes + $1.value.readableBytes }
        guard first.count > Self.smallRange || byteCount >= byteLimit else {
            try change { root throws(GroupFailure) in try editor.remove(first, of: range, in: &root) }
            growth -= byteCount
            for row in first { try noteWrite(of: row.key) }
            return first
        }
        let before: Int = root.byteCount
        try cut(range)
        growth -= max(before - root.byteCount, byteCount)
        return nil
    }

    /// Removes all rows. It neither reads nor writes a page, so it works in a damaged group.
    package func clear() throws(GroupFailure) {
        gap = nil
        growth -= root.byteCount
        try cut(.all)
    }

    // MARK: - Lost pages

    /// Reads as if lost pages were empty, and tells whether there was none. The function must neither count nor write.
    package func skippingLoss<Value, Failure: Error>(_ read: () throws(Failure) -> Value) throws(Failure)
        -> (value: Value, isWhole: Bool)
    {
        defer { gap = nil }
        return try reader.skippingLoss(read)
    }

    package func searchGaps(in range: KeyRange) throws(GroupFailure) -> GapSearch {
        try attempt { () throws(GroupFailure) in try GapSearch(of: range, in: root, reader: reader) }
    }

    /// Fails if one of the next pages is lost. Returns the key at which to go on, or `nil` at the end.
    func checkPages(from start: ByteBuffer, readsLeaves: Bool) throws(GroupFailure) -> ByteBuffer? {
        try attempt { () throws(GroupFailure) in
            try PageCheck(from: start, in: root, readsLeaves: readsLeaves, reader: reader).next
        }
    }

    /// Gives up the rows of the lost pages that a search has found. It fails if more is lost around them by now.
    package func giveUp(_ gaps: [KeyRange]) throws(GroupFailure) {
        for lost in gaps where lost.contains(lost.start) {
            try change { root throws(GroupFailure) in try editor.close(lost, in: &root) }
        }
        try noteWrite(of: nil)
        breaksHistory = true
    }

    /// Installs a draft that has an earlier state of the group.
    package func goBack(toDraft id: UInt64) throws(GroupFailure) {
        try install(draft: id)
        breaksHistory = true
    }

    /// Sets a small row without moving any other down, so that it works wherever that row can be read.
    package func setInHead(_ key: ByteBuffer, to value: ByteBuffer) throws(GroupFailure) {
        editor.holdsChanges = true
        defer { editor.holdsChanges = false }
        try set(key, to: value)
    }

    // MARK: - Pins and drafts

    /// Keeps the group's rows as they are now for later programs to read, under a random ID. It copies no page.
    package func pin(as id: UInt64) throws(GroupFailure) {
        try add(GroupTrees.Copy(id: id, pinnedVersion: version, root: trees.root))
    }

    /// Makes a snapshot pin, under a random ID.
    ///
    /// It fails as `damaged` if the head is lost, and as `busy` without a free slot. An archive pin also fails as
    /// `full`, and as `invalid` if the program has found one with a higher term.
    package func pin(as id: UInt64, for holder: PinHolder) throws(GroupFailure) {
        try attempt { () throws(GroupFailure) in
            if isStoreFull, holder != .reader { throw GroupFailure(.full, "the owners have no room for a pin") }
            try add(trees.makePin(as: id, for: holder, version: version, releasedTerm: releasedTerm))
        }
    }

    /// The snapshot pins, the oldest first. Reading them renews no lease.
    package var snapshotPins: [SnapshotPin] { trees.snapshotPins }

    /// Asks the runner to hold back later writes to the group's own rows, for a short time. This is not a write.
    package func holdWrites(for attempt: UInt64, upTo duration: Duration = .milliseconds(150)) {
        holdRequests.append(WriteHold.Request(attempt: attempt, duration: duration))
    }

    package func endHold(of attempt: UInt64) { holdRequests.append(WriteHold.Request(attempt: attempt, duration: nil)) }

    /// Passes, in order, each key whose row differs from that in a pin, with its value, or `nil` if it was removed.
    ///
    /// - Returns: The key at which to go on, if the function has returned false or the comparison has done its share of
    ///   work. It follows the start of the range, and all keys that were passed.
    package func changes(
        in range: KeyRange, since pin: UInt64, while goesOn: (ByteBuffer, ByteBuffer?) throws(GroupFailure) -> Bool
    ) throws(GroupFailure) -> ByteBuffer? {
        let copy = try trees.copies[index(of: pin)]
        let isForgotten = PlantedBug.installedDraftRemovesNothing.isPlanted && copy.record?.state == .replaced
        let pinned = isForgotten ? Page() : copy.root
        var comparison = TreeComparison(reader: reader, limits: limits)
        return try attempt { () throws(GroupFailure) in
            try comparison.run(in: range, from: pinned, to: root, visit: goesOn)
        }
    }

    /// Adds an empty tree for later programs to fill, under a random ID.
    package func beginDraft(as id: UInt64) throws(GroupFailure) {
        try add(GroupTrees.Copy(id: id, pinnedVersion: nil, root: Page()))
    }

    /// Makes the following calls work on a pin or a draft, or with `nil` on the group's own rows.
    package func select(_ id: UInt64?) throws(GroupFailure) {
        (selected, gap) = (nil, nil)
        if let id { selected = try index(of: id) }
    }

    /// Replaces the group's rows by those of a draft, and selects them.
    package func install(draft id: UInt64) throws(GroupFailure) {
        let index: Int = try index(of: id)
        guard trees.copies[index].pinnedVersion == nil else { throw fail(Self.pinIsFixed) }
        try select(nil)
        try clear()
        trees.installDraft(at: index)
    }

    /// Ends a pin or a draft, and selects the group's own rows.
    package func release(_ id: UInt64) throws(GroupFailure) {
        let ended = trees.copies.remove(at: try index(of: id))
        releasedTerm = max(releasedTerm, ended.archiveTerm ?? 0)
        hasWritten = true
        try select(nil)
    }

    private static let pinIsFixed: GroupFailure = GroupFailure(.invalid, "a pin can only be read")

    private func add(_ copy: GroupTrees.Copy) throws(GroupFailure) {
        try attempt { () throws(GroupFailure) in try trees.add(copy) }
        hasWritten = true
    }

    private func index(of id: UInt64) throws(GroupFailure) -> Int {
        guard let index = trees.copies.firstIndex(where: { $0.id == id }) else {
            throw fail(GroupFailure(.expired, "the pin or draft has run out: begin again"))
        }
        if !usedCopies.contains(id) { usedCopies.append(id) }
        return index
    }

    // MARK: - Access

    private var root: Page { selected.map { trees.copies[$0].root } ?? trees.root }

    private func replace(_ key: ByteBuffer, by value: ByteBuffer?) throws(GroupFailure) -> ByteBuffer? {
        let earlier: ByteBuffer? = try change { root throws(GroupFailure) in try editor.set(key, to: value, in: &root) }
        guard value != nil || earlier != nil else { return nil }
        func size(_ value: ByteBuffer?) -> Int { value.map { key.readableBytes + $0.readableBytes } ?? 0 }
        growth += size(value) - size(earlier)
        try noteWrite(of: key)
        return earlier
    }

    /// Notes that a row was written; with `nil`, that any may have been.
    private func noteWrite(of key: ByteBuffer?) throws(GroupFailure) {
        hasWritten = true
        guard selected == nil else { return }
        isHeld = areWritesHeld
        if isHeld { throw fail(.occupied) }
        if writtenKeys?.count == Self.notedKeys { writtenKeys = nil }
        if let key { writtenKeys?.append(key) } else { writtenKeys = nil }
        trees.outdatePins(after: version)
    }

    private func cut(_ range: KeyRange) throws(GroupFailure) {
        try change { root throws(GroupFailure) in try editor.remove(range, in: &root) }
        try noteWrite(of: nil)
    }

    private func change<Value>(_ body: (inout Page) throws(GroupFailure) -> Value) throws(GroupFailure) -> Value {
        func apply(to root: inout Page) throws(GroupFailure) -> Value {
            // Otherwise a queue would pass the removals at its end again for each element.
            if let gap = gap.take() { try editor.remove(gap, in: &root) }
            return try body(&root)
        }
        return try attempt { () throws(GroupFailure) in
            guard let selected else { return try apply(to: &trees.root) }
            guard trees.copies[selected].pinnedVersion == nil else { throw Self.pinIsFixed }
            return try apply(to: &trees.copies[selected].root)
        }
    }

    private func attempt<Value>(_ body: () throws(GroupFailure) -> Value) throws(GroupFailure) -> Value {
        if let failure { throw failure }
        do { return try body() } catch { throw fail(error) }
    }

    private func fail(_ error: GroupFailure) -> GroupFailure {
        failure = failure ?? error
        return error
    }
}
