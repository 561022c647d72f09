import StateMachines

/// Finds out whether a disk accepts writes again (``ObjectStore/probe()``).
struct DiskProbe {
    private static let key: ByteBuffer = ByteBuffer(string: "probe")

    /// The last record of a probe. With it, the next probe does not have to read from a disk that may fail.
    private var sequence: UInt64?

    mutating func run(on engine: any StorageEngine, durability: Durability, for gate: inout WriteGate)
        throws(StorageFailure)
    {
        let byteCount = gate.failure?.byteCount ?? 0
        let filling = ByteBuffer(repeating: 0, count: byteCount)
        var batch = WriteBatch()
        batch.put(.meta, token: 0, key: Self.key, value: filling, hash: 0, replacing: sequence)
        batch.drop(.meta, token: 0, key: Self.key, replacing: sequence)
        // If there is only space for deletes, the store can continue with these.
        batch.use = .delete
        do {
            sequence = try engine.append(batch, durability: durability) + 1
            gate.stored(byteCount: byteCount)
        } catch {
            gate.failed(error, byteCount: byteCount)
            throw error
        }
    }
}
