import StateMachines

/// Runs a program on the rows of a group. It may be called several times for one request, and only one call counts, so
/// it must have no other effect. If it throws, the program has changed nothing.
package typealias GroupInterpreter = (_ program: ByteBuffer, GroupRows) throws(GroupFailure) -> ProgramEnd

/// What a program returns.
package struct ProgramEnd {
    let output: ByteBuffer
    let awaited: [ByteBuffer]

    /// Creates the end of a program.
    ///
    /// - Parameter awaited: The keys of rows to wait for. If there are any, the program's changes are dropped, and it
    ///   runs again once one of these rows is written. The output is for the end of the request's patience.
    package init(_ output: ByteBuffer, awaiting awaited: [ByteBuffer] = []) {
        self.output = output
        self.awaited = awaited
    }
}

/// The rows of a group, as one program sees and changes them.
///
/// After a failure, the program has no effect even if it goes on.
package final class GroupRows {
    package typealias Row = (key: ByteBuffer, value: ByteBuffer)

    /// A range with at most this many rows is removed row by row, which copies no page.
    private static let smallRange: Int = 32

    private(set) var trees: GroupTrees
    private(set) var editor: TreeEditor
    private(set) var hasWritten: Bool = false
    private(set) var failure: GroupFailure?
    /// The keys that were set in the group's own tree; `nil` if that was replaced.
    private(set) var writtenKeys: [ByteBuffer]? = []
    private(set) var usedCopies: [UInt64] = []

    private let version: UInt64
    private let reader: PageReader
    private let limits: GroupLimits
    /// The index of the copy that the program works on.
    private var selected: Int?
    /// A range in which the last scan has passed many removals, and no row.
    private var gap: KeyRange?

    init(_ trees: GroupTrees, version: UInt64, reader: PageReader, limits: GroupLimits) {
        self.trees = trees
        self.version = version
        self.reader = reader
        self.limits = limits
        editor = TreeEditor(reader: reader, limits: limits)
    }

    package func value(for key: ByteBuffer) throws(GroupFailure) -> ByteBuffer? {
        try attempt { () throws(GroupFailure) in try reader.value(for: key, in: root) }
    }

    /// Returns the first or last rows of a range. Their bytes are slices of pages.
    package func rows(in range: KeyRange, isReversed: Bool = false, limit: Int) throws(GroupFailure) -> [Row] {
        guard limit > 0 else { return [] }
        var found: [Row] = []
        var removals: (first: ByteBuffer, count: Int)?
        try attempt { () throws(GroupFailure) in
            try reader.scan(range, isReversed: isReversed, in: root) { key, value in
                if let value { found.append((key, value)) }
                removals = value == nil ? (removals?.first ?? key, (removals?.count ?? 0) + 1) : nil
                if let (first, count) = removals, count > limits.gapRows {
                    gap = isReversed ? KeyRange(start: key, end: first) : KeyRange(start: first, end: key)
                }
                return found.count < limit
            }
        }
        return found
    }

    package func set(_ key: ByteBuffer, to value: ByteBuffer) throws(GroupFailure) {
        try change { root throws(GroupFailure) in
            guard key.readableBytes <= GroupLimits.keyBytes else {
                throw .tooLarge("a key", limit: GroupLimits.keyBytes)
            }
            guard value.readableBytes <= GroupLimits.valueBytes else {
                throw .tooLarge("a row", limit: GroupLimits.valueBytes)
            }
            try editor.set(key, to: value, in: &root)
        }
        if selected == nil { writtenKeys?.append(key) }
    }

    /// Removes a row. If there is none, this is not a write.
    package func remove(_ key: ByteBuffer) throws(GroupFailure) {
        guard try value(for: key) != nil else { return }
        try change { root throws(GroupFailure) in try editor.remove(key, in: &root) }
    }

    /// Removes the rows of a range, in a time that does not depend on their number.
    package func remove(_ range: KeyRange) throws(GroupFailure) {
        let first: [Row] = try rows(in: range, limit: Self.smallRange + 1)
        guard !first.isEmpty else { return }
        try change { root throws(GroupFailure) in
            guard first.count <= Self.smallRange else { return try editor.remove(range, in: &root) }
            for row in first { try editor.remove(row.key, in: &root) }
        }
    }

    /// Removes all rows. It neither reads nor writes a page, so it works in a damaged group.
    package func clear() throws(GroupFailure) {
        gap = nil
        try change { root throws(GroupFailure) in try editor.remove(KeyRange.all, in: &root) }
    }

    // MARK: - Pins and drafts

    /// Keeps the group's rows as they are now for later programs to read, under a random ID. It copies no page.
    package func pin(as id: UInt64) throws(GroupFailure) {
        try add(GroupTrees.Copy(id: id, pinnedVersion: version, root: trees.root))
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
        trees.root = trees.copies.remove(at: index).root
        writtenKeys = nil
    }

    /// Ends a pin or a draft, and selects the group's own rows.
    package func release(_ id: UInt64) throws(GroupFailure) {
        trees.copies.remove(at: try index(of: id))
        hasWritten = true
        try select(nil)
    }

    private static let pinIsFixed: GroupFailure = GroupFailure(.invalid, "a pin can only be read")

    private func add(_ copy: GroupTrees.Copy) throws(GroupFailure) {
        guard !trees.copies.contains(where: { $0.id == copy.id }) else {
            throw fail(GroupFailure(.invalid, "the group has a pin or a draft with this ID"))
        }
        guard trees.copies.count < GroupLimits.copies else {
            throw fail(GroupFailure(.busy, "the group has \(GroupLimits.copies) pins and drafts: try again later"))
        }
        trees.copies.append(copy)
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

    private var root: Page {
        get { selected.map { trees.copies[$0].root } ?? trees.root }
        set { if let selected { trees.copies[selected].root = newValue } else { trees.root = newValue } }
    }

    private func change(_ body: (inout Page) throws(GroupFailure) -> Void) throws(GroupFailure) {
        try attempt { () throws(GroupFailure) in
            if let selected, trees.copies[selected].pinnedVersion != nil { throw Self.pinIsFixed }
            // Otherwise a queue would pass the removals at its end again for each element.
            if let gap = gap.take() { try editor.remove(gap, in: &root) }
            try body(&root)
        }
        hasWritten = true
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
