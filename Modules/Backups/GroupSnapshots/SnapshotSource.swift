import StateMachines

/// Takes, renews and releases the snapshots of a cluster. Like a port, it never completes a call before that returns.
package struct SnapshotSource {
    let groups: any GroupPort
    let databaseRows: [KeyRange]
    let limits: SnapshotLimits
    let scheduler: any Scheduler

    /// Creates a source. `databaseRows` are the keys that it reads of a database, in order.
    package init(
        groups: any GroupPort, scheduler: any Scheduler, databaseRows: [KeyRange],
        limits: SnapshotLimits = SnapshotLimits()
    ) {
        self.groups = groups
        self.scheduler = scheduler
        self.databaseRows = databaseRows
        self.limits = limits
    }

    /// Takes a snapshot of an instant between the call and its completion. It creates the heads that are absent.
    package func take(_ request: SnapshotRequest, then next: @escaping SnapshotCompletion<Snapshot>) {
        makeJob(request, then: next).receive(.started)
    }

    /// Renews the lease of each pin, even if some fail. A read renews only the pins that it uses.
    package func renew(_ snapshot: Snapshot, then next: @escaping SnapshotCompletion<Void>) {
        gather(snapshot.pins, each: renew(pin:then:)) { next($0.map { _ in () }) }
    }

    /// Releases the pins that another snapshot does not share. Those that it cannot reach are left to their leases.
    package func release(_ snapshot: Snapshot, keeping other: Snapshot? = nil, then next: @escaping () -> Void) {
        let unused = snapshot.pins.filter { other?.pin(of: $0.group)?.id != $0.id }
        gather(unused, each: release(pin:then:)) { _ in next() }
    }

    func makeJob(_ request: SnapshotRequest, then next: @escaping SnapshotCompletion<Snapshot>) -> SnapshotJob {
        let taker = SnapshotTaker(request, limits: limits, seed: scheduler.draw())
        return SnapshotJob(taker, groups: groups, scheduler: scheduler, then: next)
    }

    /// Begins something for each input, and goes on with all values in their order, or with a failure. A failure that
    /// lasts goes before an outage.
    func gather<Input, Value>(
        _ inputs: [Input], each begin: (Input, @escaping SnapshotCompletion<Value>) -> Void,
        then next: @escaping SnapshotCompletion<[Value]>
    ) {
        guard !inputs.isEmpty else { return scheduler.complete(next, with: .success([])) }
        var values = [Value?](repeating: nil, count: inputs.count)
        var missing = inputs.count
        var worst: SnapshotFailure?
        for (place, input) in inputs.enumerated() {
            begin(input) { result in
                switch result {
                case .success(let value): values[place] = value
                case .failure(let failure): if worst == nil || failure.kind != .unavailable { worst = failure }
                }
                missing -= 1
                guard missing == 0 else { return }
                if let worst { next(.failure(worst)) } else { next(.success(values.compactMap { $0 })) }
            }
        }
    }

    private func renew(pin: Snapshot.Pin, then next: @escaping SnapshotCompletion<CheckPin.Answer>) {
        CheckPin(pin: pin.id).send(to: pin.group, through: groups) { result in
            guard case .success(let answer) = result, answer.state == .absent else { return next(result) }
            next(.failure(.lostPin(of: pin.group)))
        }
    }

    private func release(pin: Snapshot.Pin, then next: @escaping SnapshotCompletion<Int>) {
        ReleasePins(pins: [pin.id]).send(to: pin.group, through: groups, isRead: false, then: next)
    }
}
