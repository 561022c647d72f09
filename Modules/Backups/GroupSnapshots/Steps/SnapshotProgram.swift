import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Runs the steps of snapshots, on a group of any kind. No other program begins with their first byte.
///
///     250 · kind n · the step
package enum SnapshotProgram {
    /// The numbers travel between nodes.
    enum Kind: Int, Packable {
        case checkPin = 0
        case takePin = 1
        case releasePins = 2
        case readRows = 3
        case readItems = 4
        case readRecords = 5
    }

    static let tag: UInt8 = 250

    package static func matches(_ program: ByteBuffer) -> Bool { program.readableBytesView.first == tag }

    /// Runs a program, or returns `nil` if it is of another kind.
    package static func run(_ program: ByteBuffer, on rows: GroupRows) throws(GroupFailure) -> ProgramEnd? {
        var rest = program
        guard rest.readInteger() == tag else { return nil }
        let unknown = GroupFailure(.invalid, "the node that runs this group cannot read the request: upgrade it")
        guard let kind = try? Kind(decoding: &rest) else { throw unknown }
        func run<Step: SnapshotStep>(_: Step.Type) throws(GroupFailure) -> ProgramEnd {
            guard let step = try? Step(packed: rest) else { throw unknown }
            return ProgramEnd(try step.run(on: rows).packed)
        }
        switch kind {
        case .checkPin: return try run(CheckPin.self)
        case .takePin: return try run(TakePin.self)
        case .releasePins: return try run(ReleasePins.self)
        case .readRows: return try run(ReadRows.self)
        case .readItems: return try run(ShardRead.self)
        case .readRecords: return try run(ReadRecords.self)
        }
    }
}
