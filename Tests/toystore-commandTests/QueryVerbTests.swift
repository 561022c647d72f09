import Causality
import Coordinator
import KeyQueries
import StateMachines
import Testing

@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct QueryVerbTests {
    /// Returns a cursor that a number tells from others.
    private static func cursor(_ number: Int) -> ChangeCursor {
        ChangeCursor(clusterID: 1, generation: .first, formerMembers: number)
    }

    private static func state(_ key: String, _ value: String?) -> KeyState {
        var object = Object()
        _ = object.write(
            value.map { .value(ByteBuffer(string: $0), contentType: "") } ?? .tombstone,
            timestamp: HybridTimestamp(milliseconds: 1000), seeing: .seen(CausalContext()),
            as: ActorID(node: NodeID(high: 1, low: 1), epoch: 1))
        return KeyState(key: ByteBuffer(string: key), object: object)
    }

    private static func listed(_ entries: KeyState..., hasNext: Bool = false) -> QueryAnswer {
        var page = ListedRange(time: 0)
        (page.entries, page.changes) = (entries, cursor(1))
        if hasNext { page.next = RangeCursor(key: entries.last?.key, changes: page.changes) }
        return .range(page)
    }

    private static func changed(_ changes: KeyState..., cursor number: Int) -> QueryAnswer {
        var page = ListedChanges(cursor: cursor(number))
        page.changes = changes
        return .changes(page)
    }

    @Test func `a range implies the order, and values are printed on the lines of their keys`() async throws {
        try await StoringNode.run { node in
            node.answerQueries(with: [
                Self.listed(Self.state("b", "1\n2"), hasNext: true), Self.listed(Self.state("a\t", "é")),
            ])
            let output = await node.toystore("keys", "--from", "a", "--to", "c", "--reverse", "--values")
            #expect(output.status == .success && output.text == "b\t1\\n2\na%09\té\n")
            guard case .range(let first)? = node.keyQueries.first else { throw CancellationError() }
            #expect(first.start == ByteBuffer(string: "a") && first.end == ByteBuffer(string: "c") && first.isReversed)

            node.answerQueries(with: [Self.listed(Self.state("a", nil), Self.state("b", nil), hasNext: true)])
            #expect(await node.toystore("keys", "--sorted", "--limit", "1", "--json").text == "{\"key\":\"a\"}\n")
        }
    }

    @Test(arguments: [["--from", "a"], ["--to", "c"], ["--reverse"], ["--values"]])
    func `each option of a range implies the order`(option: [String]) async throws {
        try await StoringNode.run { node in
            node.answerQueries(with: [Self.listed()])
            let output = await toystoreProgram(["keys", "--node", node.address] + option)
            #expect(output.status == .success && node.keyQueries.count == 1)
        }
    }

    @Test func `a value can break neither a line nor a terminal`() {
        let bytes: [UInt8] = Array("a\\\t\r\u{1b}\u{9b}€".utf8) + [0xFF, 0x41, 0xE2, 0x82]
        #expect(KeyLines.escaped(ByteBuffer(bytes: bytes)) == #"a\\\t\r\x1B\xC2\x9B€\xFFA\xE2\x82"#)
    }

    @Test func `of the existing keys only the last has a cursor, and the feed continues from it`() async throws {
        try await StoringNode.run { node in
            node.answerQueries(with: [
                Self.listed(Self.state("a", "1"), Self.state("b", "2"), hasNext: true), Self.listed(),
                Self.changed(Self.state("a", nil), cursor: 2),
            ])
            let output = await node.toystore("watch", "--prefix", "", "--existing", "--count", "3", "--json")
            let lines = output.text.split(separator: "\n")
            try #require(output.status == .success && lines.count == 3)
            #expect(!lines[0].contains("cursor") && lines[1].contains(Self.cursor(1).text))
            #expect(lines[2].hasSuffix(#""cursor":"\#(Self.cursor(2).text)","key":"a","values":[]}"#))
            guard case .changes(let feed)? = node.keyQueries.last else { throw CancellationError() }
            #expect(feed.cursor == Self.cursor(1) && !feed.isExact)
            guard case .range(let range)? = node.keyQueries.first else { throw CancellationError() }
            #expect(range.beginsFeed && range.options.read == .quorum)
        }
    }

    @Test func `a resync ends the watch of a prefix with 1, and says what to do`() async throws {
        try await StoringNode.run { node in
            node.answerQueries(with: [
                Self.changed(cursor: 9), Self.changed(Self.state("a", "1"), cursor: 2), .resync("it is late"),
            ])
            let output = await node.toystore("watch", "--prefix", "a", "--cursor", Self.cursor(1).text)
            #expect(output.status == .no && output.text == "value\ta\t1\n")
            #expect(output.complaint.contains("it is late") && output.complaint.contains("--existing"))
            guard case .changes(let feed) = node.keyQueries[1] else { throw CancellationError() }
            #expect(feed.cursor == Self.cursor(1))
        }
    }

    @Test func `the watch of a key begins with its state, and starts over after a resync`() async throws {
        try await StoringNode.run { node in
            node.write("old", at: "k", seconds: 1)
            node.answerQueries(with: [
                Self.changed(cursor: 1), Self.changed(Self.state("k", nil), cursor: 2),
                Self.changed(Self.state("k", nil), cursor: 3), .resync("it is late"),
                .failed(.timeout(required: 2, available: 1, outcome: .notApplied)), Self.changed(cursor: 4),
            ])
            let output = await node.toystore("watch", "k", "--count", "3")
            #expect(output.status == .success && output.text == "value\tk\told\nabsent\tk\nvalue\tk\told\n")
            #expect(node.keyQueries.allSatisfy { if case .changes(let feed) = $0 { feed.isExact } else { false } })
            #expect(node.requests.count == 2)
            for case .get(let get) in node.requests {
                #expect(get.options.read == .quorum && get.options.sloppy == false)
            }
        }
    }

    @Test(arguments: [
        ["watch"], ["watch", ""], ["watch", "k", "--prefix", "k"], ["watch", "k", "--count", "0"],
        ["watch", "k", "--cursor", "x"], ["watch", "--prefix", "k", "--existing", "--cursor", cursor(1).text],
        ["keys", "--from", "b", "--to", "a"],
    ])
    func `a wrong call asks no node`(_ arguments: [String]) async throws {
        try await StoringNode.run { node in
            let output = await toystoreProgram(arguments + ["--node", node.address])
            #expect(output.status == .usage && node.keyQueries.isEmpty)
        }
    }
}
