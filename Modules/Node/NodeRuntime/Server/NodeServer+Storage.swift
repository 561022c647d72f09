import Causality
import GroupKinds
import NodeControl
import NodeGate
import NodeRequests
import PosixDisk
import ReplicaSync
import Ring
import StateMachines
import Storage

extension NodeServer {
    /// Opens the storage engine and the object store of a directory, and passes them to a ``StorageRunner``.
    static func openStorage(
        _ home: NodeHome, _ directory: DataDirectory, _ configuration: ServerConfiguration,
        traffic: Traffic, memory: ProcessMemory?, seededBy generator: inout SeededGenerator, observers: NodeObservers
    ) throws(StartFailure) -> (StorageRunner, StoreInventory) {
        var engineConfiguration = LogEngine.Configuration()
        // Clients do not know the seed, so they cannot store a value that could be mistaken for a record.
        engineConfiguration.seed = generator.next()
        engineConfiguration.reservedByteCount = configuration.diskReserve
        engineConfiguration.openSegmentLimit = DescriptorLimit.current / 8
        engineConfiguration.earlierState = { ObjectStore.earlierState(of: $1, in: $0) }
        engineConfiguration.shrink = { ObjectStore.shrunk($1, in: $0, endedBy: $2) }
        let began = Clock.now()
        do throws(StorageFailure) {
            let engine: any StorageEngine =
                switch configuration.engine {
                case .memory: MemoryEngine()
                case .log:
                    try LogEngine(
                        directory.fileSystem, directory: directory.path + "/store", configuration: engineConfiguration)
                }
            var limits = SiblingLimits()
            limits.valueBytes = configuration.valueByteLimit
            limits.objectBytes = max(limits.objectBytes, configuration.valueByteLimit)
            let store = try home.openStore(
                on: engine, durability: configuration.durability, limits: limits, hintLimit: configuration.hintLimit,
                hasSeeds: !configuration.seeds.isEmpty)
            // Only reported now, because the store has just found out whether the node had one before.
            if configuration.engine == .log {
                let objects = engine.usage(of: .objects, tokens: 0...UInt64.max)
                let opened = OpenedStore(
                    recovery: engine.recovery, statistics: engine.statistics, objects: objects,
                    hasLostData: engine.lossSequence > 0, nanoseconds: began.nanoseconds(to: Clock.now()))
                observers.observe(.start(.opened(opened)))
            }
            store.noteHeads(GroupKind.headKeys)
            try handleLoss(of: store, isAccepted: configuration.acceptsLoss, observers)
            let inventory = try StoreInventory.of(store, in: home)
            var policy = MaintenancePolicy()
            policy.syncInterval = configuration.durability == .interval ? .seconds(1) : nil
            let runner = StorageRunner(
                store: store, home: home, engine: engine, policy: policy, traffic: traffic, memory: memory,
                scriptTimeLimit: configuration.scriptTimeLimit, observers: observers)
            if engine.recovery.isDamaged || engine.recovery.hasKnownDamage {
                // Wakes the write thread. Its compaction reads the damaged files completely, saves the intact records,
                // and counts the damaged ones.
                runner.tick()
            }
            return (runner, inventory)
        } catch {
            let reason = DataDirectory.explain(error, in: directory.path)
            throw .dataDirectory("the data in \(directory.path) cannot be opened: \(reason)")
        }
    }

    /// Gives up records that may be lost, if the operator has accepted that.
    private static func handleLoss(
        of store: ObjectStore, isAccepted: Bool, _ observers: NodeObservers
    ) throws(StorageFailure) {
        guard store.mayLackRecords else { return }
        if isAccepted {
            try store.forgetLoss()
            observers.observe(.start(.lossAccepted))
        } else {
            observers.observe(.start(.mayLackRecords))
        }
    }
}
