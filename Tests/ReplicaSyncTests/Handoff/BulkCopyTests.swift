import ReplicaSync
import Ring
import StateMachines
import Testing

/// The copies in the order of a holder's log that come before the pulls.
@Suite struct BulkCopyTests {
    /// An ``InboundTransfer`` that needs the first partition from the holders 2 and 3, and its unanswered effects.
    private final class Run {
        let bench: Bench<InboundTransfer>
        var requests: [(step: BulkRequest.Step, ticket: TransferTicket)] = []
        var merges: [TransferTicket] = []
        /// The holders that were asked for a pull.
        var pulls: [UInt64] = []
        var others: [TransferEffect] = []
        /// The answer to the listing with which a bulk copy starts.
        private var listing: StorageAnswer

        init(
            _ configuration: InboundTransferConfiguration = InboundTransferConfiguration(),
            listing: StorageAnswer = .scanned([], next: nil)
        ) {
            bench = Bench(machine: InboundTransfer(partitionCount: 4, configuration: configuration, seed: 1))
            self.listing = listing
            tell(.viewChanged(view(owners: [1, 2], holders: [2, 3])))
        }

        /// Starts a copy with these ranges.
        convenience init(
            ranges: Range<UInt64>..., configuration: InboundTransferConfiguration = InboundTransferConfiguration()
        ) {
            self.init(configuration)
            answer(.bulk(.ranges(ranges, byteCount: 1000)))
        }

        var progress: InboundTransfer.Progress { bench.machine.progress }

        /// The ranges of the unanswered requests.
        var ranges: [Range<UInt64>] {
            requests.compactMap { if case .read(let range, _) = $0.step { range } else { nil } }
        }

        func tell(_ event: TransferEvent) { take(bench.tell(event)) }
        func wait() { take(bench.wait()) }
        func answer(_ response: HandoffResponse) {
            tell(.answered(requests.removeFirst().ticket, response, byteCount: 500))
        }
        func send(_ token: UInt64, next: UInt64) { answer(.bulk(.batch(EncodedEntries([entry(token)]), next: next))) }
        func store(_ answer: StorageAnswer = .done) { tell(.stored(merges.removeFirst(), answer)) }

        private func take(_ effects: [TransferEffect]) {
            for effect in effects {
                switch effect {
                case .store(.scan, let ticket):
                    let answer = listing
                    listing = .scanned([], next: nil)
                    tell(.stored(ticket, answer))
                case .store(.mergeBulk, let ticket): merges.append(ticket)
                case .send(.bulk(let request), _, let ticket): requests.append((request.step, ticket))
                case .send(.pull, let holder, _): pulls.append(holder.low)
                default: others.append(effect)
                }
            }
        }
    }

    @Test func `the ranges are read side by side, and the pulls follow when all is stored`() {
        let run = Run(ranges: 0..<10, 10..<20)
        #expect(run.ranges == [0..<10, 10..<20])
        run.send(1, next: 5)
        #expect(run.ranges == [10..<20, 5..<10])
        run.send(2, next: 20)
        run.send(3, next: 10)
        run.store()
        run.store()
        #expect(run.requests.isEmpty && run.pulls.isEmpty)
        run.store()
        #expect(run.pulls.count == 1 && run.others.isEmpty, "the copy alone must not lead to a claim")
    }

    @Test func `no more batches are requested than may be in memory`() {
        let run = Run(ranges: 0..<10, 10..<20, configuration: InboundTransferConfiguration(bulkBatches: 3))
        for next in [1, 11, 2] as [UInt64] { run.send(next, next: next) }
        #expect(run.requests.isEmpty && run.bench.machine.nextDeadline == nil)
        run.store()
        #expect(run.ranges == [11..<20])
    }

    @Test func `the rate limit delays the next request`() {
        let run = Run(ranges: 0..<10, configuration: InboundTransferConfiguration(bytesPerSecond: 250))
        run.send(1, next: 1)
        #expect(run.requests.isEmpty)
        run.wait()
        #expect(run.ranges == [1..<10] && run.bench.now == Instant.zero.advanced(by: .seconds(2)))
    }

    @Test func `the progress follows the bytes`() {
        let run = Run(ranges: 0..<10)
        run.send(1, next: 5)
        run.store()
        #expect((run.progress.bytesDone, run.progress.bytesLeft, run.progress.partitionsCopied) == (500, 500, 0))
        run.send(2, next: 10)
        run.store()
        #expect((run.progress.bytesDone, run.progress.bytesLeft, run.progress.partitionsCopied) == (1000, 0, 1))
    }

    @Test func `the holder learns how many entries this node has, and may decline`() {
        let run = Run(listing: .scanned([OfferRequest.Entry(token: 1, hash: 1)], next: nil))
        #expect(run.requests.map(\.step) == [.begin(storedCount: 1)])
        run.answer(.bulk(.ranges([], byteCount: 1000)))
        #expect(run.requests.isEmpty && run.pulls.count == 1)
    }

    @Test(arguments: [StorageAnswer.scanned([], next: 7), .failed])
    func `a node that may have much of the partitions only pulls`(listing: StorageAnswer) {
        let run = Run(listing: listing)
        #expect(run.requests.isEmpty && run.pulls.count == 1)
    }

    @Test(arguments: [BulkResponse.batch(EncodedEntries(), next: 3), .ranges([0..<1], byteCount: 1)])
    func `a response without progress ends the copy`(response: BulkResponse) {
        let run = Run(ranges: 3..<10)
        run.answer(.bulk(response))
        #expect(run.requests.isEmpty && run.pulls.count == 1)
    }

    @Test func `a batch that cannot be stored delays the copy, and six in a row end it`() {
        let run = Run(ranges: 0..<100)
        for next in 1...11 as ClosedRange<UInt64> {
            #expect(run.pulls.isEmpty)
            if run.requests.isEmpty { run.wait() }
            run.send(next, next: next)
            run.store(next == 5 ? .done : .failed)
            run.bench.now = run.bench.now.advanced(by: .seconds(4))
        }
        #expect(run.pulls.count == 1)
    }

    @Test func `a copy that leaves out most of the bytes does not count as progress`() {
        let run = Run(ranges: 0..<10)
        run.send(1, next: 10)
        run.store()
        #expect(run.pulls.count == 1 && run.progress.partitionsCopied == 0 && run.progress.remaining == nil)
    }

    @Test func `requests are repeated after five failures, but not after the sixth`() {
        let run = Run(ranges: 0..<10, 10..<20)
        for _ in 1...5 {
            run.answer(.differentView(.zero))
            run.answer(.busy)
            #expect(run.requests.isEmpty)
            run.wait()
            #expect(run.ranges == [0..<10, 10..<20] && run.pulls.isEmpty)
        }
        #expect(run.others.count == 5 && run.others.allSatisfy { $0 == .exchangeNeeded(with: node(2)) })
        // The requests time out.
        run.wait()
        #expect(run.pulls.count == 1)
    }

    @Test func `the other holder takes over if the first becomes unreachable, and no second copy starts`() {
        let run = Run(ranges: 0..<10)
        run.tell(.viewChanged(view(owners: [1, 2], holders: [2, 3], unreachable: [2])))
        #expect(run.pulls == [3] && run.requests.count == 1)
    }
}
