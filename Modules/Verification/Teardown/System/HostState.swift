extension TestBed {
    /// What the test bed knows of a host.
    struct HostState {
        /// The process of the node, until its end has been reported.
        var process: NodeProcess?
        /// Handles the events of the process, and ends with it.
        var observation: Task<Void, Never>?
        /// How often the node has been started.
        var life: UInt32 = 0
        /// Whether the node is to run, unless a fault keeps it down.
        var isWanted = false
        /// How many faults keep the node down.
        var holds = 0
        /// Whether its disk has been damaged, so that the node may end by itself, or not start.
        var isExcused = false
        /// Whether the node has been ready since its directory was empty. Before, it waits for its share of the data.
        var hasJoined = false
        /// Whether the node was told to hand over its data and leave the cluster.
        var isLeaving = false
        /// Whether the host is not part of the cluster any more.
        var isRetired = false
        /// How many files the node may open, if that is limited by a fault.
        var fileLimit: Int?
        var clock: HostClock?
        var disk: SmallDisk?
        var gate: SyncGate?
        /// Gives the host its clock, its small disk and its gate, once for all faults that need them.
        var clockPreparation: Task<HostClock, any Error>?
        var diskPreparation: Task<SmallDisk, any Error>?
        var gatePreparation: Task<Void, any Error>?
    }
}
