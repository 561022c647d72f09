import ClusterSimulator
import Testing

@Suite struct FaultOptionsTests {
    @Test func `most classes are on in a quarter to half of the runs, each at a rate in its range`() {
        var counts: [FaultKind: Int] = [:]
        for seed in 0..<400 as Range<UInt64> {
            let options = FaultOptions(drawing: FaultKind.allCases, isEach: false, seed: seed)
            for kind in options.kinds {
                counts[kind, default: 0] += 1
                #expect(kind.isPerPacket ? (0...0.5).contains(options[kind]) : (1...120).contains(options[kind]))
            }
        }
        let rare: [FaultKind] = [.longPartition, .longPause]
        for kind in rare {
            #expect((1...20).contains(counts[kind] ?? 0), "classes that take long are rare")
        }
        // These keep some rules from being checked, make a run slow, or make many of its requests fail.
        let uncommon: [FaultKind] = [.failedRead, .removeDead, .twoOperators, .twoRemovals, .evict, .turnover]
        for kind in FaultKind.allCases where !rare.contains(kind) {
            #expect((uncommon.contains(kind) ? 15...70 : 70...250).contains(counts[kind] ?? 0), "\(kind)")
        }
    }

    @Test func `leaving out a class does not change the others`() {
        for seed in 0..<50 as Range<UInt64> {
            let all = FaultOptions(drawing: FaultKind.allCases, isEach: false, seed: seed)
            let some = FaultOptions(drawing: FaultKind.allCases.filter { $0 != .kill }, isEach: false, seed: seed)
            for kind in FaultKind.allCases where kind != .kill {
                #expect(some[kind] == all[kind])
            }
        }
    }

    @Test func `classes are parsed from their names`() {
        #expect(FaultOptions.kinds(named: "kill,rot") == [.kill, .rot])
        #expect(FaultOptions.kinds(named: "none") == [])
        #expect(FaultOptions.kinds(named: "all") == FaultKind.allCases)
        for wrong in ["kill,nothing", "none,kill", "all,none", "", "kill,", ",kill", "kill,,rot"] {
            #expect(FaultOptions.kinds(named: wrong) == nil, "«\(wrong)»")
        }
    }
}
