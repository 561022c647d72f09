import RowGroups
import StateMachines

/// The groups that simulated tables and databases run on: those of a whole cluster, or of a ``TableDrill``.
protocol TableCluster: AnyObject {
    var now: Int64 { get }
    /// The running nodes that have tables.
    var tableNodes: [Int] { get }
    func life(of node: Int) -> UInt32
    func after(_ nanoseconds: Int64, _ step: @escaping () -> Void)
    /// Runs a program. If the node dies, there may be no outcome.
    func perform(
        _ request: GroupRequest, on group: ByteBuffer, at node: Int, then next: @escaping (GroupOutcome) -> Void)

    /// Returns those of some groups that a node believes to run, as `UpkeepEvent.placed` has them.
    func placements(of groups: [ByteBuffer], at node: Int) -> [ByteBuffer: [UInt64]]
    func inspect(_ group: ByteBuffer, at node: Int) -> GroupInspection
    func sweep(_ group: ByteBuffer, at node: Int)
}
