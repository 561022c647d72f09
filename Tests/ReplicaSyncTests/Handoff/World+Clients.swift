import Causality
import ReplicaSync
import Ring
import StateMachines

extension World {
    // MARK: The store

    func key(_ token: UInt64) -> ByteBuffer { ByteBuffer(integer: token) }

    func token(_ key: ByteBuffer) -> UInt64 { key.getInteger(at: key.readerIndex) ?? 0 }

    func hash(_ token: UInt64, _ object: Object) -> UInt64 { object.hash(key: key(token)) }

    mutating func store(_ entries: [TransferEntry], at id: NodeID) {
        for entry in entries {
            store(entry.object, token(entry.key), at: id)
        }
    }

    mutating func store(_ object: Object, _ token: UInt64, at id: NodeID) {
        nodes[id]?.objects[token, default: Object()].merge(object)
        let partition = PartitionID(index: Self.partition(token))
        tell(id, .storedWithoutOwning(partition))
    }

    // MARK: Clients

    /// Performs a write as a coordinator does, with the joint quorum of owners and holders.
    mutating func write(_ token: UInt64, at id: NodeID) {
        guard let node = nodes[id], !down.contains(id) else { return }
        let partition = Self.partition(token)
        let owners = Self.owners(partition, node.records)
        let holders = Self.holders(partition, node.records)
        guard owners.contains(id) else { return }
        nextDot += 1
        var object = node.objects[token] ?? Object()
        let dot = object.write(
            .value(ByteBuffer(integer: nextDot), contentType: ""), timestamp: HybridTimestamp(rawValue: nextDot),
            seeing: .everythingHere, as: ActorID(node: id, epoch: nextDot))
        var acknowledgements: Set<NodeID> = []
        for replica in Set(owners + holders).sorted() {
            guard let other = nodes[replica], !down.contains(replica) else { continue }
            guard replica == id || !generator.chance(lossPercent, in: 100) else { continue }
            guard Self.owners(partition, other.records) == owners, Self.holders(partition, other.records) == holders
            else { continue }
            store(object, token, at: replica)
            if replica == id || !generator.chance(lossPercent, in: 100) { acknowledgements.insert(replica) }
        }
        for owner in owners where !acknowledgements.contains(owner) {
            hint(owner, token, at: id)
        }
        if generator.chance(1, in: 10) {
            // A fallback stores it too, and has to hand it off.
            let fallback = order[Int(generator.below(UInt64(order.count)))]
            if !down.contains(fallback) { store(object, token, at: fallback) }
        }
        let quorum = owners.count / 2 + 1
        let extra = holders.count - owners.count
        let holderQuorum = extra >= 0 ? quorum + extra : min(quorum, max(holders.count, 1))
        if acknowledgements.count(where: { owners.contains($0) }) >= quorum,
            acknowledgements.count(where: { holders.contains($0) }) >= holderQuorum
        {
            acknowledged.append((token, dot, acknowledgements))
        }
    }

    mutating func hint(_ owner: NodeID, _ token: UInt64, at id: NodeID) {
        let old = nodes[id]?.hints[owner]?[token]
        nextSequence += 1
        switch nodes[id]?.ledger.admit(
            owner: owner, partition: PartitionID(index: Self.partition(token)), bytes: 10,
            replacing: old == nil ? nil : 10)
        {
        case .keep:
            nodes[id]?.hints[owner, default: [:]][token] = nextSequence
            tell(id, .hintAdded(owner))
        case .markPartition(let partition):
            tell(id, .partitionDirtied(partition))
        case nil:
            break
        }
    }

    // MARK: Checks

    /// Checks that each read quorum of the holders includes every acknowledged write. If a removed node had a copy of
    /// the write, only a read of all holders has to find it, until its hints are delivered.
    mutating func checkQuorums() {
        let records = mergedRecords
        for (key, dot, replicas) in acknowledged {
            let partition = Self.partition(key)
            let owners = Self.owners(partition, records)
            let holders = Self.holders(partition, records)
            let without = holders.filter { !(nodes[$0]?.objects[key]?.context.contains(dot) ?? false) }
            let extra = holders.count - owners.count
            let quorum = owners.count / 2 + 1
            let hasRemovedReplica = replicas.contains { records[$0]?.isRemoved ?? false }
            let needed = hasRemovedReplica ? holders.count : extra >= 0 ? quorum + extra : min(quorum, holders.count)
            if without.count >= needed, !holders.isEmpty {
                violations.append(
                    "at \(now): holders \(without.map(\.low)) of \(holders.map(\.low)), owners \(owners.map(\.low)), miss \(dot)"
                )
            }
        }
    }

    /// Checks that every entry is at its owners and nowhere else, once the faults have ended.
    mutating func checkFinalState() {
        let records = mergedRecords
        for id in order {
            guard let node = nodes[id] else { continue }
            if node.records != records { violations.append("\(id.low) has another membership") }
            if !node.hints.isEmpty { violations.append("\(id.low) has hints: \(node.hints)") }
            if !node.ledger.dirtyPartitions.isEmpty {
                violations.append("\(id.low) has dirty partitions: \(node.ledger.dirtyPartitions)")
            }
            if !node.delivery.pending.isEmpty { violations.append("\(id.low) has pending hint deliveries") }
            if !node.outbound.pending.isEmpty {
                violations.append("\(id.low) has strays: \(Array(node.outbound.pending))")
            }
            for key in node.objects.keys where !Self.owners(Self.partition(key), records).contains(id) {
                violations.append("\(id.low) still has \(key)")
            }
        }
        for partition in 0..<UInt32(Self.partitionCount)
        where Self.owners(partition, records).sorted() != Self.holders(partition, records) {
            violations.append("partition \(partition): the owners are not the holders")
        }
        checkQuorums()
        // The hints of a removed node are lost. Repair, which is not part of this test, finds the writes that they were
        // for.
        guard !records.values.contains(where: \.isRemoved) else { return }
        for (key, dot, _) in acknowledged {
            for owner in Self.owners(Self.partition(key), records)
            where !(nodes[owner]?.objects[key]?.context.contains(dot) ?? false) {
                violations.append("owner \(owner.low) lacks \(dot) of \(key)")
            }
        }
    }
}
