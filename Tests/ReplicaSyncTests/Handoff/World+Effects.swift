import Causality
import ReplicaSync
import Ring
import StateMachines
import VirtualTime

extension World {
    // MARK: Time

    mutating func post(_ occurrence: Occurrence, after milliseconds: Int64) {
        schedule.insert(occurrence, at: now.advanced(by: .milliseconds(milliseconds)))
    }

    /// Handles the next event or deadline, if it is before `end`.
    mutating func step(until end: Instant) -> Bool {
        var expiring: (Instant, NodeID, Kind)?
        for id in order {
            guard let node = nodes[id] else { continue }
            for (deadline, owner) in [
                (node.inbound.nextDeadline, Kind.inbound), (node.outbound.nextDeadline, .outbound),
                (node.delivery.nextDeadline, .hints),
            ] {
                if let deadline, expiring.map({ deadline < $0.0 }) ?? true { expiring = (deadline, id, owner) }
            }
        }
        if let expiring, schedule.nextTime.map({ expiring.0 <= $0 }) ?? true {
            guard expiring.0 <= end else { return false }
            now = max(now, expiring.0)
            expire(expiring.1, expiring.2)
        } else {
            guard let (time, occurrence) = schedule.popFirst(until: end) else { return false }
            now = max(now, time)
            perform(occurrence)
        }
        return true
    }

    mutating func run(for milliseconds: Int64, limit: Int = 200_000) {
        let end = now.advanced(by: .milliseconds(milliseconds))
        var steps = 0
        while step(until: end) {
            steps += 1
            if steps > limit {
                violations.append("still busy after \(limit) steps")
                break
            }
        }
        now = max(now, end)
    }

    mutating func perform(_ occurrence: Occurrence) {
        switch occurrence {
        case .event(let id, let start, let kind, let event):
            guard nodes[id]?.start == start else { return }
            tell(id, kind, event)
        case .request(let request, let from, let to, let start, let kind, let ticket):
            guard nodes[to] != nil, !down.contains(to), !down.contains(from) else { return }
            let response = answer(request, at: to, from: from)
            guard !generator.chance(lossPercent, in: 100) else { return }
            post(
                .event(from, start: start, kind, .answered(ticket, response, byteCount: 100)),
                after: Int64(generator.below(8)) + 1)
        case .gossip(let left, let right):
            gossip(left, right)
        }
    }

    mutating func expire(_ id: NodeID, _ kind: Kind) {
        var effects = Effects<TransferEffect>()
        switch kind {
        case .inbound: nodes[id]?.inbound.expire(at: now, into: &effects)
        case .outbound: nodes[id]?.outbound.expire(at: now, into: &effects)
        case .hints: nodes[id]?.delivery.expire(at: now, into: &effects)
        }
        carryOut(effects.takeAll(), id, kind)
    }

    // MARK: Events and effects

    mutating func tell(_ id: NodeID, _ event: TransferEvent) {
        for kind in Kind.allCases { tell(id, kind, event) }
    }

    mutating func tell(_ id: NodeID, _ kind: Kind, _ event: TransferEvent) {
        var effects = Effects<TransferEffect>()
        switch kind {
        case .inbound: nodes[id]?.inbound.receive(event, at: now, into: &effects)
        case .outbound: nodes[id]?.outbound.receive(event, at: now, into: &effects)
        case .hints: nodes[id]?.delivery.receive(event, at: now, into: &effects)
        }
        carryOut(effects.takeAll(), id, kind)
    }

    mutating func carryOut(_ effects: [TransferEffect], _ id: NodeID, _ kind: Kind) {
        guard let start = nodes[id]?.start else { return }
        for effect in effects {
            switch effect {
            case .send(let request, let to, let ticket):
                send(request, from: id, to: to, start, kind, ticket)
            case .store(let task, let ticket):
                post(.event(id, start: start, kind, .stored(ticket, perform(task, at: id))), after: 1)
            case .claim(let partitions):
                updateRecord(id) { $0.holdings.formUnion(partitions.map(\.index)) }
            case .relinquish(let partitions):
                updateRecord(id) { $0.holdings.subtract(partitions.map(\.index)) }
            case .restored, .observe:
                break
            case .exchangeNeeded(let other):
                post(.gossip(id, other), after: 2)
            }
        }
    }

    mutating func perform(_ task: StorageTask, at id: NodeID) -> StorageAnswer {
        let objects = nodes[id]?.objects ?? [:]
        switch task {
        case .merge(let entries):
            store(entries, at: id)
            return .done
        case .mergeBulk(let entries, _):
            entries.forEach { store([$0], at: id) }
            return .done
        case .scan(let partitions, let from, let limit):
            let all = objects.filter { entry in
                partitions.contains(PartitionID(index: Self.partition(entry.key))) && entry.key >= from
            }.sorted { $0.key < $1.key }
            let entries = all.prefix(limit).map { OfferRequest.Entry(token: $0.key, hash: hash($0.key, $0.value)) }
            return .scanned(entries, next: all.count > limit ? all[limit].key : nil)
        case .loadEntries(let entries, _):
            let loaded = entries.prefix(2).map { entry -> LoadedEntry in
                guard let object = objects[entry.token], hash(entry.token, object) == entry.hash else { return .gone }
                return .found(TransferEntry(key: key(entry.token), object: object))
            }
            return .loaded(loaded, byteCount: 50)
        case .dropEntries(_, let entries):
            for entry in entries where objects[entry.token].map({ hash(entry.token, $0) }) == entry.hash {
                nodes[id]?.objects[entry.token] = nil
            }
            return .done
        case .scanHints(let owner, let from, let limit):
            let rest = (nodes[id]?.hints[owner] ?? [:]).sorted { $0.key < $1.key }.filter { $0.key >= from }
            let page = rest.prefix(limit).map { HintEntry(key: key($0.key), token: $0.key, sequence: $0.value) }
            return .hints(page, next: rest.count > limit ? rest[limit].key : nil)
        case .loadHinted(let entries, _):
            let loaded = entries.prefix(2).map { entry in
                objects[entry.token].map { LoadedEntry.found(TransferEntry(key: key(entry.token), object: $0)) }
                    ?? .gone
            }
            return .loaded(loaded, byteCount: 50)
        case .dropHints(let owner, let entries):
            for entry in entries where nodes[id]?.hints[owner]?[entry.token] == entry.sequence {
                nodes[id]?.hints[owner]?[entry.token] = nil
                nodes[id]?.ledger.dropped(owner: owner, count: 1, bytes: 10)
            }
            if nodes[id]?.hints[owner]?.isEmpty ?? false { nodes[id]?.hints[owner] = nil }
            return .done
        case .clearDirty(let partition):
            _ = nodes[id]?.ledger.clearDirty(partition)
            return .done
        case .pull, .bulk, .compare, .compareDigest, .preload, .inspect, .scrub, .reaping:
            return .failed
        }
    }

    mutating func send(
        _ request: HandoffRequest, from: NodeID, to: NodeID, _ start: Int, _ kind: Kind, _ ticket: TransferTicket
    ) {
        guard !generator.chance(lossPercent, in: 100) else { return }
        post(
            .request(request, from: from, to: to, start: start, kind, ticket), after: Int64(generator.below(8)) + 1)
    }

    mutating func answer(_ request: HandoffRequest, at id: NodeID, from: NodeID) -> HandoffResponse {
        guard let node = nodes[id] else { return .failed }
        let view = view(of: node)
        switch request {
        case .pull(let pull):
            let refused = view.refusals(of: pull, by: from)
            let all = node.objects.filter { entry in
                let partition = PartitionID(index: Self.partition(entry.key))
                return pull.partitions.contains(partition) && !refused.contains(partition) && entry.key >= pull.from
            }.sorted { $0.key < $1.key }
            let unknown = all.filter { entry in
                entry.key <= pull.known.through
                    && !pull.known.entries.contains(.init(token: entry.key, hash: hash(entry.key, entry.value)))
            }
            let page = unknown.prefix(2).map { TransferEntry(key: key($0.key), object: $0.value) }
            pulledEntryCount += page.count
            let next = unknown.count > 2 ? unknown[2].key : all.first { $0.key > pull.known.through }?.key
            return .pulled(
                PulledBatch(entries: page, next: next, refused: refused, bytesLeft: UInt64(all.count - page.count)))
        case .bulk(let bulk):
            guard view.canAnswer(bulk, of: from) else { return .differentView(view.epoch) }
            // The log has the keys in the order of their reversed bytes.
            let log = node.objects.filter { bulk.partitions.contains(PartitionID(index: Self.partition($0.key))) }
                .sorted { $0.key.byteSwapped < $1.key.byteSwapped }
            switch bulk.step {
            case .begin(let storedCount):
                return .bulk(.ranges(storedCount > 0 ? [] : [0..<(1 << 63), (1 << 63)..<UInt64.max], byteCount: 1000))
            case .read(let range, _):
                let rest = log.filter { range.contains($0.key.byteSwapped) }
                let page = rest.prefix(2).map { TransferEntry(key: key($0.key), object: $0.value) }
                pulledEntryCount += page.count
                return .bulk(
                    .batch(EncodedEntries(page), next: rest.count > 2 ? rest[2].key.byteSwapped : range.upperBound))
            }
        case .inspect, .direct, .reap:
            return .failed
        case .offer(let offer):
            guard view.canConfirm(offer.partition, at: offer.epoch) else { return .differentView(view.epoch) }
            return .wanted(
                offer.entries.indices.filter { index in
                    let entry = offer.entries[index]
                    return node.objects[entry.token].map { hash(entry.token, $0) } != entry.hash
                })
        case .offerDigest(let offer):
            guard view.canConfirm(offer.partition, at: offer.epoch) else { return .differentView(view.epoch) }
            let stored = node.objects.filter { offer.tokens.contains($0.key) }
            return .wanted(offer.matches(stored.map { .init(token: $0.key, hash: hash($0.key, $0.value)) }) ? [] : [0])
        case .deliver(let entries, let epoch):
            for entry in entries {
                let partition = PartitionID(index: Self.partition(token(entry.key)))
                guard view.canConfirm(partition, at: epoch) else { return .differentView(view.epoch) }
            }
            store(entries, at: id)
            return .delivered
        }
    }
}
