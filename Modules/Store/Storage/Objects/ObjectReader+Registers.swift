import Synchronization

extension ObjectReader {
    /// Whether the store has ever had an object with a register.
    package var hasRegisters: Bool { shared.hasRegisters.load(ordering: .acquiring) }

    /// How often the store may have forgotten a vote since it was opened: it has rebuilt a damaged copy, replaced one
    /// in a revalidation, or given up lost records. The count grows before such a copy can be read. It is `nil` while
    /// any vote may be missing.
    package var forgettings: UInt64? {
        guard hasRegisters else { return 0 }
        return isComplete ? shared.forgettings.load(ordering: .acquiring) : nil
    }

    /// Counts one of the ``forgettings``. A store without registers has no vote to forget.
    func countForgetting() {
        if hasRegisters { shared.forgettings.add(1, ordering: .releasing) }
    }
}
