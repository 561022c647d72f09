import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct ReplicaRepairTests {
    @Test func `every peer is compared within each period, although one never answers`() throws {
        let owners = try Owners(9) { $0.concurrency = 2 }
        owners.network = { $1 == 1 ? nil : $0 }
        owners.run(for: .seconds(600))
        for peer in 1..<9 {
            let times = [.zero] + owners.sent.filter { $0.to == peer }.map(\.at) + [owners.now]
            #expect(zip(times, times.dropFirst()).allSatisfy { $0.duration(to: $1) <= .seconds(60) })
            #expect(times.count <= 26)
        }
        #expect(owners.summary.ageMilliseconds == nil)
    }

    @Test func `only a few comparisons run at once, and one with a peer that goes down frees its slot`() throws {
        let owners = try Owners(5) { ($0.period, $0.concurrency) = (nil, 2) }
        owners.network = { _, _ in nil }
        owners.compare()
        #expect(owners.sent.map(\.to) == [1, 2])
        owners.show(down: [1])
        #expect(owners.sent.map(\.to) == [1, 2, 3])
        owners.show(down: [1], joining: [2])
        #expect(owners.sent.map(\.to) == [1, 2, 3, 4])
    }

    @Test func `peers that are down or joining are not asked, and hints go first`() throws {
        let owners = try Owners(3)
        owners.show(down: [1], joining: [2])
        owners.compare()
        owners.run(for: .seconds(100))
        #expect(owners.summary.pendingComparisons == 0)
        owners.show(joining: [2])
        owners.run(for: .seconds(4))
        #expect(owners.sent.isEmpty)
        owners.run(for: .seconds(1))
        #expect(owners.sent.map(\.to) == [1])
    }

    @Test func `while repairs are paused, each divergent key counts once`() throws {
        let owners = try Owners(3)
        owners.write(0..<10, at: 1)
        owners.write(5..<20, at: 2)
        owners.receive(.directed(.pause))
        owners.run(for: .seconds(60))
        #expect(owners.divergentKeys == 20 && owners.summary.isPaused && owners.summary.repairedKeys == 0)
        owners.receive(.directed(.resume))
        owners.run(for: .seconds(60))
        #expect(owners.divergentKeys == 0 && owners.areAlike)
    }

    @Test func `a comparison that began before a command does not count for it`() throws {
        let owners = try Owners()
        owners.write(0..<1, at: 1)
        owners.receive(.directed(.compare))
        owners.write(1..<10, at: 1)
        owners.receive(.directed(.compare))
        owners.run(for: .milliseconds(500))
        #expect(owners.summary.pendingComparisons == 1)
        owners.run(for: .seconds(1))
        #expect(owners.summary.pendingComparisons == 0 && owners.areAlike)
    }

    @Test(arguments: [0, 1])
    func `repairs yield to requests, and keep to their rate`(source: Int) throws {
        let owners = try Owners { ($0.bytesPerSecond, $0.batchBytes) = (200, 1) }
        owners.write(0..<30, at: source)
        owners.receive(.paused(true))
        owners.compare()
        #expect(owners.sent.isEmpty)
        owners.receive(.paused(false))
        owners.run(for: .seconds(5))
        #expect(!owners.areAlike)
        owners.run(for: .seconds(30))
        #expect(owners.areAlike)
    }

    @Test func `a result stops counting if the peer is down or its comparisons keep failing`() throws {
        let owners = try Owners()
        owners.compare()
        for (down, joining) in [([1], []), ([], [0]), ([], [])] {
            owners.show(down: down, joining: joining)
            #expect(owners.summary.ageMilliseconds == (down + joining == [] ? 4000 : nil))
        }
        owners.network = { _, _ in .failed }
        owners.compare()
        #expect(owners.summary.pendingComparisons == 1)
        owners.run(for: .seconds(60))
        #expect(owners.summary.pendingComparisons == 0 && owners.summary.ageMilliseconds == nil)
        #expect(owners.others == [.observe(.notCompared(with: owners.ids[1]))])
    }

    @Test func `a pause ends an exchange that waits for its rate`() throws {
        let owners = try Owners { ($0.bytesPerSecond, $0.batchBytes) = (1, 1) }
        owners.write(0..<3, at: 1)
        owners.compare()
        owners.receive(.directed(.pause))
        #expect(owners.divergentKeys == 2 && owners.summary.repairedKeys == 1)
    }

    @Test func `a key that cannot be merged does not block the others`() throws {
        let owners = try Owners { $0.batchBytes = 1 }
        owners.write(0..<10, at: 1)
        owners.network = { response, _ in
            guard case .inspected(.loaded(let entries, _)) = response else { return response }
            return ["3", "4"].contains(String(buffer: entries[0].key)) ? .failed : response
        }
        owners.run(for: .seconds(3000))
        #expect(owners.divergentKeys == 2)
    }

    @Test func `a peer with another ring gets the membership`() throws {
        let owners = try Owners()
        owners.network = { _, _ in .differentView(Membership().epoch) }
        owners.compare()
        #expect(owners.others == [.exchangeNeeded(with: owners.ids[1])])
    }

    @Test func `the age is that of the start of the oldest comparison`() throws {
        let owners = try Owners(3)
        owners.write(0..<1, at: 1)
        owners.compare()
        owners.network = { $1 == 1 ? nil : $0 }
        owners.compare()
        #expect(owners.summary.ageMilliseconds == 8000)
    }

    @Test func `failures count only if they are in a row`() throws {
        let owners = try Owners()
        owners.network = { [unowned owners] response, _ in owners.sent.count.isMultiple(of: 2) ? .failed : response }
        for _ in 0..<6 { owners.compare() }
        #expect(owners.sent.count == 6 && owners.others == [])
    }

    @Test func `a summary names a limited number of tokens`() throws {
        let owners = try Owners(3)
        owners.write(0..<60, at: 1)
        owners.write(60..<120, at: 2)
        owners.receive(.directed(.pause))
        owners.compare()
        #expect(owners.divergentKeys == 120 && owners.summary.divergentTokens.count == RepairSummary.tokenLimit)
    }
}
