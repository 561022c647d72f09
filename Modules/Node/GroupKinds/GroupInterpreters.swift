import Causality
import ClusterArchive
import GroupSnapshots
import RedisCommands
import RowGroups
import Standby
import StateMachines
import TableEngine

/// Runs the programs of all kinds of groups.
package struct GroupInterpreters {
    private let databases: DatabaseLimits
    private let tables: TableLimits
    private let scripts: Program.ScriptRunner

    package init(
        databases: DatabaseLimits, tables: TableLimits = TableLimits(), scripts: @escaping Program.ScriptRunner
    ) {
        self.databases = databases
        self.tables = tables
        self.scripts = scripts
    }

    package func run(_ program: ByteBuffer, on rows: GroupRows, of kind: GroupKind?, at time: CommonTime)
        throws(GroupFailure) -> ProgramEnd
    {
        if let end = try ScrubProgram.run(program, on: rows) { return end }
        if let end = try SnapshotProgram.run(program, on: rows) { return end }
        if let end = try SalvageRequest.run(program, on: rows) { return end }
        switch kind {
        case .database:
            if let end = try MirrorProgram.run(program, on: rows) { return end }
            return try DatabaseRun.perform(program, on: rows, at: time, within: databases, scripts: scripts)
        case .tables: return try TableInterpreter.run(program, on: rows, at: time, limits: tables)
        case .logbook: return try LogbookProgram.run(program, on: rows)
        case nil: throw GroupFailure(.invalid, "the node that runs this group does not know its kind: upgrade it")
        }
    }
}
