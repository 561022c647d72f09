import StateMachines
import TableItems

/// Moves the notes of one outbox into its log. Any number of nodes may do so at once.
struct Drain {
    /// Takes the shard's mark, or `nil` if the log can never get its next note.
    typealias End = Completion<UInt64?>

    let stream: UInt64
    let shard: Int
    let calls: Calls

    /// Moves at least the notes before an offset. It asks the log first, so it reads none while that is out of reach.
    func move(before goal: UInt64, then next: @escaping End) {
        guard goal > 0 else { return next(.success(0)) }
        calls.send(InspectLog(stream: stream), to: .home(ofStream: stream)) { result in
            if let found = result.value(else: next) { move(from: found.log.mark(of: shard), before: goal, then: next) }
        }
    }

    func move(from mark: UInt64, before goal: UInt64, then next: @escaping End) {
        guard mark < goal else { return next(.success(mark)) }
        let account = calls.outputs.open()
        let end: Completion<[UInt64]> = { result in
            calls.outputs.close(account)
            guard let marks = result.value(else: next) else { return }
            // Even without notes, this mark was read after the outbox. So another mover's trim would show in it.
            guard let later = marks.first, later > mark else { return next(.success(nil)) }
            trimIfDue(from: mark, to: later)
            move(from: later, before: goal, then: next)
        }
        Fetch(ReadNotes(stream: stream, offset: mark), from: .shard(shard), for: account, through: calls).run {
            result in
            guard let notes = result.value(else: end) else { return }
            let run = AppendNotes.Run(shard: shard, start: mark, notes: notes)
            calls.send(AppendNotes(stream: stream, runs: [run]), to: .home(ofStream: stream), then: end)
        }
    }

    /// Trims the outbox once for each batch of bytes, and leaves the rest to the upkeep.
    func trimIfDue(from start: UInt64, to mark: UInt64) {
        let size = UInt64(calls.limits.noteBatchBytes)
        guard start / size < mark / size else { return }
        calls.send(TrimOutbox(stream: stream, mark: mark), to: .shard(shard), isDeferred: true) { _ in }
    }

    /// Moves and trims the notes that the upkeep has found, or replaces their stream if that is broken.
    func empty(before goal: UInt64, then next: @escaping Ending) {
        move(before: goal) { result in
            guard case .success(let mark) = result else { return next(result.setback) }
            guard let mark else { return giveUp(then: next) }
            calls.send(TrimOutbox(stream: stream, mark: mark), to: .shard(shard)) { result in
                if case .success(false) = result { giveUp(then: next) } else { next(result.setback) }
            }
        }
    }

    private func giveUp(then next: @escaping Ending) {
        calls.send(BreakStream(stream: stream), to: .catalogue) { result in
            guard case .success(true) = result else { return next(result.setback) }
            calls.send(DropOutbox(stream: stream), to: .shard(shard)) { next($0.setback) }
        }
    }
}
