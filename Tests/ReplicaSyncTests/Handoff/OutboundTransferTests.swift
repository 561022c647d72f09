import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct OutboundTransferTests {
    private typealias Entry = OfferRequest.Entry
    private let first = PartitionID(index: 0)
    private let epoch = RingEpoch(measure: 1, digest: 0)
    private let entries = [OfferRequest.Entry(token: 1, hash: 10), OfferRequest.Entry(token: 2, hash: 20)]

    private func bench() -> Bench<OutboundTransfer> {
        Bench(machine: OutboundTransfer(partitionCount: 4, seed: 1))
    }

    private func offer(to index: UInt64, _ number: UInt64) -> TransferEffect {
        .send(
            .offer(OfferRequest(partition: first, entries: entries, epoch: epoch)), to: node(index), ticket(number))
    }

    /// Starts a push, up to the two offers with tickets 2 and 3, to owners 2 and 3.
    private func offering() -> Bench<OutboundTransfer> {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
        #expect(
            bench.tell(.storedWithoutOwning(first)) == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(1))])
        #expect(
            bench.tell(.stored(ticket(1), .scanned(entries, next: nil))) == [offer(to: 2, 2), offer(to: 3, 3)])
        return bench
    }

    /// A former owner of a partition that every owner holds. Its shards know this, and ticket 1 lists its entries.
    private func releasable() -> Bench<OutboundTransfer> {
        let bench = bench()
        #expect(bench.tell(.viewChanged(view(owners: [2, 3], holders: [1, 2]))).isEmpty)
        #expect(bench.tell(.viewAdopted(epoch)).isEmpty)
        #expect(
            bench.tell(.viewChanged(view(owners: [2, 3], holders: [1, 2, 3])))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(1))])
        return bench
    }

    @Test("Owners are behind from a failed push until a complete one, even if new strays keep coming")
    func backlog() {
        let bench = offering()
        #expect(bench.machine.behind == [], "a stray for owners that answer is not a backlog")
        _ = bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1))
        _ = bench.tell(.failed(ticket(3)))
        _ = bench.tell(.stored(ticket(4), .done))
        #expect(bench.machine.behind == [node(2), node(3)])
        guard case .store(.scan, let scan)? = bench.wait().first else {
            Issue.record("no push follows")
            return
        }
        _ = bench.tell(.storedWithoutOwning(first))
        _ = bench.tell(.stored(scan, .scanned([], next: nil)))
        #expect(bench.machine.behind == [] && bench.machine.pending.contains(first))
    }

    @Test("Strays from before a restart are a backlog, until this node holds their partition itself")
    func backlogOfInventory() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
        _ = bench.tell(.inventory(StoreInventory(partitions: partitions(0), hintRecipients: [], dirtyPartitions: [])))
        #expect(bench.machine.behind == [node(2), node(3)])
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [1])))
        _ = bench.tell(.stored(ticket(1), .scanned([], next: nil)))
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2])))
        #expect(bench.machine.behind == [])
    }

    @Test("A push that began before an owner returned does not end its backlog")
    func backlogOfReturnedOwner() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
        for event in [TransferEvent.storedWithoutOwning(first), .storedWithoutOwning(first), .returned(node(3))] {
            _ = bench.tell(event)
        }
        _ = bench.tell(.stored(ticket(1), .scanned([], next: nil)))
        #expect(bench.machine.behind.contains(node(3)))
    }

    @Test("Owners are behind from the end of a handover until the second push is complete, without a gap")
    func backlogOfSecondPush() {
        let bench = releasable()
        _ = bench.tell(.stored(ticket(1), .scanned([], next: nil)))
        #expect(bench.wait() == [.relinquish(partitions(0))])
        #expect(bench.machine.behind == [], "the status shows a transfer")
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
        #expect(bench.machine.behind == [node(2), node(3)])
        _ = bench.tell(.stored(ticket(2), .scanned([], next: nil)))
        #expect(bench.machine.behind == [])
    }

    @Test("The entries of a handover count as waiting writes only once an owner has been away")
    func waitingWritesOfSecondPush() {
        let bench = releasable()
        func waiting() -> Int? { bench.machine.waiting(for: [node(3)]) { _ in 7 }.total?.count }
        _ = bench.tell(.stored(ticket(1), .scanned([], next: nil)))
        _ = bench.wait()
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
        #expect(waiting() == nil)
        _ = bench.tell(.returned(node(3)))
        #expect(waiting() == 7)
    }

    @Test("One partition is listed at a time, so that the pause after it holds back the others")
    func oneListingAtATime() {
        let bench = bench()
        let others = [node(2), node(3)]
        let view = TransferView(
            own: node(1), epoch: epoch, partitionCount: 4, members: [node(1)] + others, isReachable: { _ in true }
        ) { _ in (others, others) }
        _ = bench.tell(.viewChanged(view))
        let inventory = StoreInventory(partitions: partitions(0, 1), hintRecipients: [], dirtyPartitions: [])
        #expect(bench.tell(.inventory(inventory)) == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(1))])
        #expect(bench.machine.nextDeadline == nil)
        _ = bench.tell(.paused(true))
        #expect(bench.tell(.stored(ticket(1), .scanned(entries, next: nil))) == [offer(to: 2, 2), offer(to: 3, 3)])
        #expect(bench.tell(.paused(false)) == [.store(.scan(partitions(1), from: 1 << 62, limit: 1024), ticket(4))])
    }

    @Test("A former owner holds the partition until every owner has all of its entries, and then drops them")
    func relinquish() {
        let bench = releasable()
        #expect(
            bench.tell(.stored(ticket(1), .scanned(entries, next: nil))) == [offer(to: 2, 2), offer(to: 3, 3)])
        #expect(bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1)).isEmpty)
        #expect(
            bench.tell(.answered(ticket(3), .wanted([1]), byteCount: 1))
                == [.store(.loadEntries([entries[1]], byteLimit: HandoffLimits.batchBytes), ticket(4))])
        _ = bench.tell(.stored(ticket(4), .loaded([.found(entry(2))], byteCount: 9)))
        #expect(bench.tell(.answered(ticket(5), .delivered, byteCount: 1)).isEmpty, "waits for further partitions")
        #expect(bench.wait() == [.relinquish(partitions(0))])
        #expect(bench.tell(.viewChanged(view(owners: [2, 3], holders: [1, 2, 3]))).isEmpty)
        #expect(bench.wait() == [.relinquish(partitions(0))], "repeated until the view shows it")
        #expect(
            bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(6))])
        #expect(bench.tell(.stored(ticket(6), .scanned([], next: nil))).isEmpty)
        #expect(bench.machine.pending.isEmpty)
        #expect(
            bench.tell(.viewChanged(view(owners: [], holders: [1]))).isEmpty, "a partition without owners stays held")
    }

    @Test("A longer listing is offered as a digest, and as a list only to owners that differ")
    func digests() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3, 4], holders: [2, 3, 4])))
        _ = bench.tell(.storedWithoutOwning(first))
        let listing = entries + [Entry(token: 7, hash: 3)]
        let list = HandoffRequest.offer(OfferRequest(partition: first, entries: listing, epoch: epoch))
        let digest = HandoffRequest.offerDigest(
            OfferDigest(partition: first, tokens: 1...7, entryCount: 3, digest: 33, epoch: epoch))
        #expect(
            bench.tell(.stored(ticket(1), .scanned(listing, next: nil))) == [
                .send(digest, to: node(2), ticket(2)), .send(digest, to: node(3), ticket(3)),
                .send(digest, to: node(4), ticket(4)),
            ])
        #expect(bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1)).isEmpty)
        #expect(bench.tell(.answered(ticket(4), .wanted([]), byteCount: 1)).isEmpty)
        #expect(bench.tell(.answered(ticket(3), .wanted([0]), byteCount: 1)) == [.send(list, to: node(3), ticket(5))])
        #expect(
            bench.tell(.answered(ticket(5), .wanted([0]), byteCount: 1))
                == [.store(.loadEntries([listing[0]], byteLimit: HandoffLimits.batchBytes), ticket(6))])
    }

    @Test("Partitions are relinquished together, but none waits for the others longer than four seconds")
    func relinquishTogether() {
        let bench = bench()
        let view = TransferView(
            own: node(1), epoch: epoch, partitionCount: 4, members: (1...2).map(node), isReachable: { _ in true }
        ) { _ in ([node(2)], (1...2).map(node)) }
        _ = bench.tell(.viewAdopted(epoch))
        #expect(bench.tell(.viewChanged(view)).count == 1)
        for number: UInt64 in [1, 2] { _ = bench.tell(.stored(ticket(number), .scanned([], next: nil))) }
        #expect(bench.tell(.viewChanged(view)).isEmpty)
        #expect(bench.wait() == [.relinquish(partitions(0, 1))])
        #expect(bench.now == .zero.advanced(by: .seconds(4)))
        for number: UInt64 in [3, 4] { _ = bench.tell(.stored(ticket(number), .scanned([], next: nil))) }
        #expect(bench.wait() == [.relinquish(partitions(0, 1, 2, 3))])
        #expect(bench.now == .zero.advanced(by: .milliseconds(4500)))
    }

    @Test("A partition is relinquished only after all shards have adopted a view with its owners")
    func adoption() {
        let bench = bench()
        #expect(bench.tell(.viewChanged(view(owners: [2, 3], holders: [1, 2, 3]))).isEmpty)
        #expect(
            bench.tell(.viewAdopted(epoch)) == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(1))])
        #expect(bench.tell(.stored(ticket(1), .scanned([], next: nil))).isEmpty)
        #expect(bench.wait() == [.relinquish(partitions(0))])
    }

    @Test("A partition is relinquished only if every current owner has confirmed its entries")
    func notRelieved() {
        for answer in [HandoffResponse.busy, .failed, .differentView(.zero)] {
            let bench = releasable()
            _ = bench.tell(.stored(ticket(1), .scanned(entries, next: nil)))
            _ = bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1))
            #expect(!bench.tell(.answered(ticket(3), answer, byteCount: 1)).contains(.relinquish(partitions(0))))
            #expect(bench.machine.pending.count == 1)
            #expect(!bench.wait().contains(.relinquish(partitions(0))))
        }
        let bench = releasable()
        _ = bench.tell(.stored(ticket(1), .scanned(entries, next: nil)))
        _ = bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1))
        _ = bench.tell(.viewChanged(view(owners: [2, 4], holders: [1, 2, 3, 4])))
        #expect(!bench.tell(.answered(ticket(3), .wanted([]), byteCount: 1)).contains(.relinquish(partitions(0))))
        #expect(!bench.wait().contains(.relinquish(partitions(0))))
    }

    @Test("A node that becomes an owner still sends its old entries to the other owners, and keeps them")
    func ownedStray() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3], unreachable: [2, 3])))
        #expect(bench.tell(.storedWithoutOwning(first)).isEmpty)
        #expect(bench.tell(.viewChanged(view(owners: [1, 2], holders: [2, 3], unreachable: [2, 3]))).isEmpty)
        #expect(
            bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2, 3], unreachable: [3])))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(1))])
        #expect(bench.tell(.stored(ticket(1), .scanned(entries, next: nil))) == [offer(to: 2, 2)])
        #expect(bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1)).isEmpty, "an owner does not drop entries")
        #expect(bench.machine.pending.isEmpty)
    }

    @Test("An owner that does not hold its partition sends the entries found at the start to the other owners")
    func ownedStrayAtStart() {
        let bench = bench()
        #expect(
            bench.tell(.inventory(StoreInventory(partitions: partitions(0), hintRecipients: [], dirtyPartitions: [])))
                .isEmpty)
        _ = bench.tell(.viewChanged(view(owners: [1, 2, 3], holders: [2, 3])))
        #expect(bench.machine.pending.count == 1)
    }

    @Test("A push starts again if this node loses the partition, so that the entries are dropped")
    func changedPush() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3], unreachable: [2, 3])))
        _ = bench.tell(.storedWithoutOwning(first))
        _ = bench.tell(.viewChanged(view(owners: [1, 2, 3], holders: [2, 3])))
        _ = bench.tell(.stored(ticket(1), .scanned(entries, next: 3)))
        _ = bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1))
        #expect(
            bench.tell(.answered(ticket(3), .wanted([]), byteCount: 1)) == [
                .store(.scan(partitions(0), from: 3, limit: 1024), ticket(4))
            ])
        #expect(
            bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(5))])
    }

    @Test("A partition has only one push, which repeats if entries were stored in the meantime")
    func onePush() {
        func scan(_ number: UInt64) -> [TransferEffect] {
            [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(number))]
        }
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
        #expect(bench.tell(.storedWithoutOwning(first)) == scan(1))
        #expect(bench.tell(.viewChanged(view(owners: [1, 2], holders: [2, 3]))) == scan(2), "as an owner")
        #expect(bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3]))) == scan(3), "as a stray again")
        #expect(bench.tell(.stored(ticket(2), .scanned(entries, next: nil))).isEmpty, "the result of an ended push")
        _ = bench.tell(.storedWithoutOwning(first))
        #expect(bench.tell(.stored(ticket(3), .scanned([], next: nil))).isEmpty)
        #expect(bench.machine.pending.count == 1)
        #expect(bench.wait() == scan(4))
    }

    @Test("A parked partition is sent once the unreachable node is no longer an owner")
    func parked() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3], unreachable: [3])))
        _ = bench.tell(.storedWithoutOwning(first))
        _ = bench.tell(.stored(ticket(1), .scanned(entries, next: nil)))
        _ = bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1))
        #expect(bench.machine.pending.count == 1)
        #expect(
            bench.tell(.viewChanged(view(owners: [2], holders: [2, 3], unreachable: [3])))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(3))])
    }

    @Test("An entry is dropped when every owner has it, either before the offer or by a delivery")
    func drop() {
        let bench = offering()
        #expect(bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1)).isEmpty)
        #expect(
            bench.tell(.answered(ticket(3), .wanted([1]), byteCount: 1))
                == [.store(.loadEntries([entries[1]], byteLimit: HandoffLimits.batchBytes), ticket(4))])
        #expect(
            bench.tell(.stored(ticket(4), .loaded([.found(entry(2))], byteCount: 9)))
                == [.send(.deliver(entries: [entry(2)], epoch: epoch), to: node(3), ticket(5))])
        #expect(
            bench.tell(.answered(ticket(5), .delivered, byteCount: 1))
                == [.store(.dropEntries(first, entries), ticket(6))])
        #expect(bench.tell(.stored(ticket(6), .done)).isEmpty)
        #expect(bench.machine.pending.isEmpty)
        #expect(bench.machine.nextDeadline == nil)
    }

    @Test("An entry that one owner has not confirmed is kept")
    func partial() {
        for answer in [
            HandoffResponse.busy, .failed, .delivered, .differentView(.zero), .wanted([7]), .wanted([1, 1]),
        ] {
            let bench = offering()
            #expect(bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1)).isEmpty)
            let effects = bench.tell(.answered(ticket(3), answer, byteCount: 1))
            #expect(effects == (answer == .differentView(.zero) ? [.exchangeNeeded(with: node(3))] : []))
            #expect(bench.machine.pending.count == 1)
            #expect(bench.wait() == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(4))])
        }
        let bench = offering()
        _ = bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1))
        _ = bench.tell(.answered(ticket(3), .wanted([0]), byteCount: 1))
        // The entry has changed since, so only the other one is dropped, and another push follows.
        #expect(
            bench.tell(.stored(ticket(4), .loaded([.gone], byteCount: 0)))
                == [.store(.dropEntries(first, [entries[1]]), ticket(5))])
        #expect(bench.tell(.stored(ticket(5), .done)).isEmpty)
        #expect(bench.machine.pending.count == 1)
    }

    @Test("After a failed drop, another push follows")
    func failedDrop() {
        let bench = offering()
        _ = bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1))
        #expect(
            bench.tell(.answered(ticket(3), .wanted([]), byteCount: 1)) == [
                .store(.dropEntries(first, entries), ticket(4))
            ])
        #expect(bench.tell(.stored(ticket(4), .failed)).isEmpty)
        #expect(bench.wait() == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(5))])
    }

    @Test("If an owner is unreachable, the others get what they lack, and a push with all follows its return")
    func ownerAway() {
        let bench = bench()
        let away = view(owners: [2, 3], holders: [2, 3], unreachable: [3])
        _ = bench.tell(.viewChanged(away))
        _ = bench.tell(.storedWithoutOwning(first))
        #expect(bench.tell(.stored(ticket(1), .scanned(entries, next: nil))) == [offer(to: 2, 2)])
        #expect(bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1)).isEmpty)
        #expect(bench.machine.pending.count == 1)
        #expect(bench.machine.nextDeadline == nil, "parked")
        #expect(
            bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3])))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(3))])
    }

    @Test("A node that becomes an owner again does not drop entries, even confirmed ones")
    func ownerAgain() {
        let bench = offering()
        #expect(bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1)).isEmpty)
        #expect(
            bench.tell(.viewChanged(view(owners: [1, 2, 3], holders: [2, 3])))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(4))])
        #expect(bench.tell(.answered(ticket(3), .wanted([]), byteCount: 1)).isEmpty)
        #expect(
            bench.tell(.stored(ticket(4), .scanned(entries, next: nil))) == [offer(to: 2, 5), offer(to: 3, 6)])
        #expect(bench.tell(.answered(ticket(5), .wanted([]), byteCount: 1)).isEmpty)
        #expect(bench.tell(.answered(ticket(6), .wanted([]), byteCount: 1)).isEmpty)
        #expect(bench.machine.pending.isEmpty)
    }

    @Test("If the owners change, the push starts again, and earlier confirmations do not count")
    func otherOwners() {
        let bench = offering()
        #expect(bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1)).isEmpty)
        #expect(
            bench.tell(.viewChanged(view(owners: [2, 4], holders: [2, 3])))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(4))])
        #expect(bench.tell(.answered(ticket(3), .wanted([]), byteCount: 1)).isEmpty)
    }

    @Test(
        "The delay between offers grows for unreadable entries, but not for changed ones"
    )
    func unreadable() {
        for (loaded, delayGrows) in [(LoadedEntry.unreadable, true), (.gone, false)] {
            let bench = bench()
            _ = bench.tell(.viewChanged(view(owners: [2], holders: [2])))
            _ = bench.tell(.storedWithoutOwning(first))
            let start = bench.now
            for round in 0..<10 as Range<UInt64> {
                let number = 4 * round
                _ = bench.tell(.stored(ticket(number + 1), .scanned(entries, next: nil)))
                _ = bench.tell(.answered(ticket(number + 2), .wanted([1]), byteCount: 1))
                let destroyed = loaded == .unreadable ? [OfferRequest.Entry(destroyedAt: entries[1].token)] : []
                #expect(
                    bench.tell(.stored(ticket(number + 3), .loaded([loaded], byteCount: 0)))
                        == [.store(.dropEntries(first, [entries[0]] + destroyed), ticket(number + 4))])
                #expect(bench.tell(.stored(ticket(number + 4), .done)).isEmpty)
                #expect(bench.machine.pending.count == 1)
                #expect(bench.wait() == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(number + 5))])
            }
            let seconds = start.nanoseconds(to: bench.now) / 1_000_000_000
            #expect((seconds > 20) == delayGrows, "ten pushes within \(seconds) s")
        }
    }

    @Test("A push is repeated after new entries, a pause, and failures of the store or an owner")
    func interruptions() {
        let bench = offering()
        #expect(bench.tell(.storedWithoutOwning(first)).isEmpty)
        #expect(bench.tell(.paused(true)).isEmpty)
        #expect(bench.wait().isEmpty)
        #expect(bench.machine.pending.count == 1)
        #expect(bench.machine.nextDeadline == nil)
        bench.now = bench.now.advanced(by: .seconds(60))
        #expect(bench.tell(.paused(false)) == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(4))])
        #expect(bench.tell(.stored(ticket(4), .failed)).isEmpty)
        #expect(bench.wait() == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(5))])
    }
}
