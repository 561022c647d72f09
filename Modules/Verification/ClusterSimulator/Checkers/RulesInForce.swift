import Coordinator
import Histories

/// The conditions under which a run checks its rules (<doc:RulesAndFaults>), and the lines of its report about them.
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
    /// lose a partition and regain it, and declare itself a holder in between (see Handoff.md of `ReplicaSync`).
    var newHoldersHaveAll: Bool { allCopiesCount && lacks(FaultKind.returningPartitions) }

    /// Whether the strict requests of the clients use majorities, so that a register with one writer is linearizable.
    var usesMajorities: Bool {
        let (options, replicas): (WorkloadOptions, Int) = (run.workload.options, run.workload.replicas)
        let strict: RequestOptions = RequestOptions(
            read: options.strictRead, write: options.strictWrite, sloppy: options.strictCountsFallbacks)
        return strict.isAtomicRead(of: replicas) && strict.isMajorityWrite(of: replicas)
    }

    private var ofArchive: [Invariant] { run.archive == nil ? [] : Invariant.ofArchives }

    /// For each of the main causes because of which the run has not checked some rules to its end, a line that names
    /// them. Further exceptions of single rules are in the comments of `Invariant+Cluster.swift`.
    var exceptions: [String] {
        let all: [(cause: String, applies: Bool, rules: [Invariant])] = [
            ("strict requests without majorities", !usesMajorities, [.linearizable]),
            ("too few requests after the faults", run.hasTooFewRequestsForGoodput, [.goodput]),
            (
                "a lost disk", !allCopiesCount,
                [
                    .holdersMeet, .newHoldersHaveAll, .handoversAreComplete, .hintsAreConfirmed, .ownersAreTold,
                    .incarnationsGrow, .listingsAreComplete,
                ]
            ),
            (
                "copies that were lost unnoticed", !readsAreRegular,
                [.readsRegular, .plainWritesReplace, .listingsAreComplete]
            ),
            (
                "a node that forgot synced writes", !sessionsHold,
                [
                    .monotonicReads, .readYourWrites, .writesFollowReads, .monotonicWrites, .linearizable,
                    .plainWritesReplace, .listingsAreComplete,
                ]
            ),
            (
                "a clone, a removed running member or a second lost disk", run.atomic?.checker.end ?? .max < .max,
                [.atomicsAreLinearizable, .votesAreUnique, .ballotsOutliveReaping]
                    + (run.groups == nil ? [] : Invariant.ofGroups)
                    + (run.tables == nil ? [] : Invariant.ofTables) + ofArchive
            ),
            ("lost copies of plain keys", run.archive != nil && !listingsAreComplete, [.pointsHaveTheKeys]),
            ("a damaged store at the end", run.isReapingBlocked, [.tombstonesAreReaped]),
            (
                "faults that move partitions", !lacks(FaultKind.movingPartitions),
                lacks(FaultKind.returningPartitions) ? [.ownersAreTold] : [.ownersAreTold, .newHoldersHaveAll]
            ),
        ]
        return all.filter(\.applies).map {
            "not checked to the end, because of \($0.cause): \($0.rules.map(\.name).joined(separator: ", "))"
        }
    }

    private func lacks(_ kinds: [FaultKind]) -> Bool {
        kinds.allSatisfy { run.injector.options[$0] == 0 }
    }
}
