import StateMachines

/// A group in one process, without replicas or a disk, on which programs can be tested.
package struct IdealGroup {
    private var trees: GroupTrees = GroupTrees()
    private let reader: PageReader = PageReader(cache: PageCache(byteLimit: 0)) { _ in nil }

    package init() {}

    /// Runs a program, and keeps its changes unless it fails or waits.
    package mutating func run(seed: UInt64, _ program: (GroupRows) throws(GroupFailure) -> ProgramEnd)
        throws(GroupFailure) -> ProgramEnd
    {
        let rows: GroupRows = GroupRows(trees, version: 0, reader: reader, limits: GroupLimits(), seed: seed)
        let end: ProgramEnd = try program(rows)
        if let failure = rows.failure { throw failure }
        if end.awaited.isEmpty { trees = rows.trees }
        return end
    }
}
