import Coordinator
import RedisCommands
import StateMachines
import Testing

/// Random commands, compared with plain arrays and dictionaries.
@Suite struct OracleTests {
    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func `a sorted set equals a dictionary that is sorted`(seed: UInt64) {
        var (generator, key, scores) = (SeededGenerator(seed: seed), TestKey(), [String: Double]())
        for _ in 0..<200 {
            let (name, score) = ("m\(generator.below(12))", Double(generator.below(9)) / 10 - 0.3)
            switch generator.below(6) {
            case 0:
                #expect(key.run("ZREM k \(name)") == .flag(scores.removeValue(forKey: name) != nil))
            case 1:
                key.run("ZREMRANGEBYSCORE k (\(score) \(score + 0.2)")
                scores = scores.filter { $0.value <= score || $0.value > score + 0.2 }
            case 2:
                scores[name, default: 0] += score
                key.run("ZINCRBY k \(score) \(name)")
            default:
                #expect(key.run("ZADD k \(score) \(name)") == .flag(scores.updateValue(score, forKey: name) == nil))
            }
            let sorted = scores.sorted { ($0.value, $0.key) < ($1.value, $1.key) }
            #expect(key.run("ZRANGE k 0 -1 WITHSCORES") == .pairs(sorted.flatMap { [.string($0), .double($1)] }))
            #expect((key.value == nil) == scores.isEmpty)
        }
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func `a string equals a row of bits`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        var (key, bits) = (TestKey(String(repeating: "\0", count: 20)), Array(repeating: 0, count: 160))
        for _ in 0..<200 {
            let (offset, width) = (Int(generator.below(96)), 1 + Int(generator.below(64)))
            let (number, places) = (Int(truncatingIfNeeded: generator.next()), offset..<offset + width)
            let old = bits[places].dropFirst().reduce(-bits[offset]) { $0 &* 2 &+ $1 }
            #expect(key.run("BITFIELD k SET i\(width) \(offset) \(number)") == .array([.integer(old)]))
            for place in places { bits[place] = number >> (places.upperBound - 1 - place) & 1 }

            let first = Int(generator.below(140))
            let range = first...first + Int(generator.below(20))
            let text = "\(first) \(range.upperBound) BIT"
            #expect(key.run("BITCOUNT k \(text)") == .integer(bits[range].reduce(0, +)))
            #expect(key.run("BITPOS k \(number & 1) \(text)") == .integer(bits[range].firstIndex(of: number & 1) ?? -1))
        }
    }

    @Test(arguments: ["SET k 5", "HSET k 1 2 a b", "RPUSH k 1 a 1", "SADD k 1 a", "ZADD k 1 a inf 1"])
    func `any arguments get a reply, and only a write without an error writes`(first: String) {
        var generator = SeededGenerator(seed: 1)
        let words = arguments("0 1 -1 a \"\" \(Int.max) \(Int.min) -inf ( + i64 #1 set rank limit bit nx")
        for command in ValueCommand.all {
            for _ in 0..<25 {
                var key = TestKey()
                key.run(first)
                let count = abs(command.arity) - 2 + (command.arity < 0 ? Int(generator.below(4)) : 0)
                key.run(
                    arguments("\(command.name) k")
                        + (0..<count).compactMap { _ in words.randomElement(using: &generator) })
            }
        }
    }
}
