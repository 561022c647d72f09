import StateMachines
import TableItems

/// Carries the notes that a plane's own steps have added to their logs, in one round for each stream at a time.
///
/// It only makes records prompt. So it drops what fails or does not fit, which the next write or the upkeep finds.
final class Mover {
    private struct Parcel {
        let shard: Int
        let run: Handover.Run
        /// Whether it has waited for earlier notes, which another plane may have had.
        var hasWaited: Bool = false

        var noteBytes: Int { run.notes.reduce(0) { $0 + $1.readableBytes } }
        var weight: Int { 128 + noteBytes }
        var isWhole: Bool { run.end &- run.start == noteBytes }
    }

    private struct Source: Hashable {
        let stream: UInt64
        let shard: Int
    }

    /// The weight of the parcels that wait for one stream, and of all that wait or travel.
    private static let streamWeightLimit: Int = 512 << 10
    private static let weightLimit: Int = 4 << 20
    /// What a stream may have waiting even if others, whose logs are out of reach, have taken all room.
    private static let leastStreamWeight: Int = 2 << 10

    /// The streams that have a round or its pause in progress. Neither dictionary is iterated.
    private var waiting: [UInt64: (parcels: [Parcel], weight: Int)] = [:]
    /// The offset before which each drain in progress has to move all notes.
    private var goals: [Source: UInt64] = [:]
    private var weight: Int = 0

    func receive(_ runs: [Handover.Run], from shard: Int, through calls: Calls) {
        for var run in runs {
            let isIdle = waiting[run.stream] == nil
            run.notes = run.notes.map(\.detached)
            enqueue(Parcel(shard: shard, run: run))
            if isIdle { beginRound(of: run.stream, through: calls) }
        }
    }

    private func enqueue(_ parcel: Parcel) {
        let stream = parcel.run.stream
        let limit = weight < Self.weightLimit ? Self.streamWeightLimit : Self.leastStreamWeight
        guard waiting[stream]?.weight ?? 0 < limit else { return }
        weight += parcel.weight
        waiting[stream, default: ([], 0)].parcels.append(parcel)
        waiting[stream]?.weight += parcel.weight
    }

    private func beginRound(of stream: UInt64, through calls: Calls) {
        guard let round = waiting.removeValue(forKey: stream), !round.parcels.isEmpty else { return }
        waiting[stream] = ([], 0)
        let runs = round.parcels.map { AppendNotes.Run(shard: $0.shard, start: $0.run.start, notes: $0.run.notes) }
        calls.send(AppendNotes(stream: stream, runs: runs), to: .home(ofStream: stream)) { [self] result in
            // Those that wait again precede the newer ones.
            let newer = waiting.updateValue(([], 0), forKey: stream) ?? ([], 0)
            weight -= round.weight + newer.weight
            for (parcel, mark) in zip(round.parcels, (try? result.get()) ?? []) {
                follow(parcel, at: mark, through: calls)
            }
            newer.parcels.forEach(enqueue)
            calls.pause(for: calls.limits.moverPause) { self.beginRound(of: stream, through: calls) }
        }
    }

    private func follow(_ parcel: Parcel, at mark: UInt64, through calls: Calls) {
        let run = parcel.run
        let drain = Drain(stream: run.stream, shard: parcel.shard, calls: calls)
        drain.trimIfDue(from: run.start, to: min(run.end, mark))
        guard mark < run.end else { return }
        if parcel.isWhole, !parcel.hasWaited { return enqueue(Parcel(shard: parcel.shard, run: run, hasWaited: true)) }
        let source = Source(stream: run.stream, shard: parcel.shard)
        if goals.updateValue(max(goals[source] ?? 0, run.end), forKey: source) == nil { pursue(drain, from: mark) }
    }

    private func pursue(_ drain: Drain, from mark: UInt64?) {
        let source = Source(stream: drain.stream, shard: drain.shard)
        guard let mark, let goal = goals[source], mark < goal else { return goals[source] = nil }
        drain.move(from: mark, before: goal) { self.pursue(drain, from: try? $0.get()) }
    }
}
