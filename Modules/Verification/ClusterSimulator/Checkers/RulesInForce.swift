/// The conditions under which rules are checked, as far as they depend on the faults of a run (<doc:RulesAndFaults>).
struct RulesInForce {
    private let run: Simulation

    init(in run: Simulation) {
        self.run = run
    }

    /// Whether no disk has lost durable data, and no member was removed while it was running. The rules for
    /// incarnations, hints, handovers and deliveries need that.
    var allCopiesCount: Bool { run.injector.disksLost == 0 }

    /// Whether strict reads must know earlier strict writes. That ends at the first loss (``LossTimes``).
    var readsAreRegular: Bool { run.losses.firstLoss == .max }

    /// Whether the guarantees of sessions must hold. That ends at the first lapse.
    var sessionsHold: Bool { run.losses.firstLapse == .max }

    /// Whether a page must have the keys of all acknowledged writes.
    var listingsAreComplete: Bool { allCopiesCount && readsAreRegular && sessionsHold }

    /// Whether every owner must get each write without read repair. That needs a run in which no partition moves.
    var ownersAreTold: Bool { allCopiesCount && lacks(FaultKind.movingPartitions) }

    /// Whether new holders must have the writes that were acknowledged before. This cannot be checked if a member may
    /// lose a partition and regain it, and declare itself a holder in between (see the page of `ReplicaHandoff`).
    var newHoldersHaveAll: Bool { allCopiesCount && lacks(FaultKind.returningPartitions) }

    /// For each kind of fault of the run because of which some rules are not checked, a line that names them.
    var exceptions: [String] {
        let all: [(cause: String, applies: Bool, rules: String)] = [
            (
                "a lost disk", !allCopiesCount,
                "holdersMeet, newHoldersHaveAll, handoversAreComplete, hintsAreConfirmed, ownersAreTold, "
                    + "incarnationsGrow, listingsAreComplete"
            ),
            (
                "copies that were lost unnoticed", !readsAreRegular,
                "readsRegular, plainWritesReplace, listingsAreComplete"
            ),
            (
                "a node that forgot synced writes", !sessionsHold,
                "the guarantees of sessions, linearizable, plainWritesReplace, listingsAreComplete"
            ),
            (
                "faults that move partitions", !lacks(FaultKind.movingPartitions),
                lacks(FaultKind.returningPartitions) ? "ownersAreTold" : "ownersAreTold, newHoldersHaveAll"
            ),
        ]
        return all.filter(\.applies).map { "not checked to the end, because of \($0.cause): \($0.rules)" }
    }

    private func lacks(_ kinds: [FaultKind]) -> Bool {
        kinds.allSatisfy { run.injector.options[$0] == 0 }
    }
}
