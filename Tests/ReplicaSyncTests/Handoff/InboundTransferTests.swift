import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct InboundTransferTests {
    @Test("A partition without holders is claimed at once")
    func noHolders() {
        let bench = PullBench()
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: []))) == [.claim(partitions(0))])
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: [1]))).isEmpty)
        #expect(bench.machine.nextDeadline == nil)
    }

    @Test("A partition is claimed when all holders have been read, and what they have sent is on disk")
    func pulls() {
        let bench = PullBench()
        #expect(bench.tell(.viewChanged(view(owners: [1, 2, 3], holders: [2, 3, 4]))) == [pull(2)])
        #expect(bench.answer(2, batch([5], next: 9)) == [merge(5), pull(2, at: 9)])
        #expect(bench.finish(2).isEmpty)
        #expect(bench.store() == [pull(3)])
        #expect(bench.finish(3) == [pull(4)])
        #expect(bench.finish(4) == [.claim(partitions(0))])
        // The claim is repeated because the ring does not show it.
        #expect(bench.wait() == [.claim(partitions(0))])
        #expect(bench.tell(.viewChanged(view(owners: [1, 2, 3], holders: [1, 2, 3, 4]))).isEmpty)
        #expect(bench.machine.progress.partitionsTotal == 0)
    }

    @Test("While a batch is being stored, one more is requested; if the store fails, both are requested again")
    func batchesAhead() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [2])))
        #expect(bench.answer(2, batch([5], next: 9)) == [merge(5), pull(2, at: 9)])
        #expect(bench.answer(2, batch([9], next: 12)).isEmpty)
        #expect(bench.store() == [merge(9), pull(2, at: 12)])
        #expect(bench.answer(2, batch([12], next: 15)).isEmpty)
        #expect(bench.store(.failed).isEmpty)
        #expect(bench.wait() == [pull(2, at: 9)])
    }

    @Test func `an empty last batch that waits for a merge completes its partition with that merge`() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [2])))
        #expect(bench.answer(2, batch([5], next: 9)) == [merge(5), pull(2, at: 9)])
        #expect(bench.finish(2).isEmpty)
        #expect(bench.store() == [.claim(partitions(0))])
    }

    @Test("Partitions are claimed together: at once if nothing else is missing, and otherwise once a second")
    func claims() {
        let bench = Bench(machine: InboundTransfer.withoutBulkCopies())
        func view(heldBy holders: [[UInt64]]) -> TransferView {
            TransferView(
                own: node(1), epoch: .zero, partitionCount: 4, members: (1...2).map(node), isReachable: { _ in true }
            ) { ([node(1)], holders[Int($0.index)].map(node)) }
        }
        #expect(bench.tell(.viewChanged(view(heldBy: [[], [], [2], [2]]))).contains(.claim(partitions(0, 1))))
        #expect(!bench.tell(.viewChanged(view(heldBy: [[1], [1], [], [2]]))).contains(.claim(partitions(2))))
        #expect(bench.wait().contains(.claim(partitions(2))))
        #expect(bench.now == .zero.advanced(by: .seconds(1)))
        #expect(bench.tell(.viewChanged(view(heldBy: [[1], [1], [1], []]))).contains(.claim(partitions(3))))
    }

    @Test("Each request lists what this node has from the cursor on, except of damaged partitions")
    func known() {
        let bench = PullBench()
        bench.known = [OfferRequest.Entry(token: 5, hash: 50), OfferRequest.Entry(token: 9, hash: 90)]
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: [2, 3]))) == [pull(2, known: bench.known)])
        #expect(bench.answer(2, batch([7], next: 8)) == [merge(7), pull(2, at: 8, known: [bench.known[1]])])
        #expect(bench.store().isEmpty)
        #expect(bench.finish(2) == [pull(3, known: bench.known)])

        let damaged = Bench(machine: InboundTransfer.withoutBulkCopies())
        _ = damaged.tell(.viewChanged(view(owners: [1], holders: [1, 2])))
        #expect(
            damaged.tell(.damaged(partitions(0))) == [.store(.scan(partitions(), from: 0, limit: 2048), ticket(1))])
    }

    @Test("Entries beyond the known ones are requested after these have been listed too")
    func longListing() {
        let bench = Bench(machine: InboundTransfer.withoutBulkCopies())
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [2])))
        let known = [OfferRequest.Entry(token: 5, hash: 50)]
        let requests = bench.tell(.stored(ticket(1), .scanned(known, next: 9)))
        guard case .send(.pull(let request), _, _)? = requests.first else {
            Issue.record("\(requests)")
            return
        }
        #expect(request.known == KnownEntries(known, through: 8))
        #expect(
            bench.tell(.answered(ticket(2), batch([], next: 9), byteCount: 1))
                == [.store(.scan(partitions(0), from: 9, limit: 2048), ticket(4))])
    }

    @Test("Partitions are divided among the holders, which then send only what the others have not sent")
    func division() {
        let bench = Bench(machine: InboundTransfer.withoutBulkCopies())
        let view = TransferView(
            own: node(1), epoch: .zero, partitionCount: 4, members: (1...3).map(node), isReachable: { _ in true }
        ) { _ in ([node(1)], [node(2), node(3)]) }
        func scan(_ set: PartitionSet, _ number: UInt64) -> TransferEffect {
            let first = set.first { _ in true }.map { view.tokenSpace.tokens(of: $0).lowerBound } ?? 0
            return .store(.scan(set, from: first, limit: 2048), ticket(number))
        }
        #expect(bench.tell(.viewChanged(view)) == [scan(partitions(0, 2), 1), scan(partitions(1, 3), 2)])
        _ = bench.tell(.stored(ticket(1), .scanned([], next: nil)))
        _ = bench.tell(.stored(ticket(2), .scanned([], next: nil)))
        #expect(bench.tell(.answered(ticket(3), batch([], next: nil), byteCount: 1)).isEmpty)
        // Both are idle, and each can send what the other one has sent.
        #expect(
            bench.tell(.answered(ticket(4), batch([], next: nil), byteCount: 1))
                == [scan(partitions(1, 3), 7), scan(partitions(0, 2), 8)])
    }

    @Test("A damaged copy is restored from the other holders, while the partition remains held")
    func damaged() {
        let bench = PullBench()
        let whole = view(owners: [1, 2, 3], holders: [1, 2, 3])
        #expect(bench.tell(.viewChanged(whole)).isEmpty)
        #expect(bench.tell(.damaged(partitions(0))) == [pull(2)])
        #expect(bench.finish(2) == [pull(3)])
        #expect(!bench.machine.damaged.isEmpty)
        #expect(bench.finish(3) == [.restored(partitions(0))])
        #expect(bench.machine.damaged.isEmpty && bench.machine.nextDeadline == nil)
        #expect(bench.tell(.viewChanged(whole)).isEmpty)
    }

    @Test("A former owner restores its damaged copy while the new owners need it")
    func damagedFormerOwner() {
        let bench = PullBench()
        #expect(bench.tell(.viewChanged(view(owners: [2, 3], holders: [1, 2]))).isEmpty)
        #expect(bench.tell(.damaged(partitions(0))) == [pull(2)])
        #expect(bench.finish(2) == [.restored(partitions(0))])
        #expect(bench.tell(.viewChanged(view(owners: [2, 3], holders: [1, 2, 3]))).isEmpty)
        let loss = StoreInventory(
            partitions: partitions(0), hintRecipients: [], dirtyPartitions: [], mayLackRecords: true)
        #expect(bench.tell(.inventory(loss)).isEmpty, "no owner needs this copy")
    }

    @Test("A copy that was read for a repair does not count for a claim")
    func repairIsNoClaim() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [2, 3, 4], holders: [1, 2, 3])))
        #expect(bench.tell(.damaged(partitions(0))) == [pull(2)])
        #expect(bench.finish(2) == [pull(3)])
        #expect(bench.tell(.viewChanged(view(owners: [1, 2, 3], holders: [2, 3]))).contains(pull(2)))
    }

    @Test func `a holder agrees with a pull only about the same owners and holders, in whatever order`() {
        var request = PullRequest(partitions: partitions(0), from: 0, byteLimit: 1, epoch: .zero)
        let holder = view(owners: [1, 2, 4], holders: [1, 2])
        #expect(holder.agrees(with: request))
        let known: [([UInt64], [UInt64])] = [([2, 4, 1], [1, 2]), ([1, 2, 4], [1, 2, 3]), ([1, 3, 4], [1, 2])]
        let agreements = known.map { owners, holders in
            request.placement = view(owners: owners, holders: holders, measure: 2).placement(of: request.partitions)
            return holder.agrees(with: request)
        }
        #expect(agreements == [true, false, false])
        #expect(holder.placement(of: request.partitions) == 0x66fd_b8af_6cec_fc9d)
    }

    @Test("A holder may pull only under the same view, whether or not it is an owner", arguments: [1, 2] as [UInt64])
    func pullByHolder(measure: UInt64) {
        let request = PullRequest(
            partitions: partitions(0), from: 0, byteLimit: 1, epoch: RingEpoch(measure: measure, digest: 0))
        let holder = view(owners: [1, 3, 5], holders: [1, 2, 5])
        #expect(holder.refusals(of: request, by: node(2)).isEmpty == (measure == 1))
        #expect(holder.refusals(of: request, by: node(5)).isEmpty == (measure == 1))
        #expect(holder.refusals(of: request, by: node(3)).isEmpty)
        #expect(!holder.refusals(of: request, by: node(4)).isEmpty)
    }

    @Test("A partition whose merged copies are damaged here is read again from all holders")
    func damagedAfterMerge() {
        let bench = PullBench()
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: [2, 3]))) == [pull(2)])
        #expect(bench.finish(2) == [pull(3)])
        #expect(bench.tell(.damaged(partitions(0))) == [pull(2)])
        #expect(bench.finish(3).isEmpty)
        #expect(bench.finish(2) == [pull(3)])
        #expect(bench.finish(3).contains(.claim(partitions(0))))
    }

    @Test("A copy that is damaged at its holder does not count, and is read again until it is intact")
    func damagedSource() {
        let bench = PullBench()
        #expect(bench.tell(.viewChanged(view(owners: [1, 2], holders: [2]))) == [pull(2)])
        #expect(bench.answer(2, batch([5], next: 9, damaged: partitions(0))) == [merge(5), pull(2, at: 9)])
        #expect(bench.store().isEmpty)
        #expect(bench.finish(2).isEmpty)
        #expect(bench.machine.progress.partitionsDamaged == 1)
        // Once the copy is found to be damaged again, the rest of it is not read.
        #expect(bench.wait() == [pull(2)])
        #expect(bench.answer(2, batch([], next: 9, damaged: partitions(0))).isEmpty)
        #expect(bench.wait() == [pull(2)])
        #expect(bench.finish(2) == [.claim(partitions(0))])
    }

    @Test("A damaged copy is not restored until enough intact copies have been read")
    func damagedEverywhere() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1, 2, 3], holders: [1, 2, 3])))
        #expect(bench.tell(.damaged(partitions(0))) == [pull(2)])
        #expect(bench.finish(2) == [pull(3)])
        #expect(bench.answer(3, batch([], next: nil, damaged: partitions(0))).isEmpty)
        #expect(bench.wait() == [pull(3)])
        #expect(bench.finish(3) == [.restored(partitions(0))])
    }

    @Test("A damaged copy is restored once another node holds the partition, unless this node has lost it")
    func otherHolders() {
        let bench = PullBench()
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: [1]))).isEmpty)
        #expect(bench.tell(.damaged(partitions(0))).isEmpty)
        #expect(!bench.machine.damaged.isEmpty && bench.machine.nextDeadline == nil)
        #expect(bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2]))) == [pull(2)])
        #expect(bench.tell(.viewChanged(view(owners: [2, 3], holders: [2, 3]))).isEmpty)
        #expect(bench.machine.damaged.isEmpty)
    }

    @Test("Damage in a partition that this node has lost is restored when the partition comes back")
    func damageComesBack() {
        let bench = Bench(machine: InboundTransfer.withoutBulkCopies())
        _ = bench.tell(.viewChanged(view(owners: [2], holders: [2])))
        #expect(bench.tell(.damaged(partitions(0))).isEmpty)
        #expect(
            bench.tell(.viewChanged(view(owners: [1], holders: [2])))
                == [.store(.scan(partitions(), from: 0, limit: 2048), ticket(1))])
    }

    @Test("Further damage during a restoration has all holders read again")
    func damagedTwice() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1, 2, 3], holders: [1, 2, 3])))
        #expect(bench.tell(.damaged(partitions(0))) == [pull(2)])
        #expect(bench.finish(2) == [pull(3)])
        #expect(bench.tell(.damaged(partitions(0))) == [pull(2)])
    }

    @Test("An unreachable holder is not needed if at most quorum − 1 copies are missing")
    func unreachable() {
        let bench = PullBench()
        let oneDown = view(owners: [1, 2, 3], holders: [2, 3, 4], unreachable: [4])
        #expect(bench.tell(.viewChanged(oneDown)) == [pull(2)])
        #expect(bench.finish(2) == [pull(3)])
        #expect(bench.finish(3) == [.claim(partitions(0))])

        let other = PullBench()
        _ = other.tell(.viewChanged(view(owners: [1, 2, 3], holders: [2, 3, 4], unreachable: [3, 4])))
        #expect(other.finish(2).isEmpty)
    }

    @Test("The required copies include every acknowledged write, even if members were removed")
    func requiredCopies() {
        #expect(InboundTransfer.requiredCopies(owners: 3, holders: 3) == 2)
        #expect(InboundTransfer.requiredCopies(owners: 3, holders: 4) == 3)
        #expect(InboundTransfer.requiredCopies(owners: 3, holders: 2) == 2)
        #expect(InboundTransfer.requiredCopies(owners: 3, holders: 1) == 1)
        #expect(InboundTransfer.requiredCopies(owners: 1, holders: 1) == 1)
        #expect(InboundTransfer.requiredCopies(owners: 3, holders: 0) == 0)
        for owners in 1...16 {
            for holders in 1...32 {
                // Every write that a quorum has acknowledged is found, even if the copies of removed members are lost.
                let gone = max(0, owners - holders)
                let quorum = owners / 2 + 1
                let read = InboundTransfer.requiredCopies(owners: owners, holders: holders)
                #expect(read >= 1 && read <= holders)
                #expect(read + quorum - gone > holders || read == holders)
            }
        }
    }

    @Test("A copy is read again from the start if its holder did not know the new owner")
    func refusal() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [2])))
        #expect(
            bench.answer(2, batch([], next: nil, refused: partitions(0))) == [.exchangeNeeded(with: node(2))])
        #expect(bench.wait() == [pull(2)])
        #expect(bench.now > .zero)
        #expect(bench.answer(2, .differentView(.zero)) == [.exchangeNeeded(with: node(2))])
        #expect(bench.wait() == [pull(2)])
    }

    @Test("After failures, timeouts and batches without progress, a pull waits and continues at its cursor")
    func failures() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [2])))
        #expect(bench.answer(2, batch([5], next: 9)) == [merge(5), pull(2, at: 9)])
        #expect(bench.store().isEmpty)
        #expect(bench.fail(2).isEmpty)
        #expect(bench.wait() == [pull(2, at: 9)])
        #expect(bench.answer(2, batch([5], next: 9)).isEmpty)
        #expect(bench.wait() == [pull(2, at: 9)])
        #expect(bench.answer(2, .busy).isEmpty)
        #expect(bench.wait() == [pull(2, at: 9)])
        #expect(bench.wait().isEmpty)
        #expect(bench.finish(2).isEmpty, "the response is late")
        #expect(bench.wait() == [pull(2, at: 9)])
        _ = bench.answer(2, batch([11], next: nil))
        #expect(bench.store(.failed).isEmpty)
        #expect(bench.wait() == [pull(2, at: 9)])
    }

    @Test("After two timeouts, a pull waits long enough for a large object")
    func longerTimeout() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [2])))
        for seconds in [10, 10, 60] {
            #expect(bench.machine.nextDeadline == bench.now.advanced(by: .seconds(seconds)))
            #expect(bench.wait().isEmpty)
            #expect(bench.wait() == [pull(2, at: 0)])
        }
    }

    @Test("A partition that was lost and comes back is read from the start, from all present holders")
    func regained() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [2])))
        _ = bench.answer(2, batch([5], next: 9))
        #expect(bench.tell(.viewChanged(view(owners: [2], holders: [2]))).isEmpty)
        #expect(bench.store().isEmpty)
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: [2, 3]))) == [pull(2)])
        #expect(bench.finish(2) == [pull(3)])
    }

    @Test("A throttled pull waits after each batch")
    func throttle() {
        let bench = PullBench(InboundTransferConfiguration(bytesPerSecond: 1000))
        _ = bench.tell(.viewChanged(view(owners: [1], holders: [2])))
        _ = bench.answer(2, batch([5], next: 9), byteCount: 500)
        #expect(bench.store().isEmpty)
        #expect(bench.wait() == [pull(2, at: 9)])
        #expect(bench.now == .zero.advanced(by: .milliseconds(500)))
    }

    @Test func `futile passes slow down, although their first batches succeed`() {
        let bench = PullBench()
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [2])))
        var last = bench.now
        for _ in 0..<12 {
            last = bench.now
            #expect(bench.answer(2, batch([], next: 9)) == [pull(2, at: 9)])
            #expect(bench.answer(2, batch([], next: nil, damaged: partitions(0))).isEmpty)
            #expect(bench.wait() == [pull(2)])
        }
        #expect(last.duration(to: bench.now) >= .seconds(60))
    }
}
