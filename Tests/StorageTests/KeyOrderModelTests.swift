import StateMachines
import Testing
import VirtualDisk

@testable import Storage

extension SeededGenerator {
    /// Returns a key of few different bytes, so that keys repeat and are prefixes of each other. The stems end before,
    /// at and after the eight bytes that the sort compares at a time.
    mutating func awkwardKey() -> Key {
        let stems: [Key] = [
            [], [0], [0xff, 0xff], Key("1234567".utf8), Key("12345678".utf8), Key(repeating: 0, count: 15),
            Key(repeating: 0xff, count: 16), Key(repeating: 0x61, count: 200),
        ]
        let bytes: Key = [0, 1, 0x61, 0xff]
        let key = stems[Int(below(8))] + (0..<below(4)).map { _ in bytes[Int(below(4))] }
        return key.isEmpty ? [0xff] : key
    }
}

/// Random writes to an engine, and a dictionary to compare its listings with.
private struct KeyModel {
    var generator: SeededGenerator
    var stored: [Key: (sequence: UInt64, isDeleted: Bool)] = [:]
    /// The tokens of all keys that were ever written.
    var written: [UInt64: Key] = [:]

    mutating func write(to engine: any StorageEngine) throws {
        var (batch, changes) = (WriteBatch(), [(key: Key, state: ValueState?, space: Space)]())
        for _ in 0...generator.below(8) {
            let key = generator.awkwardKey()
            let space: Space = generator.chance(1, in: 10) ? .hints : .objects
            let state: ValueState? = [nil, nil, .deleted, .lasting, .lasting, .lasting][Int(generator.below(6))]
            if let state {
                let count = Int(generator.below(generator.chance(1, in: 60) ? 30_000 : 100))
                batch.put(
                    space, token: token(of: key), key: ByteBuffer(bytes: key),
                    value: ByteBuffer(repeating: 0, count: count), hash: 1, state: state)
            } else {
                batch.drop(space, token: token(of: key), key: ByteBuffer(bytes: key))
            }
            changes.append((key, state, space))
        }
        let first = try engine.append(batch, durability: generator.chance(1, in: 2) ? .sync : .none)
        for (index, change) in changes.enumerated() where change.space == .objects {
            stored[change.key] = change.state.map { (first + UInt64(index), $0 == .deleted) }
            written[token(of: change.key)] = change.key
        }
    }

    /// Takes over what a crash has left, from the index alone.
    mutating func adopt(_ engine: any StorageEngine) throws {
        stored = [:]
        for entry in engine.scan(.objects, tokens: 0...UInt64.max, after: nil, limit: 10_000) {
            stored[try #require(written[entry.token])] = (entry.sequence, entry.isDeleted)
        }
    }

    mutating func check(_ reader: ObjectReader, _ comment: Comment) throws {
        try checkPages(reader, comment)
        let prefix = Key(generator.awkwardKey().prefix(1 + Int(generator.below(20))))
        let first = generator.chance(1, in: 2) ? 0 : generator.next()
        let sequence = generator.below((stored.values.map(\.sequence).max() ?? 0) + 1)
        let tokens = try #require(
            reader.tokens(withPrefix: ByteBuffer(bytes: prefix), from: first, after: sequence), comment)
        let due = stored.filter { $0.key.starts(with: prefix) && $0.value.sequence > sequence }.keys.map(token)
        #expect(Set(tokens).isSuperset(of: due.filter { $0 >= first }), comment)
        #expect(tokens == Set(tokens).sorted(), comment)
        #expect(tokens.allSatisfy { $0 >= first && written[$0]?.starts(with: prefix) == true }, comment)
    }

    private mutating func checkPages(_ reader: ObjectReader, _ comment: Comment) throws {
        let start = generator.chance(1, in: 2) ? [] : generator.awkwardKey()
        let end = generator.chance(1, in: 2) ? nil : generator.awkwardKey()
        let (isReversed, limit) = (generator.chance(1, in: 2), 1 + Int(generator.below(40)))
        let divisor = 1 + generator.below(2)
        var due = stored.keys.filter { key in
            !key.lexicographicallyPrecedes(start) && end.map { key.lexicographicallyPrecedes($0) } != false
                && token(of: key) % divisor == 0
        }.sorted { $0.lexicographicallyPrecedes($1) != isReversed }[...]
        var range = KeyRange(start: ByteBuffer(bytes: start), end: end.map { ByteBuffer(bytes: $0) })
        for _ in 0..<4 {
            let page = try reader.keys(in: range, isReversed: isReversed, limit: limit) { $0 % divisor == 0 }
            var left = limit
            let expected = due.prefix { key in
                defer { if stored[key]?.isDeleted == false { left -= 1 } }
                return left > 0
            }
            #expect(page.keys.map { Key($0.key.readableBytesView) } == Array(expected), comment)
            #expect(page.keys.flatMap(\.entries).map(\.sequence) == expected.map { stored[$0]?.sequence }, comment)
            #expect(page.unknown.isEmpty, comment)
            due = due.dropFirst(expected.count)
            guard let last = page.last else { return #expect(due.isEmpty, comment) }
            range = range.after(last, isReversed: isReversed)
        }
    }
}

@Suite("Listings in the order of keys, compared with a sorted dictionary")
struct KeyOrderModelTests {
    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func `a log lists its keys through compactions, checkpoints, restarts and crashes`(seed: UInt64) throws {
        var (model, log) = (KeyModel(generator: SeededGenerator(seed: seed)), try KeyedLog())
        var mostTables = 0
        for step in 0..<300 {
            switch model.generator.below(40) {
            case 0..<26: try model.write(to: log.engine)
            case 26, 27, 28: _ = try log.engine.compactStep(budget: 4 << 10)
            case 29:
                if model.generator.chance(1, in: 3) { log.engine.noteIdle() }
                try log.compact()
            case 30: try log.engine.checkpoint()
            case 31, 32: log.reader.buildKeyTables(byteLimit: Int(model.generator.below(30_000)))
            case 33: log = try log.restarted()
            case 34:
                log.disk.crash(using: &model.generator)
                log = try KeyedLog(on: log.disk)
                try model.adopt(log.engine)
            default: try model.check(log.reader, "seed \(seed), step \(step)")
            }
            mostTables = max(mostTables, try log.tables.count)
        }
        let all = model.stored.keys.sorted { $0.lexicographicallyPrecedes($1) }
        #expect(try log.reader.listing() == all, "seed \(seed)")
        #expect(mostTables > 4 && all.count > 100, "seed \(seed)")
    }

    @Test(arguments: [1] as [UInt64])
    func `an engine in memory lists its keys, also if readers stay away for long`(seed: UInt64) throws {
        var model = KeyModel(generator: SeededGenerator(seed: seed))
        let reader = ObjectReader(engine: MemoryEngine())
        // In the pause, the engine gives its tables up.
        for (step, writes) in ([Int](repeating: 5, count: 30) + [900, 0, 1, 5, 5]).enumerated() {
            for _ in 0..<writes { try model.write(to: reader.engine) }
            try model.check(reader, "seed \(seed), step \(step)")
        }
        #expect(try reader.listing() == model.stored.keys.sorted { $0.lexicographicallyPrecedes($1) }, "seed \(seed)")
    }

    @Test func `the parts of a range have the keys that comparisons find`() {
        var generator = SeededGenerator(seed: 1)
        for _ in 0..<2000 {
            let (prefix, bound, key) = (
                generator.awkwardKey().prefix(9), generator.awkwardKey(), generator.awkwardKey()
            )
            let range = KeyRange(prefix: ByteBuffer(bytes: prefix))
            let place = ByteBuffer(bytes: bound)
            let (isLower, isHigher) = (key.lexicographicallyPrecedes(bound), bound.lexicographicallyPrecedes(key))
            let parts = [
                range, range.from(place), range.before(place), range.after(place, isReversed: false),
                range.after(place, isReversed: true),
            ]
            let expected = [true, !isLower, isLower, isHigher, isLower].map { $0 && key.starts(with: prefix) }
            #expect(parts.map { $0.contains(ByteBuffer(bytes: key)) } == expected, "\(prefix), \(bound), \(key)")
        }
    }
}
