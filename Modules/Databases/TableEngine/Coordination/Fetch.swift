import RowGroups
import StateMachines
import TableItems

/// Sends a step whose output may have items, within the ``OutputBudget``.
///
/// A step whose output exceeds its reservation has no effect. It waits for a larger one, and is sent again.
struct Fetch<Own: Step> {
    let step: Own
    let group: TableGroup
    let version: Int?
    /// The size of a small output, and that of the largest usual one.
    let sizes: ClosedRange<Int>
    let errand: Errand
    /// The table of a named write, for the report of a collision.
    let table: String

    init(step: Own, shard: Int, sizes: ClosedRange<Int>, errand: Errand, table: String = "") {
        self.step = step
        group = .shard(shard)
        version = errand.version
        self.sizes = sizes
        self.errand = errand
        self.table = table
    }

    /// Creates the fetch of a page of notes or records, which no version of the catalogue outdates.
    init(_ step: Own, from group: TableGroup, for account: OutputBudget.Account, through calls: Calls) {
        var errand = Errand(calls, version: 0, sharding: .standard)
        errand.account = account
        self.step = step
        self.group = group
        version = nil
        sizes = calls.limits.smallOutputBytes...3 * calls.limits.largeOutputBytes
        self.errand = errand
        table = ""
    }

    private var calls: Calls { errand.calls }

    func run(then next: @escaping Completion<Own.Answer>) {
        guard let account = errand.account else {
            return calls.send(step, to: group, version: version, table: table, then: next)
        }
        if let setback = errand.veto() { return next(.failure(setback)) }
        guard let room = calls.outputs.reserve(sizes, among: errand.width, for: account) else {
            return wait(for: sizes.upperBound, in: account, then: next)
        }
        send(within: room, then: next)
    }

    private func send(within room: OutputBudget.Reservation, then next: @escaping Completion<Own.Answer>) {
        calls.send(step, to: group, version: version, table: table, within: room) { result in
            guard case .failure(let setback) = result, setback.isTooLarge, room.byteCount < GroupLimits.messageBytes
            else { return next(result) }
            let larger = room.byteCount < sizes.upperBound ? sizes.upperBound : 3 * room.byteCount
            wait(for: min(larger, GroupLimits.messageBytes), in: room.account, then: next)
        }
    }

    private func wait(for byteCount: Int, in account: OutputBudget.Account, then next: @escaping Completion<Own.Answer>)
    {
        let claim = OutputBudget.Claim(byteCount: byteCount, deadline: errand.deadline, veto: errand.veto) { result in
            if let room = result.value(else: next) { send(within: room, then: next) }
        }
        calls.outputs.enqueue(claim, for: account, at: calls.now)
    }
}
