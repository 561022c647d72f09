import Causality
import Coordinator
import Hashing
import NIOCore
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import Synchronization

extension LocalNodeService {
    private typealias Quarantined = (entry: OfferRequest.Entry, loaded: LoadedEntry)

    func quarantine(_ request: QuarantineRequest, completion: @escaping @Sendable (QuarantinePage) -> Void) {
        let storage = control.storage
        load(request) { found, next in
            guard let found else { return completion(QuarantinePage(failure: "this node cannot read its store")) }
            @Sendable func finish(_ done: [Quarantined], failure: String?) {
                var page = QuarantinePage(failure: failure)
                let time = storage.time.milliseconds()
                page.keys = done.map { QuarantinePage.Entry(token: $0.entry.token, $0.loaded, at: time) }
                page.next = next.map { "\($0)" }
                page.quarantined = storage.reader.quarantinedCount
                completion(page)
            }
            @Sendable func discard(_ entries: [Quarantined], failure: String?) {
                storage.submit(.reaping(.discard(entries.map(\.entry)))) { answer in
                    guard answer == .done else { return finish([], failure: "this node cannot write to its store") }
                    finish(entries, failure: failure)
                }
            }
            switch request.action {
            case nil: finish(found, failure: nil)
            case .discard: discard(found, failure: nil)
            case .restore: self.restore(found, completion: discard)
            }
        }
    }

    /// Passes the objects of a page to `completion`, or `nil` if the store fails, and the token of the next page.
    private func load(_ request: QuarantineRequest, completion: @escaping @Sendable ([Quarantined]?, UInt64?) -> Void) {
        readView { view in
            let key = request.key.map { ByteBuffer(bytes: $0) }
            let token = key.map { view.ring.tokenSpace.token(of: $0).value }
            let tokens = (token ?? request.from)...(token ?? .max)
            self.control.storage.submit(.reaping(.loadQuarantined(tokens: tokens, limit: QuarantinePage.keyLimit))) {
                guard case .quarantined(let entries, let objects, let next) = $0 else { return completion(nil, nil) }
                let wanted = zip(entries, objects).filter { _, loaded in
                    if let key, case .found(let entry) = loaded { entry.key == key } else { true }
                }
                completion(wanted, next)
            }
        }
    }

    /// Writes the values again. Passes on the objects of which all were acknowledged, and a failure of any other.
    private func restore(_ objects: [Quarantined], completion: @escaping @Sendable ([Quarantined], String?) -> Void) {
        let failures = Mutex([String?](repeating: nil, count: objects.count))
        var writes: [(index: Int, puts: [PutRequest])] = []
        for (index, object) in objects.enumerated() {
            guard case .found(let entry) = object.loaded else {
                let failure =
                    object.loaded == .failedRead
                    ? "the disk fails to read a record, which may be intact: check the disk, and try again"
                    : "a record is damaged, and can only be discarded"
                failures.withLock { $0[index] = failure }
                continue
            }
            writes.append((index, entry.restoringWrites(at: control.storage.time.milliseconds())))
        }
        let countdown = CountdownLatch(writes.count) {
            let results = failures.withLock { $0 }
            completion(zip(objects, results).filter { $1 == nil }.map(\.0), results.compactMap { $0 }.first)
        }
        for (index, puts) in writes {
            serveInOrder(puts[...], completion: countdown.countDown) { failure in
                failures.withLock { $0[index] = failure }
            }
        }
    }

    /// Sends each put when the one before it is answered. It goes on after a failure, because the last has the latest
    /// value. From the first one that exceeds the limits of writes on, they are merged instead.
    private func serveInOrder(
        _ puts: ArraySlice<PutRequest>, completion: @escaping @Sendable () -> Void,
        onFailure: @escaping @Sendable (String) -> Void
    ) {
        guard let put = puts.first else { return completion() }
        perform(.put(put), via: .embedded) { response in
            switch response {
            case .failed(.tooLarge), .failed(.tooManySiblings):
                return self.merge(puts, of: put.key) { failure in
                    if let failure { onFailure(failure) }
                    completion()
                }
            case .failed(let failure): onFailure("\(failure)")
            default: break
            }
            self.serveInOrder(puts.dropFirst(), completion: completion, onFailure: onFailure)
        }
    }

    /// Gives the owners of a key some puts as one copy. Passes on the failure, if there is one.
    private func merge(
        _ puts: ArraySlice<PutRequest>, of key: ByteBuffer, completion: @escaping @Sendable (String?) -> Void
    ) {
        let read: GetRequest = GetRequest(key: key, options: RequestOptions(read: .quorum, sloppy: false))
        perform(.get(read), via: .embedded) { [control] response in
            if case .failed(let failure) = response { return completion("\(failure)") }
            let current: Object = if case .found(let object) = response { object } else { Object() }
            let object: Object = Object(
                of: puts, by: NodeID(high: .random(in: 1...(.max)), low: .random(in: 1...(.max))),
                after: current.siblings.map(\.timestamp).max(), at: control.storage.time.milliseconds())
            control.eventLoop.execute {
                let view: ClusterView = control.machine.view
                let replicas: ReplicaSet = view.ring.replicas(
                    of: view.ring.partition(of: view.ring.tokenSpace.token(of: key)))
                // While the partition moves, a read quorum need not meet a majority of its owners.
                let isSettled: Bool =
                    replicas.count == replicas.ownerCount && replicas.holderCount == replicas.ownerCount
                let needed: Int = isSettled ? replicas.ownerCount / 2 + 1 : max(replicas.ownerCount, 1)
                let stored: Atomic<Int> = Atomic(0)
                let countdown: CountdownLatch = CountdownLatch(replicas.ownerCount) {
                    let count: Int = stored.load(ordering: .acquiring)
                    completion(
                        count >= needed ? nil : "\(count) of the \(needed) owners that a large key needs have stored it"
                    )
                }
                for owner in replicas.prefix(replicas.ownerCount) {
                    let entry: TransferEntry = TransferEntry(key: key, object: object, generation: view.generation)
                    control.deliver(entry, to: view.ring.members[Int(owner)].id) { isStored in
                        if isStored { stored.add(1, ordering: .releasing) }
                        countdown.countDown()
                    }
                }
            }
        }
    }
}
