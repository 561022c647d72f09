import Causality
import NodeControl
import Ring
import StateMachines
import Storage

/// The store of a single node in an empty directory, for tests.
package struct StoreFixture {
    package let home: NodeHome
    package let engine: LogEngine
    package let store: ObjectStore

    /// Creates the data directory `data` of a node that owns all 32 partitions, and opens its store.
    ///
    /// - Parameter log: The configuration of the log; by default with small segments, and without a reserve.
    package init(
        on disk: any FileSystem, log: LogEngine.Configuration = StoreFixture.smallLog, durability: Durability = .sync
    ) throws(StorageFailure) {
        let ring = RingConfiguration(partitions: 32) ?? .standard
        let record = Member(
            id: NodeID(high: 1, low: 2), name: "node", host: "127.0.0.1", port: 7400, state: .up,
            holdings: .all(of: ring.partitions))
        home = try NodeHome.create(record, cluster: "virtual", ring: ring, in: "data", on: disk)
        engine = try LogEngine(disk, directory: "data/store", configuration: log)
        store = try home.openStore(
            on: engine, durability: durability, limits: SiblingLimits(),
            hintLimit: ObjectStore.Configuration.standardHintLimit, hasSeeds: false)
    }

    /// The configuration of a log with small segments, and without a reserve.
    package static var smallLog: LogEngine.Configuration {
        var log = LogEngine.Configuration()
        log.segmentByteCount = 1 << 14
        log.preallocationByteCount = 4 << 10
        log.reservedByteCount = 0
        return log
    }
}
