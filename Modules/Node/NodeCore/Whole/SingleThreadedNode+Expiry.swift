import ReplicaHandoff
import Ring
import StateMachines
import Storage

extension SingleThreadedNode {
    /// The number of keys that the node has deleted before their expiry.
    package var expiredEarly: UInt64 { control.earlyExpiry?.machine.count ?? 0 }

    /// The node's memory, of which only the index uses any.
    private var memoryRoom: MemoryRoom? {
        configuration.indexByteLimit.map { limit in
            let store: StoreFootprint = reader.footprint()
            let used: Int = store.records * Shortage.memoryBytes.entry + store.drops * Shortage.memoryBytes.drop
            return MemoryRoom(allowed: limit, used: used)
        }
    }

    func perform(_ task: EarlyExpiry.StoreTask) {
        switch task {
        case .search(let search):
            let memory: MemoryRoom? = memoryRoom
            if let memory { maintenance.note(memory.free > 0 ? .none : .high, into: &storeObservations) }
            inbox.emit(.expiry(.searched(search.perform(on: reader, in: store.tokenSpace, memory: memory, at: time))))
        case .delete(let deletion):
            let (mailbox, time): (StoreMailbox, UInt64) = (mailbox, time)
            _ = queue.submit(.change { store, _ in mailbox.deletion = deletion.perform(on: store, at: time) })
            _ = queue.submit(.task(.commitOnly) { _ in mailbox.events.append(.expiry(.deleted(mailbox.deletion))) })
            if !configuration.isAsynchronous { prepareOperations() }
        }
    }
}
