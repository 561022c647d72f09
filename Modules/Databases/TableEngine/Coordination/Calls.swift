import HeapModule
import RowGroups
import StateMachines
import TableItems

/// Why a step or an operation has no result.
enum Setback: Error {
    /// It had no effect, because a shard knows a later version of the catalogue.
    case outdated
    case failed(TableFailure)

    static let timeout: Setback = .failed(.notApplied(GroupFailure(.busy, "the table keeps changing: try again later")))
    static let noRoom: Setback = .failed(.noRoom)
    static let malformed: Setback = .failed(
        .unknown(GroupFailure(.invalid, "an owner's answer does not fit its question")))

    var failure: TableFailure { if case .failed(let failure) = self { failure } else { Self.timeout.failure } }

    /// The same for an operator, who has no use for the outcome.
    var cause: GroupFailure {
        switch failure {
        case .notApplied(let cause), .unknown(let cause): cause
        case .conflict: GroupFailure(.busy, "other writes keep holding the items")
        case .refused(let error): GroupFailure(.invalid, error.message)
        case let other: GroupFailure(.invalid, "\(other)")
        }
    }

    /// Whether a step had no effect, because it, its changes or its answer were too large for a group.
    var isTooLarge: Bool {
        if case .failed(.notApplied(let failure)) = self { failure.kind == .tooLarge } else { false }
    }

    /// The same for a request that has no effect, whatever has become of this step.
    var withoutEffect: Setback {
        if case .failed(.unknown(let failure)) = self { .failed(.notApplied(failure)) } else { self }
    }
}

typealias Completion<Value> = (Result<Value, Setback>) -> Void
/// Takes why some background work is left undone, if any is.
typealias Ending = (Setback?) -> Void

/// The steps and pauses that a node waits for, each with the function that goes on afterwards.
final class Calls {
    private struct Alarm: Comparable {
        let time: Instant
        let call: UInt64

        static func < (left: Alarm, right: Alarm) -> Bool { (left.time, left.call) < (right.time, right.call) }
    }

    let limits: TableLimits
    let outputs: OutputBudget
    let lines: WriteLines = WriteLines()
    private let mover: Mover = Mover()
    var generator: SeededGenerator
    var now: Instant = .zero
    var effects: [TableEffect] = []
    /// The latest version of the catalogue that any group has told.
    var latestVersion: Int = 0
    private var lastCall: UInt64 = 0
    private var alarms: Heap<Alarm> = []
    /// None of these is iterated.
    private var steps: [UInt64: (GroupOutcome) -> Void] = [:]
    private var pauses: [UInt64: () -> Void] = [:]
    private var finished: [Int: [UInt64]] = [:]

    init(limits: TableLimits, pool: OutputPool = OutputPool(), seed: UInt64) {
        (self.limits, generator) = (limits, SeededGenerator(seed: seed))
        outputs = OutputBudget(limits, in: pool)
    }

    var nextDeadline: Instant? { outputs.nextDeadline.orEarlier(alarms.min?.time) }

    /// Sends a step, which a shard refuses if it knows a later version than the one that is given.
    /// A step with a request's name needs the name of its table, for the report of a collision.
    /// A follower's step has a pass, which raises the group's `StandbyMark`, or is refused.
    func send<Own: Step>(
        _ step: Own, to group: TableGroup, version: Int? = nil, pass: UInt64? = nil, table: String = "",
        within room: OutputBudget.Reservation? = nil, isDeferred: Bool = false,
        then next: @escaping Completion<Own.Answer>
    ) {
        var program: ByteBuffer = ByteBuffer(capacity: 256)
        if let room { program.pack(TableInterpreter.limitMark, room.byteCount) }
        if let pass { program.pack(TableInterpreter.passMark, pass) }
        program.pack(Own.kind.rawValue, version, step)
        lastCall += 1
        steps[lastCall] = { [unowned self] outcome in
            if let room { outputs.settle(room, with: outcome) }
            let result: Result<Own.Answer, Setback> = answer(in: outcome, from: group, for: table)
            next(Own.isRead ? result.mapError(\.withoutEffect) : result)
        }
        var request: GroupRequest = GroupRequest(
            program: program, isRead: Own.isRead, patience: Own.kind == .prepare ? limits.patience : .zero)
        request.isDeferred = isDeferred
        request.suitsAnyOwner = Own.kind == .read || Own.kind == .lookUp
        effects.append(.perform(request, group: group.name, call: lastCall))
    }

    func pause(_ backoff: inout Backoff, then next: @escaping () -> Void) {
        pause(for: backoff.fail(base: .milliseconds(2), limit: .milliseconds(128), using: &generator), then: next)
    }

    func pause(for delay: Duration, then next: @escaping () -> Void) {
        lastCall += 1
        pauses[lastCall] = next
        alarms.insert(Alarm(time: now.advanced(by: delay), call: lastCall))
    }

    /// Notes that a record can go with the next write to its shard. The upkeep finds those that are left out.
    func noteFinished(_ attempt: Attempt) {
        if finished[attempt.home, default: []].count < Tidy.attemptLimit {
            finished[attempt.home, default: []].append(attempt.id)
        }
    }

    func takeFinished(in shard: Int) -> [UInt64] { finished.removeValue(forKey: shard) ?? [] }

    func receive(_ outcome: GroupOutcome, of call: UInt64) { steps.removeValue(forKey: call)?(outcome) }

    func expire() {
        while let alarm = alarms.min, alarm.time <= now { pauses.removeValue(forKey: alarms.removeMin().call)?() }
        outputs.expire(at: now)
    }

    /// Drops the functions, which refer to this object.
    func abandon() {
        (steps, pauses) = ([:], [:])
        outputs.abandon()
        lines.abandon()
    }

    private func answer<Answer: Packable>(in outcome: GroupOutcome, from group: TableGroup, for table: String)
        -> Result<Answer, Setback>
    {
        switch outcome {
        case .notApplied(let failure): return .failure(.failed(.notApplied(failure)))
        case .unknown(let failure): return .failure(.failed(.unknown(failure)))
        case .done(var output):
            do {
                var kind: OutputKind = try output.unpack()
                if kind == .handover, case .shard(let shard) = group {
                    mover.receive(try output.unpack(), from: shard, through: self)
                    kind = try output.unpack()
                }
                if kind == .collision { effects.append(.reportCollision(table: table)) }
                guard kind == .laterVersion else { return .success(try Answer(packed: output)) }
                latestVersion = max(latestVersion, try Int(packed: output))
                return .failure(.outdated)
            } catch {
                return .failure(.malformed)
            }
        }
    }
}

/// Begins something for each input, and goes on with all outputs, in the same order.
func gather<Input, Output>(
    _ inputs: [Input], each begin: (Input, @escaping (Output) -> Void) -> Void, then next: @escaping ([Output]) -> Void
) {
    guard !inputs.isEmpty else { return next([]) }
    guard inputs.count > 1 else { return begin(inputs[0]) { next([$0]) } }
    var (outputs, missing): ([Output?], Int) = (Array(repeating: nil, count: inputs.count), inputs.count)
    for (place, input) in inputs.enumerated() {
        begin(input) { output in
            (outputs[place], missing) = (.some(output), missing - 1)
            if missing == 0 { next(outputs.compactMap { $0 }) }
        }
    }
}

/// Does the same, and goes on with all values or with the first setback.
func gatherAll<Input, Value>(
    _ inputs: [Input], each begin: (Input, @escaping Completion<Value>) -> Void,
    then next: @escaping Completion<[Value]>
) {
    gather(inputs, each: begin) { results in
        next(Result { () throws(Setback) in try results.map { result throws(Setback) in try result.get() } })
    }
}

/// Does the same for background work.
func gatherEndings<Input>(_ inputs: [Input], each begin: (Input, @escaping Ending) -> Void, then next: @escaping Ending)
{
    gather(inputs, each: begin) { next($0.compactMap(\.self).first) }
}

extension Result where Failure == Setback {
    var setback: Setback? { if case .failure(let setback) = self { setback } else { nil } }

    /// Whether a step had no effect, because it needs a lost page.
    var isLoss: Bool {
        if case .failure(.failed(.notApplied(let failure))) = self { failure.kind == .damaged } else { false }
    }

    /// Returns the value, or passes the setback on.
    func value<Other>(else next: Completion<Other>) -> Success? {
        switch self {
        case .success(let value): return value
        case .failure(let setback):
            next(.failure(setback))
            return nil
        }
    }
}
