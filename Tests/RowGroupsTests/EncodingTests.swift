import StateMachines
import Testing

@testable import RowGroups

@Suite struct EncodingTests {
    private static let ticket = Ticket(session: 7, epoch: 2)
    private static let failure = GroupFailure(.damaged, "x")

    /// Checks a value's bytes, and that damaged ones are rejected or are the only encoding of another value.
    private func check<Value: Equatable>(
        _ value: Value, is golden: String, encode: (Value) -> (inout ByteBuffer) -> Void,
        decode: (inout ByteBuffer) throws -> Value
    ) throws {
        func encoded(_ value: Value) -> [UInt8] {
            var buffer = ByteBuffer()
            encode(value)(&buffer)
            return Array(buffer.readableBytesView)
        }
        func decoded(_ bytes: [UInt8]) -> Value? {
            var buffer = ByteBuffer(bytes: bytes)
            return try? decode(&buffer)
        }
        let whole = encoded(value)
        #expect(whole.map { String(256 + Int($0), radix: 16).dropFirst() }.joined() == golden.filter { $0 != " " })
        #expect(decoded(whole) == value && decoded(whole + [0]) == nil)
        for index in whole.indices {
            #expect(decoded(Array(whole.prefix(index))) == nil)
            for bit in 0..<8 {
                var mutated = whole
                mutated[index] ^= 1 << bit
                #expect(decoded(mutated).map(encoded) ?? mutated == mutated)
            }
        }
    }

    @Test func `a head and its page have these bytes`() throws {
        var head = GroupHead(id: 9, version: 3)
        let leaf = Page(rows: PackedRows(key: bytes("a"), value: bytes("1")))
        head.trees.root = Page(height: 1, rows: PackedRows(removing: bytes("a"), hiding: 1), children: [Subtree(leaf)])
        head.trees.root.rows.merge(PackedRows(key: bytes("b"), value: bytes("2"), isHiding: true))
        head.trees.copies = [GroupTrees.Copy(id: 4, pinnedVersion: 2, root: Page())]
        _ = head.sessions.renew(Self.ticket, of: 5, keeping: [], limit: 1)
        for number: UInt64 in [1, 2] {
            _ = head.sessions.record(bytes("o"), of: RequestID(sender: 5, number: number), byteLimit: 1)
        }
        var flush = Flush(head: 9, version: 3, firstNumber: 6, cache: PageCache(byteLimit: 0))
        flush.addPages(below: &head.trees.root)
        #expect(flush.pages.map(\.bytes) == [ByteBuffer(bytes: [1, 0, 8, 0, 1, 0, 0, 0, 1, 0x61, 0x31, 0])])
        let golden = """
            01 0000000000000009 03 \
            01 01 0f 0001 80000001 61 0001 40000001 62 32 01 00 0000000000000009 03 0000000000000006 73ec4f88ecf55186 08 \
            01 01 00 00 00 \
            01 0000000000000004 03 01 00 00 00 \
            01 0000000000000005 0000000000000007 02 02 01 01 01 6f 02 00
            """
        try check(head, is: golden, encode: { head in { $0 = head.encoded } }, decode: { try GroupHead(decoding: $0) })
    }

    @Test func `a head with snapshot pins has these bytes`() throws {
        var head = GroupHead(id: 9, version: 3)
        head.trees.root = Page(rows: PackedRows(key: bytes("a"), value: bytes("1")))
        head.trees.copies = [
            GroupTrees.Copy(id: 4, pinnedVersion: nil, root: Page()),
            GroupTrees.Copy(id: 5, pinnedVersion: 1, root: Page()),
            GroupTrees.Copy(
                id: 6, pinnedVersion: 1, root: Page(),
                record: PinRecord(holder: .reader, state: .changed, rewrittenBytes: 9)),
            try head.trees.makePin(as: 7, for: .archive(term: 8), version: 2, releasedTerm: 0),
        ]
        var flush = Flush(head: 9, version: 3, firstNumber: 6, cache: PageCache(byteLimit: 0))
        flush.addPages(below: &head.trees.copies[3].root)
        let golden = """
            02 0000000000000009 03 01 00 08 0001 00000001 61 31 00 01 00 00 00 04 \
            0000000000000004 00 01 00 00 00 \
            0000000000000005 02 01 00 00 00 00 \
            0000000000000006 02 01 00 00 00 01 00 01 09 \
            0000000000000007 03 01 01 00 01 00 0000000000000009 03 0000000000000006 73ec4f88ecf55186 08 01 \
            01 01 08 00 00 \
            00
            """
        try check(head, is: golden, encode: { head in { $0 = head.encoded } }, decode: { try GroupHead(decoding: $0) })
        #expect(try GroupHead.outline(of: head.encoded) == Page())
        #expect(KeptState(head: head.encoded) { _ in nil }?.portion(from: ByteBuffer())?.rows.readableBytes == 4)
    }

    @Test func `the loss mark and the stand-in for a lost head have these bytes`() throws {
        var mark = ByteBuffer()
        mark.writeMultipleIntegers(0xf9c1_6e0b_a753_d28e as UInt64, 0x84b7_1fe6_3c90_5ad4 as UInt64)
        #expect(GroupKeys.lossMark == mark)
        #expect(throws: DecodingFailure.invalid("format")) { try GroupHead(decoding: GroupKeys.lossMark) }
        let golden = """
            01 0000000000000009 00 \
            01 01 00 01 00 0000000000000000 00 0000000000000000 0000000000000000 00 00 \
            01 00 00 00 00 00
            """
        try check(
            GroupHead.standIn(id: 9), is: golden, encode: { head in { $0 = head.encoded } },
            decode: { try GroupHead(decoding: $0) })
    }

    @Test func `rows out of order are rejected`() {
        var page = ByteBuffer(bytes: [1, 0, 14, 0, 1, 0, 0, 0, 0, 0x61, 0, 1, 0, 0, 0, 0, 0x61, 0])
        #expect(throws: DecodingFailure.invalid("rows")) { try Page(decoding: &page) }
    }

    @Test func `questions have these bytes`() throws {
        let attempt = GroupQuestion.Attempt(
            number: 4, ticket: Self.ticket, program: bytes("p"), age: .nanoseconds(1), patience: .nanoseconds(2),
            lifetime: .nanoseconds(3))
        var deferred = attempt
        deferred.isDeferred = true
        let kinds: [(GroupQuestion.Kind, String)] = [
            (.ping, "00"), (.renew(epoch: 2, keeping: [4]), "01 02 01 04"),
            (.run(attempt), "02 04 01 0000000000000007 02 01 70 01 02 03"), (.withdraw(number: 4), "03 04"),
            (.run(deferred), "05 04 01 0000000000000007 02 01 70 01 02 03"),
        ]
        for (kind, golden) in kinds {
            try check(
                GroupQuestion(group: bytes("g"), sender: 1, call: 2, acknowledged: [3], kind: kind),
                is: "01 67 0000000000000001 0000000000000002 01 03" + golden, encode: GroupQuestion.encode,
                decode: GroupQuestion.init(decoding:))
        }
    }

    @Test func `answers have these bytes`() throws {
        let kinds: [(GroupAnswer.Kind, String)] = [
            (.pong, "00"), (.renewed(Self.ticket), "01 0000000000000007 02"),
            (.done(bytes("o"), hasReceipt: true), "02 01 6f 01"), (.outputIsLost, "03"),
            (.failed(Self.failure), "04 04 01 78"), (.needsTicket, "05"), (.declined(Self.failure), "06 04 01 78"),
            (.interrupted(Self.failure), "07 04 01 78"),
        ]
        for (kind, golden) in kinds {
            try check(
                GroupAnswer(group: bytes("g"), call: 2, kind: kind), is: "01 67 0000000000000002" + golden,
                encode: GroupAnswer.encode, decode: GroupAnswer.init(decoding:))
        }
    }

    @Test func `rows with a rest are rejected`() {
        var page = ByteBuffer(bytes: [1, 0, 1, 0, 0])
        #expect(throws: DecodingFailure.invalid("rows")) { try Page(decoding: &page) }
    }

    @Test func `pages and heads with an impossible shape are rejected`() {
        func page(height: Int, starts: [Int]) -> Page {
            var child = Subtree(Page())
            child.top = .stored(reference(0))
            var page = Page(height: height, children: [child])
            for start in starts {
                child.start = key(start)
                page.children.append(child)
            }
            return page
        }
        for (height, starts) in [(0, []), (65, []), (1, [2, 1]), (1, Array(1...256))] {
            var buffer = ByteBuffer()
            page(height: height, starts: starts).encode(into: &buffer)
            #expect(throws: DecodingFailure.self) { try Page(decoding: &buffer) }
        }
        let copies = (0..<5).map { GroupTrees.Copy(id: $0, pinnedVersion: nil, root: Page()) }
        for head in [
            GroupHead(id: 1, version: 1 << 62 + 1), GroupHead(id: 1, trees: GroupTrees(copies: copies)),
            GroupHead(id: 1, trees: GroupTrees(root: page(height: 1, starts: [1]))),
        ] {
            #expect(throws: DecodingFailure.self) { try GroupHead(decoding: head.encoded) }
        }
    }

    @Test func `a question beyond a limit is rejected`() {
        let huge = GroupQuestion.Attempt(
            number: 0, ticket: nil, program: ByteBuffer(repeating: 0, count: GroupLimits.largestMessageBytes + 1),
            age: .zero, patience: .zero, lifetime: .zero)
        for excessive in [
            question(.ping, group: String(repeating: "g", count: GroupLimits.nameBytes + 1)),
            question(.ping, acknowledging: GroupLimits.requests + 1),
            question(.run(huge)),
            question(.run(attempt("p", patience: 1 << 32))),
        ] {
            var buffer = ByteBuffer()
            excessive.encode(into: &buffer)
            #expect(throws: DecodingFailure.self) { _ = try GroupQuestion(decoding: &buffer) }
        }
    }

    @Test(arguments: [(65_536, false, "done"), (65_537, false, "failed"), (65_537, true, "done")])
    func `only the large output of a read gives way on a full connection`(size: Int, hasReceipt: Bool, sent: String) {
        let kind = GroupAnswer.Kind.done(ByteBuffer(repeating: 0, count: size), hasReceipt: hasReceipt)
        #expect(caseName(GroupAnswer(group: bytes("g"), call: 1, kind: kind).shortened.kind) == sent)
    }
}
