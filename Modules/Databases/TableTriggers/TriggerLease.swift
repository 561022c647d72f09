import GroupSnapshots
import PlantedBugs
import StateMachines
import TableEngine

/// One copy's hold on a checkpoint. It has one swap under way at a time, and each swap renews it.
final class TriggerLease {
    /// What the next swap stores.
    var checkpoint: TriggerCheckpoint
    /// The time until which the function may run.
    private(set) var deadline: Instant = .zero

    private let context: TriggerContext
    private let renewed: () -> Void
    /// Gets `nil` if the checkpoint was changed by another.
    private let lost: (StreamFailure?) -> Void
    private var stored: String?
    private var waiters: [() -> Void] = []
    private var isSwapping: Bool = false
    private(set) var isLost: Bool = false

    init(
        _ checkpoint: TriggerCheckpoint, replacing stored: String?, in context: TriggerContext,
        renewed: @escaping () -> Void, lost: @escaping (StreamFailure?) -> Void
    ) {
        (self.checkpoint, self.stored, self.context) = (checkpoint, stored, context)
        (self.renewed, self.lost) = (renewed, lost)
    }

    /// Stores the checkpoint. If the lease is lost, nothing follows.
    func save(then next: @escaping () -> Void) {
        guard !isLost else { return }
        waiters.append(next)
        if !isSwapping { swap() }
    }

    /// After an unknown outcome, the same swap is sent again: its reply is the new value, whichever attempt has stored
    /// that. So the lease counts from the first attempt.
    private func swap() {
        isSwapping = true
        checkpoint.counter &+= 1
        let (old, new, sent): (String?, String, Instant) = (stored, checkpoint.text, context.scheduler.now)
        let served: Int = waiters.count
        context.persist(call: { self.context.streams.swapCheckpoint(old, for: new, then: $0) }) { [self] result in
            switch result {
            case .success(let found) where found == new:
                stored = new
                confirm(sentAt: sent, to: served)
            case .success(let found) where PlantedBug.triggerOverwritesPosition.isPlanted && deadline > .zero:
                stored = found
                swap()
            case .success: lose(to: nil)
            case .failure(let failure): lose(to: failure)
            }
        }
    }

    private func confirm(sentAt sent: Instant, to served: Int) {
        deadline = sent.advanced(by: context.settings.tenure)
        renewed()
        for _ in 0..<served { waiters.removeFirst()() }
        guard waiters.isEmpty else { return swap() }
        isSwapping = false
        let due: Instant = sent.advanced(by: context.settings.renewalPeriod)
        context.scheduler.after(context.scheduler.now.duration(to: due)) { [self, counter = checkpoint.counter] in
            if checkpoint.counter == counter, checkpoint.holder != nil { swap() }
        }
    }

    private func lose(to failure: StreamFailure?) {
        (isLost, waiters, deadline) = (true, [], .zero)
        lost(failure)
    }
}
