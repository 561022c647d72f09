import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// A program for one group of tables.
///
///     program   perhaps 127 and the limit of the output n · perhaps 126 and a follower's pass 8 ·
///               kind n · optional version n · the step
///     output    perhaps 3 and the runs of a handover… ·
///               0 · the answer,   or   1 · the group's later version n,   or   2 · the answer after a collision
protocol Step: Packable {
    associatedtype Answer: Packable

    static var kind: StepKind { get }
    /// Whether it usually writes nothing.
    static var isRead: Bool { get }

    func run(in context: StepContext) throws(GroupFailure) -> Answer
}

/// The numbers travel between nodes.
enum StepKind: Int {
    case lookUp = 0
    case listNames = 1
    case replaceTable = 2
    case fence = 3
    case read = 4
    case measure = 5
    case prepare = 6
    case decide = 7
    case inquire = 8
    case resolve = 9
    case tidy = 10
    case rejectEdit = 11
    case measureWithReceipts = 12
    case changeDraft = 13
    case load = 14
    case installDraft = 15
    case findSource = 16
    case tidyDrafts = 17
    case findGaps = 18
    case admitLoss = 19
    case mend = 20
    case listSpaces = 21
    case findOrphans = 22
    case readRest = 23
    case findSharding = 24
    case readValues = 30
    case swapStandbyRecord = 31
    case surveyOutbox = 32
    case readNotes = 33
    case trimOutbox = 34
    case dropOutbox = 35
    case listOutboxes = 36
    case appendNotes = 37
    case inspectLog = 38
    case readLog = 39
    case changeLog = 40
    case listLogs = 41
    case tidyLogs = 42
    case listCheckpoints = 43
    case swapCheckpoint = 44
    case findStreams = 45
    case tidyStreams = 46
    case breakStream = 47
    case mendLogs = 48
    case dropStrayRecords = 49
    case swapOwnCheckpoint = 50
    case listTriggers = 51
    case measureBacklogs = 52
    case trimLog = 53

    /// Whether the step runs even if the group's state is lost.
    var expectsLoss: Bool { self == .findGaps || self == .mend || self == .mendLogs || self == .readRest }
}

/// The first number of an output.
enum OutputKind: Int, Packable {
    case answer = 0
    case laterVersion = 1
    case collision = 2
    case handover = 3
}

/// The answer of a step that has nothing to tell.
struct Done: Packable {
    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}
}

/// Runs the programs of each ``TableGroup``.
package enum TableInterpreter {
    /// It precedes the limit of a step's output, and is not the number of a kind.
    static let limitMark: Int = 127
    /// The same for the pass of a standby's follower.
    static let passMark: Int = 126

    package static func run(
        _ program: ByteBuffer, on rows: GroupRows, at time: CommonTime, limits: TableLimits = TableLimits()
    )
        throws(GroupFailure) -> ProgramEnd
    {
        var rest: ByteBuffer = program
        let outputLimit: Int = readLimit(from: &rest)
        if let pass = readPass(from: &rest) { try StandbyMark.raise(to: pass, in: rows) }
        guard let (number, version): (Int, Int?) = try? (rest.unpack(), rest.unpack()),
            let kind = StepKind(rawValue: number)
        else {
            throw GroupFailure(
                .invalid, "the node that runs this part of the table cannot read the request: upgrade it")
        }
        func begin() throws(GroupFailure) -> StepContext { try StepContext(rows, at: time, limits: limits) }
        let context: StepContext = try kind.expectsLoss ? rows.skippingLoss(begin).value : begin()
        var output: ByteBuffer = ByteBuffer(capacity: 256)
        if let version, version < context.state.version, kind != .prepare || !PlantedBug.outdatedWriterPasses.isPlanted
        {
            output.pack(OutputKind.laterVersion, context.state.version)
            return ProgramEnd(output)
        }
        func run<Own: Step>(_: Own.Type) throws(GroupFailure) {
            let answer = try Own(stored: rest).run(in: context)
            output.pack(context.reportsCollision ? OutputKind.collision : .answer, answer)
        }
        switch kind {
        case .lookUp: try run(LookUp.self)
        case .listNames: try run(ListNames.self)
        case .replaceTable: try run(ReplaceTable.self)
        case .fence: try run(Fence.self)
        case .read: try run(Read.self)
        case .measure: try run(Measure.self)
        case .prepare: try run(Prepare.self)
        case .decide: try run(Decide.self)
        case .inquire: try run(Inquire.self)
        case .resolve: try run(Resolve.self)
        case .tidy: try run(Tidy.self)
        case .rejectEdit: try run(RejectEdit.self)
        case .measureWithReceipts: try run(MeasureWithReceipts.self)
        case .changeDraft: try run(ChangeDraft.self)
        case .load: try run(Load.self)
        case .installDraft: try run(InstallDraft.self)
        case .findSource: try run(FindSource.self)
        case .tidyDrafts: try run(TidyDrafts.self)
        case .findGaps: try run(FindGaps.self)
        case .admitLoss: try run(AdmitLoss.self)
        case .mend: try run(Mend.self)
        case .listSpaces: try run(ListSpaces.self)
        case .findOrphans: try run(FindOrphans.self)
        case .readRest: try run(ReadRest.self)
        case .findSharding: try run(FindSharding.self)
        case .readValues: try run(ReadValues.self)
        case .swapStandbyRecord: try run(SwapStandbyRecord.self)
        case .surveyOutbox: try run(SurveyOutbox.self)
        case .readNotes: try run(ReadNotes.self)
        case .trimOutbox: try run(TrimOutbox.self)
        case .dropOutbox: try run(DropOutbox.self)
        case .listOutboxes: try run(ListOutboxes.self)
        case .appendNotes: try run(AppendNotes.self)
        case .inspectLog: try run(InspectLog.self)
        case .readLog: try run(ReadLog.self)
        case .changeLog: try run(ChangeLog.self)
        case .listLogs: try run(ListLogs.self)
        case .tidyLogs: try run(TidyLogs.self)
        case .listCheckpoints: try run(ListCheckpoints.self)
        case .swapCheckpoint: try run(SwapCheckpoint.self)
        case .findStreams: try run(FindStreams.self)
        case .tidyStreams: try run(TidyStreams.self)
        case .breakStream: try run(BreakStream.self)
        case .mendLogs: try run(MendLogs.self)
        case .dropStrayRecords: try run(DropStrayRecords.self)
        case .swapOwnCheckpoint: try run(SwapOwnCheckpoint.self)
        case .listTriggers: try run(ListTriggers.self)
        case .measureBacklogs: try run(MeasureBacklogs.self)
        case .trimLog: try run(TrimLog.self)
        }
        guard output.readableBytes <= outputLimit else {
            throw GroupFailure(.tooLarge, "the reply has more than \(outputLimit) bytes")
        }
        // An older writer would not remove the entries that this one has added to a new index.
        if let version, rows.hasWritten, !PlantedBug.newerWriterLeavesFence.isPlanted {
            try context.raiseVersion(to: version)
        }
        if !context.handover.runs.isEmpty {
            let answer = exchange(&output, with: ByteBuffer(capacity: 512))
            output.pack(OutputKind.handover, context.handover.runs)
            output.writeImmutableBuffer(answer)
        }
        var end: ProgramEnd = ProgramEnd(output, awaiting: context.awaited.map { [$0] } ?? [])
        end.wakesAtRemoval = true
        end.purpose = context.addsData ? .data : context.freesLessThanReceipt ? .work(jobs: 0) : .removal
        return end
    }

    /// Returns whether a program works on a few items, so that it takes microseconds.
    package static func isBrief(_ program: ByteBuffer) -> Bool {
        var rest: ByteBuffer = program
        _ = readLimit(from: &rest)
        guard let (number, _): (Int, Int?) = try? (rest.unpack(), rest.unpack()) else { return false }
        return switch StepKind(rawValue: number) {
        case .prepare, .decide, .inquire, .resolve: true
        case .read: Read.isOfKeys(rest)
        default: false
        }
    }

    static func readLimit(from program: inout ByteBuffer) -> Int {
        var rest = program
        guard (try? Int(decoding: &rest)) == limitMark, let limit = try? Int(decoding: &rest) else { return .max }
        program = rest
        return limit
    }

    private static func readPass(from program: inout ByteBuffer) -> UInt64? {
        var rest = program
        guard (try? Int(decoding: &rest)) == passMark, let pass = try? UInt64(decoding: &rest) else { return nil }
        program = rest
        return pass
    }
}
