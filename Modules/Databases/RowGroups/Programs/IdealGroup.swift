import StateMachines

/// A group in one process, without replicas or a disk, on which programs can be tested. It holds back no writes,
/// and its pins do not run out.
package struct IdealGroup {
    private var trees: GroupTrees = GroupTrees()
    private let cache: PageCache = PageCache(byteLimit: 0)
    private let storage: GroupLimits?
    /// Never iterated.
    private var pages: [PageName: ByteBuffer] = [:]

    /// Creates a group. With limits, it stores its pages, so that a program pays for those that it rewrites.
    package init(storingWithin limits: GroupLimits? = nil) {
        storage = limits
    }

    /// Runs a program, and keeps its changes unless it fails or waits.
    package mutating func run(seed: UInt64, _ program: (GroupRows) throws(GroupFailure) -> ProgramEnd)
        throws(GroupFailure) -> ProgramEnd
    {
        let end = try edit(seed: seed, program)
        if storage != nil {
            var flush: Flush = Flush(head: 0, version: 0, firstNumber: UInt64(pages.count), cache: cache)
            flush.addPages(below: &trees.root)
            for page in flush.pages { pages[page.name] = page.bytes }
        }
        return end
    }

    private mutating func edit(seed: UInt64, _ program: (GroupRows) throws(GroupFailure) -> ProgramEnd)
        throws(GroupFailure) -> ProgramEnd
    {
        let reader: PageReader = PageReader(cache: cache) { [pages] in pages[$0] }
        let rows: GroupRows = GroupRows(trees, version: 0, reader: reader, limits: storage ?? GroupLimits(), seed: seed)
        let end: ProgramEnd = try program(rows)
        if let failure = rows.failure { throw failure }
        if end.awaited.isEmpty { trees = rows.trees }
        return end
    }
}
