import Ring
import Testing

@testable import ReplicaSync

@Suite struct ComparisonTests {
    @Test func `equal copies cost one request`() throws {
        let owners = try Owners(keys: 100)
        owners.compare()
        #expect(owners.sent.count == 1)
        #expect(owners.others == [])
        #expect(owners.summary.ageMilliseconds == 4000)
    }

    @Test(
        arguments: [
            (key: 100, node: 0, requests: ["deliver"]), (100, 1, ["load"]), (5, 1, ["load"]),
            (5, 0, ["load", "deliver"]),
        ] as [(key: Int, node: Int, requests: [String])])
    func `a key that one side lacks or has in an older version is repaired`(
        _ example: (key: Int, node: Int, requests: [String])
    ) throws {
        let owners = try Owners(keys: 100)
        owners.write(example.key..<(example.key + 1), version: 2, at: example.node)
        owners.compare()
        #expect(owners.areAlike)
        #expect(owners.kinds == ["digests", "cells", "digests"] + example.requests)
        #expect(owners.others == [.observe(.compared(with: owners.ids[1], repaired: 1, remaining: 0))])
    }

    @Test(arguments: [(40, "digests"), (600, "list")])
    func `concurrent versions are merged, and entries are listed only if much differs`(count: Int, kind: String) throws
    {
        let owners = try Owners(keys: 1000) { ($0.scanLimit, $0.batchBytes, $0.cellLimit) = (100, 1000, 100) }
        owners.write(0..<count, actor: 2, at: 0)
        owners.write(0..<count, actor: 3, at: 1)
        owners.write(1000..<(1000 + count), at: 1)
        owners.compare()
        #expect(owners.areAlike)
        #expect(owners.kinds.prefix(3) == ["digests", "cells", kind])
        #expect(owners.summary.repairedKeys == 2 * count)
    }

    @Test(arguments: [100, 300], [0, 1])
    func `a write in flight is neither repaired nor counted`(milliseconds: Int, first: Int) throws {
        let owners = try Owners(keys: 10)
        owners.write(0..<1, version: 2, at: first)
        owners.receive(.directed(.compare))
        owners.run(for: .milliseconds(milliseconds))
        owners.write(0..<1, version: 2, at: 1 - first)
        owners.run(for: .seconds(1))
        #expect(owners.kinds == (milliseconds < 200 ? ["digests"] : ["digests", "cells", "digests", "missing"]))
        #expect(owners.others == [])
    }

    @Test func `the count is exact although keys are written between all reads of the two sides`() throws {
        let owners = try Owners(keys: 2000)
        owners.write(0..<50, version: 2, at: 1)
        owners.network = { [unowned owners] response, _ in
            for node in 0...1 { owners.write(100..<110, version: 1 + owners.sent.count, at: node) }
            return response
        }
        owners.receive(.directed(.pause))
        owners.compare()
        #expect(owners.divergentKeys == 50)
        let continuations = owners.sent.count {
            if case .inspect(.cells(_, let range, _), _) = $0.request { range.lowerBound > 0 } else { false }
        }
        #expect(continuations == 1)
        #expect(owners.kinds == ["digests", "cells", "digests", "missing"])
    }

    @Test(arguments: [0, 1])
    func `a node with a full disk repairs its peer, and what it lacks is counted`(node: Int) throws {
        let owners = try Owners(keys: 3)
        owners.write(0..<3, version: 2, at: 1 - node)
        owners.write(10..<15, at: node)
        owners.full = [node]
        owners.compare()
        #expect(owners.others == [.observe(.compared(with: owners.ids[1], repaired: 5, remaining: 3))])
        #expect(owners.divergentKeys == 3)
    }

    @Test(
        arguments: [
            .digests([], entryCount: 0), .digests([1], entryCount: .max), .cells([], digest: 0, entryCount: .max),
            .listed([], next: 0), .listed([.zero], next: nil), .missing([0, 16_000]), .loaded([], count: 0),
            .loaded([], count: 4096),
        ] as [CopyReport], [1, 1000])
    func `a wrong report at any step only delays the repair`(report: CopyReport, cellLimit: Int) throws {
        for step in 1...8 {
            let owners = try Owners(keys: 4) { $0.cellLimit = cellLimit }
            owners.write(0..<2, version: 2, at: 1)
            owners.network = { [unowned owners] response, _ in owners.sent.count == step ? .inspected(report) : response
            }
            owners.run(for: .seconds(90))
            #expect(owners.areAlike && owners.divergentKeys == 0, "step \(step)")
        }
    }

    @Test func `a query for cells names no more partitions than a peer accepts`() {
        var search = DifferenceSearch(
            .all(of: 256), in: TokenSpace(partitionCount: 256), configuration: RepairConfiguration(), seed: 1)
        for count in [1, 8, 256, 256] {
            _ = search.handle(
                local: .digests(Array(repeating: 0, count: count), entryCount: 0),
                remote: .digests(Array(repeating: 1, count: count), entryCount: 256))
        }
        #expect(search.query.partitions?.count == CopyQuery.partitionLimit)
    }
}
