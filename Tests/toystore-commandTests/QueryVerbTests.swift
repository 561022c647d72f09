import Causality
import Coordinator
import KeyQueries
import StateMachines
import Testing

@testable import CommandSupport
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct QueryVerbTests {
    /// Returns a cursor that a number tells from others.
    private static func cursor(_ number: Int) -> ChangeCursor {
        ChangeCursor(clusterID: 1, generation: .first, formerMembers: number)
    }

    private static func state(_ key: String, _ value: String?, expiry: UInt64 = 0) -> KeyState {
        var object = Object()
        _ = object.write(
            value.map { .value(ByteBuffer(string: $0), contentType: "") } ?? .tombstone, expiry: expiry,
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

    private static func changed(_ changes: KeyState..., cursor number: Int, time: UInt64 = 0) -> QueryAnswer {
        var page = ListedChanges(cursor: cursor(number))
        (page.changes, page.time) = (changes, time)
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
            let output = await node.toystore(
                "watch", "--prefix", "a", "--cursor", Self.cursor(1).text, "--ignore-expiry")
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

    @Test func `a watch reads the keys that expire, also those from before its start, and waits no longer`()
        async throws
    {
        try await StoringNode.run { node in
            node.write("renewed", at: "c", seconds: 1)
            node.answerQueries(with: [
                Self.changed(cursor: 1), Self.changed(Self.state("a", "1", expiry: 3000), cursor: 2),
                Self.listed(Self.state("b", "2", expiry: 2000), Self.state("c", "3", expiry: 2500)),
                Self.changed(cursor: 3, time: 3000),
            ])
            let output = await node.toystore("watch", "--prefix", "", "--count", "4")
            #expect(output.text == "value\ta\t1\nabsent\tb\nvalue\tc\trenewed\nabsent\ta\n")
            guard case .changes(let feed)? = node.keyQueries.last else { throw CancellationError() }
            #expect(feed.wait <= .seconds(2))
        }
    }

    @Test func `a schedule has the last time of each key, and a limit`() {
        let (a, b, c) = (ByteBuffer(string: "a"), ByteBuffer(string: "b"), ByteBuffer(string: "c"))
        var schedule = ExpirySchedule(byteLimit: 600)
        let accepted = [(5, a), (7, b), (1, c), (9, a)].map { schedule.set($0.0, for: $0.1) }
        #expect(accepted == [true, true, false, true])
        #expect(schedule.takeDue(at: 8, limit: 9).map(\.key) == [b])
        schedule.set(1, for: c)
        schedule.set(nil, for: a)
        #expect(schedule.takeDue(at: 9, limit: 9).map(\.key) == [c] && schedule.earliest == nil)
    }

    @Test func `with --latest, a value with a later delete is neither listed nor watched`() async throws {
        var hidden = Self.state("a", "1")
        hidden.object.write(
            .tombstone, timestamp: HybridTimestamp(milliseconds: 2000), seeing: .seen(CausalContext()),
            as: ActorID(node: NodeID(high: 2, low: 2), epoch: 1))
        try await StoringNode.run { node in
            let listed = Self.listed(hidden, Self.state("b", "2"))
            node.answerQueries(with: [listed, listed, Self.changed(hidden, cursor: 2)])
            #expect(await node.toystore("keys", "--latest").text == "b\n")
            let output = await node.toystore("watch", "--prefix", "", "--existing", "--latest", "--count", "2")
            #expect(output.text == "value\tb\t2\nabsent\ta\n")
        }
    }

    @Test func `a terminal shows the characters that a person could not see, and a pipe keeps them`() async throws {
        try await StoringNode.run { node in
            let listed = Self.listed(
                Self.state("\u{202E}gpj.exe", "a\u{200B}"), Self.state("a ", "é"), Self.state("a é", ""))
            node.answerQueries(with: [listed, listed])
            let shown = await node.toystore("keys", "--values", terminal: true).text
            #expect(shown == "%E2%80%AEgpj.exe\ta\\xE2\\x80\\x8B\na%20\té\na é\t\n")
            #expect(await node.toystore("keys", "--values").text == "\u{202E}gpj.exe\ta\u{200B}\na \té\na é\t\n")
            #expect(await node.toystore("get", "a\u{A0}").complaint.contains("“a%C2%A0”"))
        }
    }

    @Test(arguments: [["keys"], ["watch"], ["export", "-"], ["delete"]])
    func `a prefix that looks like a pattern gets a remark`(verb: [String]) async throws {
        try await StoringNode.run { node in
            let output = await toystoreProgram(verb + ["--prefix", "cfg/*", "--node", node.address])
            #expect(output.complaint.contains("a prefix is not a pattern"))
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
