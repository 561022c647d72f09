import Causality
import Consensus
import Coordinator
import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct AtomicMessageTests {
    private static let (key, value) = (ByteBuffer(string: "k"), ByteBuffer(string: "v"))
    private static let promise = Object(promising: Ballot(generation: .first, round: 1, bootID: 2, attempt: 3))
    private static let promiseBytes = "02 0100 0001000000000000000203 0000000000000000000000 00 0100 00"

    private func expect<Subject: Message>(_ message: Subject, _ golden: String...) throws {
        #expect(encoded(message.encode) == bytes(golden.joined()))
        #expect(try message.comesBack() && message.withstandsDamage(seed: 1, rounds: 200))
    }

    @Test func `operations`() throws {
        let operations: [(AtomicOperation, String)] = [
            (AtomicOperation(.none), "00 00 00"),
            (AtomicOperation(.delete, if: .equals(Self.value), returning: .oldValue), "02 03 0176 02"),
            (AtomicOperation(.set(Self.value, contentType: "t", nil), if: .present), "00 02 01 03 0174 0176"),
            (AtomicOperation(.set(Self.value, contentType: "", .never), if: .absent), "00 01 01 00 00 0176"),
            (AtomicOperation(.expire(.at(milliseconds: 9))), "00 00 03 01 0000000000000009"),
            (AtomicOperation(.expire(.after(milliseconds: 9))), "00 00 03 02 0000000000000009"),
            (AtomicOperation(.increment(-1), siblings: .all), "01 00 04 00 ffffffffffffffff"),
            (AtomicOperation(.append(Self.value), returning: .object), "04 00 05 0176"),
            (AtomicOperation(.program(Self.value)), "00 00 08 0176"),
            (AtomicOperation(.none, readerTime: 9), "20 0000000000000009 00 00"),
            (AtomicOperation(.delete, if: .expires(within: 1...2)), "00 05 0000000000000001 0000000000000002 02"),
            (AtomicOperation(.append(Self.value), if: .unchanged(since: CausalContext())), "00 04 00 05 0176"),
        ]
        for (operation, golden) in operations {
            try expect(KeyRequest.atomic(AtomicCommand(operation, on: Self.key)), "02 00 016b 80", golden)
        }
    }

    @Test func `an operation that release 0.8 would let fall back is read as one that does not`() throws {
        let request = KeyRequest.atomic(AtomicCommand(AtomicOperation(.delete), on: Self.key))
        var bytes = encoded(request.encode)
        bytes.setInteger(UInt8(8), at: bytes.writerIndex - 3)
        #expect(try KeyRequest(decoding: &bytes) == request)
    }

    @Test func `the origin of a forwarded operation is an extension field`() throws {
        var command = AtomicCommand(AtomicOperation(.increment(1)), on: Self.key)
        let view = PlacementView(epoch: RingEpoch(measure: 1, digest: 2), fingerprint: 3)
        var expected = encoded(PeerRequest.coordinate(.atomic(command), view: view, lease: nil).encode)
        expected.writeMultipleIntegers(47 as UInt8, 16 as UInt16, 7 as UInt64, 8 as UInt64)
        command.origin = NodeID(high: 7, low: 8)
        let forward = PeerRequest.coordinate(.atomic(command), view: view, lease: nil)
        #expect(encoded(forward.encode) == expected)
        #expect(try PeerRequest(decoding: &expected) == forward)
    }

    @Test func `an operation comes back, sent directly or forwarded`() throws {
        let command = AtomicCommand(AtomicOperation(.increment(1)), on: Self.key, timeout: 5_000_000)
        let forward = PeerRequest.coordinate(
            .atomic(command), view: PlacementView(epoch: RingEpoch(measure: 1, digest: 2), fingerprint: 3), lease: nil)
        let (direct, forwarded) = (encoded(KeyRequest.atomic(command).encode), encoded(forward.encode))
        #expect(try KeyRequest.decoded(direct) == .atomic(command))
        #expect(try encoded(KeyRequest.decoded(direct).encode) == direct)
        #expect(try encoded(PeerRequest.decoded(forwarded).encode) == forwarded)
    }

    @Test func `exchanges and their answers`() throws {
        try expect(
            Exchange(key: Self.key, object: Self.promise, hash: 5, fingerprint: 4, generation: ReapGeneration(6)),
            "0000000000000004 0000000000000005 06 016b", Self.promiseBytes)
        try expect(ExchangeAnswer.same, "01")
        try expect(ExchangeAnswer.copy(Self.promise), "02", Self.promiseBytes)
        try expect(ExchangeAnswer.differentView, "03")
        try expect(ExchangeAnswer.abstains, "04")
        try expect(ExchangeAnswer.lacksRoom, "04 1b 0000")
        try expect(ExchangeAnswer.lacksRecords, "04 27 0000")
        var careful = Exchange(key: Self.key, object: Self.promise, hash: 5, fingerprint: 4, generation: .first)
        careful.leavesReserve = true
        try expect(careful, "0000000000000004 0000000000000005 00 016b", Self.promiseBytes, "1a 0000")
    }

    @Test func `a survey has extension fields for a node that catches up`() throws {
        let plain = StoreSurvey(generation: .first, condition: .sound, incidents: 0, sequence: 0, used: .none(of: 8))
        var survey = plain
        (survey.hasRegisters, survey.adoptedEpoch) = (true, RingEpoch(measure: 1, digest: 2))
        let response = HandoffResponse.inspected(.surveyed(survey))
        #expect(try response.comesBack())
        #expect(try HandoffResponse.inspected(.surveyed(plain)).isRead(from: encoded(response.encodePlain)))
    }
}
