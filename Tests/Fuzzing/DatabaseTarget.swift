import Causality
import Coordinator
import RowGroups
import StateMachines

@testable import RedisCommands

extension FuzzTarget {
    /// The programs of the atomic port, which also run on a database with each kind of value, and their outputs.
    static func databases() throws -> FuzzTarget {
        let calls = SampleDatabase.writes + SampleDatabase.reads
        let works: [DatabaseStep.Work] =
            calls.map { .call($0) } + [
                .transaction(SampleDatabase.reads, watching: [], stamps: []),
                .transaction([calls[0]], watching: [ByteBuffer(string: "s")], stamps: [1]),
                .watch([ByteBuffer(string: "absent")]), .sizes, .events(nil), .events(KeyEvents(rawValue: 0xff)),
                .expire, .clear,
            ]
        let steps = works.map { DatabaseStep($0, in: 0) }
        let outputs = steps.compactMap { SampleDatabase.output(of: encoded($0.encode)) }
        let requests = try (128...255).compactMap(CopyRequest.Action.init).map(SampleDatabase.request)
        let answers = try requests.compactMap { SampleDatabase.output(of: $0.encoded) }.map(CopyAnswer.init)
        return FuzzTarget(oneOf: [
            FuzzTarget(
                steps, isUnique: true, decode: { try DatabaseStep(decoding: &$0) }, encode: { $0.encode(into: &$1) },
                use: { step in
                    guard let output = SampleDatabase.output(of: encoded(step.encode)) else { return }
                    require((try? StepOutput.all(in: output))?.count == 1, "the output of \(step) cannot be read")
                }),
            FuzzTarget(
                try outputs.map(StepOutput.all), isUnique: false, decode: { try StepOutput.all(in: $0) },
                encode: { all, bytes in for output in all { bytes.writeImmutableBuffer(output.encoded) } }),
            FuzzTarget(
                requests, isUnique: false, decode: { try CopyRequest(decoding: $0) }, encode: { $1 = $0.encoded },
                use: { SampleDatabase.use(after: $0) }),
            FuzzTarget(answers, isUnique: false, decode: { try CopyAnswer(decoding: $0) }, encode: { $1 = $0.encoded }),
        ])
    }
}

/// A database with a pin and an empty draft.
struct SampleDatabase {
    static let writes = calls(
        "SET s 1 EX 9,RPUSH l a b,HSET h a 1,SADD m a,ZADD z 1 a,XADD x * a 1,XGROUP CREATE x g 0,"
            + "XREADGROUP GROUP g c STREAMS x >")
    static let reads = calls(
        "PTTL s,LRANGE l 0 -1,HGETALL h,SMEMBERS m,ZRANGE z 0 -1,XINFO STREAM x FULL,XPENDING x g - + 9,"
            + "XREAD BLOCK 0 STREAMS x $,PUBLISH news a,SCAN 0")
    private static let (pin, draft): (UInt64, UInt64) = (1, 2)

    private static let filled: SampleDatabase = {
        var database = SampleDatabase()
        database.run(writes)
        database.run(CopyRequest(.pin, in: 0, copy: pin).encoded)
        database.run(CopyRequest(.draft, in: 0, copy: draft).encoded)
        return database
    }()

    private var group = IdealGroup()

    static func output(of program: ByteBuffer) -> ByteBuffer? {
        var database = filled
        return database.run(program)
    }

    /// Returns a request that succeeds.
    static func request(_ action: CopyRequest.Action) throws -> CopyRequest {
        let existing = [.readRows, .readKeys, .readRest].contains(action) ? pin : draft
        let copy = [.pin, .pinRest, .draft].contains(action) ? 3 : existing
        var request = CopyRequest(action, in: 0, copy: copy)
        request.number = 1
        if action == .writeRows || action == .writeKeys || action == .mergeKeys {
            let source = CopyRequest(action == .writeRows ? .readRows : .readKeys, in: 0, copy: pin)
            request.bytes = try CopyAnswer(decoding: output(of: source.encoded) ?? ByteBuffer()).bytes
        }
        return request
    }

    /// Runs a request, and then commands on the keys that it has imported. The rows of a backup are trusted.
    static func use(after request: CopyRequest) {
        var database = filled
        guard database.run(request.encoded) != nil, request.action == .writeKeys else { return }
        database.run(CopyRequest(.replace, in: 0, copy: draft).encoded)
        database.run(reads + writes)
    }

    private static func calls(_ lines: String) -> [Program.Step] {
        lines.split(separator: ",").map { .command($0.split(separator: " ").map(ByteBuffer.init(substring:))) }
    }

    private mutating func run(_ calls: [Program.Step]) {
        for call in calls { run(encoded(DatabaseStep(.call(call), in: 0).encode)) }
    }

    @discardableResult
    private mutating func run(_ program: ByteBuffer) -> ByteBuffer? {
        let (time, limits) = (CommonTime(1_700_000_000_000), DatabaseLimits(valueBytes: 4096, time: .seconds(1)))
        return try? group.run(seed: 100) { rows throws(GroupFailure) in
            try DatabaseRun.perform(program, on: rows, at: time, within: limits) { _, _ in .null }
        }.output
    }
}
