import Causality
import Hashing
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import StoreFixture
import VirtualDisk

/// Nodes with real stores that own all partitions. The first one runs a ``ReplicaRepair``, and the others only answer.
final class Owners {
    let stores: [StoreFixture]
    let ids: [NodeID]
    private var machine: ReplicaRepair
    private(set) var now = Instant.zero
    private(set) var sent: [(request: HandoffRequest, to: Int, at: Instant)] = []
    private(set) var others: [TransferEffect] = []
    /// Can change the response of a peer, or lose it.
    var network: (HandoffResponse, _ from: Int) -> HandoffResponse? = { response, _ in response }
    /// The nodes at which merges fail.
    var full: Set<Int> = []

    private var ring: RingConfiguration { stores[0].home.ring }

    /// Creates nodes that all have the first version of `keys` keys.
    init(_ count: Int = 2, keys: Int = 0, _ configure: (inout RepairConfiguration) -> Void = { _ in }) throws {
        var configuration = RepairConfiguration()
        configure(&configuration)
        machine = ReplicaRepair(configuration: configuration, seed: 1)
        stores = try (0..<count).map { _ in try StoreFixture(on: VirtualFileSystem()) }
        ids = (0..<count).map { NodeID(high: 1, low: UInt64($0)) }
        for node in stores.indices { write(0..<keys, at: node) }
        show()
    }

    var summary: RepairSummary { RepairSummary(machine, Scrub(period: nil, space: ring.tokenSpace, seed: 0), at: now) }
    var divergentKeys: Int { summary.divergentKeys.values.reduce(0, +) }
    var areAlike: Bool { Set(stores.map { $0.engine.summaries(in: ring.tokenSpace).map(\.digest) }).count == 1 }

    /// The kinds of the requests that were sent, without repetitions in a row.
    var kinds: [String] {
        sent.map { request, _, _ in
            switch request {
            case .inspect(.digests, _): "digests"
            case .inspect(.cells, _): "cells"
            case .inspect(.list, _): "list"
            case .inspect(.missing, _): "missing"
            case .inspect(.load, _): "load"
            default: "deliver"
            }
        }.reduce([]) { $0.last == $1 ? $0 : $0 + [$1] }
    }

    /// Stores keys as they are after some writes of one actor.
    func write(_ keys: Range<Int>, version: Int = 1, actor: UInt64 = 1, at node: Int) {
        var object = Object()
        for _ in 0..<version {
            _ = object.write(
                .value(ByteBuffer(string: "value"), contentType: ""), timestamp: HybridTimestamp(milliseconds: 1),
                seeing: .everythingHere, as: ActorID(node: NodeID(high: 9, low: actor), epoch: 1))
        }
        _ = perform(.merge(keys.map { TransferEntry(key: ByteBuffer(string: "\($0)"), object: object) }), at: node)
    }

    /// Tells the machine of a view.
    func show(down: [Int] = [], joining: [Int] = []) {
        let view = TransferView(
            own: ids[0], epoch: Membership().epoch, partitionCount: ring.partitions, members: ids,
            isReachable: { !down.contains(Int($0.low)) },
            replicas: { _ in (ids, ids.filter { !joining.contains(Int($0.low)) }) })
        receive(.viewChanged(view))
    }

    /// Has the machine compare now, and gives it less time than a retry would take.
    func compare() {
        receive(.directed(.compare))
        run(for: .seconds(4))
    }

    func receive(_ event: TransferEvent) {
        var effects = Effects<TransferEffect>()
        machine.receive(event, at: now, into: &effects)
        carryOut(&effects)
    }

    func run(for duration: Duration) {
        let end = now.advanced(by: duration)
        while let deadline = machine.nextDeadline, deadline <= end {
            now = max(now, deadline)
            var effects = Effects<TransferEffect>()
            machine.expire(at: now, into: &effects)
            carryOut(&effects)
        }
        now = end
    }

    private func carryOut(_ effects: inout Effects<TransferEffect>) {
        while !effects.isEmpty {
            for event in effects.takeAll().compactMap(result(of:)) {
                machine.receive(event, at: now, into: &effects)
            }
        }
    }

    private func result(of effect: TransferEffect) -> TransferEvent? {
        switch effect {
        case .store(let task, let ticket):
            return .stored(ticket, perform(task, at: 0))
        case .send(let request, let node, let ticket):
            let peer = Int(node.low)
            sent.append((request, peer, now))
            return network(response(to: request, at: peer), peer).map { .answered(ticket, $0, byteCount: 0) }
        default:
            others.append(effect)
            return nil
        }
    }

    private func response(to request: HandoffRequest, at node: Int) -> HandoffResponse {
        if case .inspect(let query, _) = request, case .inspected(let report) = perform(.inspect(query), at: node) {
            return .inspected(report)
        }
        if case .deliver(let entries, _) = request, perform(.merge(entries), at: node) == .done { return .delivered }
        return .failed
    }

    func perform(_ task: StorageTask, at node: Int) -> StorageAnswer {
        let store = stores[node].store
        guard let operations = task.operations(in: ring.tokenSpace) else {
            return task.read(from: store.reader, ring: ring)
        }
        guard !full.contains(node) else { return .failed }
        for operation in operations { _ = store.prepare(operation, wall: 1) }
        return (try? store.commit()) == nil ? .failed : .done
    }
}
