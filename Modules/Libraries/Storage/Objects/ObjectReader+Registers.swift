import Synchronization

extension ObjectReader {
    /// Whether the store has ever had an object with a register.
    package var hasRegisters: Bool { shared.hasRegisters.load(ordering: .acquiring) }

    /// Whether the store has ever had the head or a page of a group.
    package var hasGroups: Bool { shared.hasGroups.load(ordering: .acquiring) }

    /// How often the store may have forgotten a vote since it was opened: it has rebuilt a damaged copy, replaced one
    /// in a revalidation, or given up lost records. The count grows before such a copy can be read. It is `nil` while
    /// any vote may be missing.
    package var forgettings: UInt64? {
        isComplete || !hasRegisters ? shared.forgettings.load(ordering: .sequentiallyConsistent) : nil
    }

    /// Returns whether the store has never voted, and if so, counts one of the ``forgettings``. Then the steps that
    /// are on their way to the store do not count as votes either.
    package func voidsFirstVote() -> Bool {
        guard !hasRegisters else { return false }
        // A step or a merge sets its flag before the count is read, so one thread sees what the other has done.
        shared.forgettings.add(1, ordering: .sequentiallyConsistent)
        return !shared.hasBegunVote.load(ordering: .sequentiallyConsistent)
            && !shared.hasRegisters.load(ordering: .sequentiallyConsistent)
    }

    /// Counts one of the ``forgettings``. A store without registers has no vote to forget.
    func countForgetting() {
        if hasRegisters { shared.forgettings.add(1, ordering: .releasing) }
    }
}
