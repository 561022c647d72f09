import Histories
import RowGroups
import StateMachines

/// The interpreter of simulated nodes. It runs each program on the real rows and on a model, and compares the two.
///
/// Each write leaves the number of a new *state* in a row, by which the next program finds its model. Runs that never
/// take effect make states too, so the states form trees, which ``GroupOrder`` judges.
final class GroupOracle {
    struct State {
        /// `nil` if the group was empty.
        let parent: Int?
        /// The first state since the group was empty.
        let era: Int
        let request: Int
        let rows: ModelRows
        /// Whether the group is empty, so that no program finds this state.
        let isWiped: Bool
    }

    /// One run of a program, whose number is its output.
    struct Run {
        let request: Int
        let seen: Int?
        let made: Int?
    }

    static let incompleteDraft: GroupFailure = GroupFailure(.invalid, "the draft lacks rows")
    private static let stateKey: ByteBuffer = ByteBuffer(string: "state")

    /// The program of each request.
    private(set) var programs: [GroupProgram] = []
    private(set) var states: [State] = []
    private var wrongRead: Violation?
    private var runs: [Run] = []
    private var pins: PinOracle = PinOracle()

    var violation: Violation? { wrongRead ?? pins.violation }

    /// Returns the bytes of the next request's program.
    func add(_ program: GroupProgram) -> ByteBuffer {
        programs.append(program)
        return ByteBuffer(integer: programs.count - 1)
    }

    /// Returns the part of a program, or of its output, that follows the first step.
    static func secondStep(in bytes: ByteBuffer) -> ByteBuffer? { bytes.getSlice(at: bytes.readerIndex + 8, length: 8) }

    func run(of output: ByteBuffer) -> Run { runs[Self.number(in: output)] }

    func rows(of state: Int?) -> ModelRows { state.map { states[$0].rows } ?? ModelRows() }

    func interpret(_ bytes: ByteBuffer, _ real: GroupRows) throws(GroupFailure) -> ProgramEnd {
        let request: Int = Self.number(in: bytes)
        let seen: Int? = try real.value(for: Self.stateKey).map(Self.number)
        var model: ModelRows = rows(of: seen)
        func expect(_ holds: Bool) {
            guard !holds, wrongRead == nil else { return }
            wrongRead = Violation(
                .groupsAreLinearizable, "request \(request), \(programs[request]), reads rows that the group never had")
        }
        func end(made: Int?, awaiting keys: [ByteBuffer] = []) -> ProgramEnd {
            runs.append(Run(request: request, seen: seen, made: made))
            var end: ProgramEnd = ProgramEnd(ByteBuffer(integer: runs.count - 1), awaiting: keys)
            end.rest = Self.secondStep(in: bytes)
            end.wakesAtRemoval = request.isMultiple(of: 4)
            return end
        }
        var isWiped: Bool = false
        pins.checkFlags(of: real, in: seen)
        switch programs[request] {
        case .snapshot(let step):
            try pins.run(step, on: real, at: PinOracle.Moment(state: seen, rows: model))
            return end(made: nil)
        case .read(let seed):
            var generator: SeededGenerator = SeededGenerator(seed: seed ?? 0)
            expect(seed == nil ? try model.matches(real) : try model.sampleMatches(real, using: &generator))
            return end(made: nil)
        case .readPin(let id, let expected):
            try real.select(id)
            expect(try expected.matches(real))
            return end(made: nil)
        case .change(let seed):
            var generator: SeededGenerator = SeededGenerator(seed: seed)
            for _ in 0...generator.below(3) {
                expect(try model.sampleMatches(real, using: &generator))
                try model.change(real, using: &generator)
            }
        case .give:
            try model.set(0, to: 1, in: real)
        case .take:
            expect(try model.matches(real, in: 0..<1))
            guard model.values[0] != nil else { return end(made: nil, awaiting: [ModelRows.key(0)]) }
            try model.set(0, to: nil, in: real)
        case .clear:
            try real.clear()
            fallthrough
        case .wipe:
            if request.isMultiple(of: 2) { try real.clear() }
            for row in try real.rows(in: KeyRange(prefix: ByteBuffer()), limit: .max) { try real.remove(row.key) }
            (model, isWiped) = (ModelRows(), true)
        case .pin(let id): try real.pin(as: id)
        case .release(let id): try real.release(id)
        case .beginDraft(let id): try real.beginDraft(as: id)
        case .fill(let id, var draft, let part):
            try real.select(id)
            for number in part { try draft.set(number, to: draft.values[number], in: real) }
            try real.select(nil)
        case .install(let id, let draft):
            try real.install(draft: id)
            // An outdated head may lack a part of the draft. Such a run must never reach the client.
            guard try draft.matches(real) else { throw Self.incompleteDraft }
            model = draft
        }
        if !isWiped { try real.set(Self.stateKey, to: ByteBuffer(integer: states.count)) }
        let era: Int = seen.map { states[$0].era } ?? states.count
        states.append(State(parent: seen, era: era, request: request, rows: model, isWiped: isWiped))
        return end(made: states.count - 1)
    }

    private static func number(in bytes: ByteBuffer) -> Int {
        guard let number = bytes.getInteger(at: bytes.readerIndex, as: Int.self) else {
            preconditionFailure("\(bytes) is not a number of the oracle")
        }
        return number
    }
}
