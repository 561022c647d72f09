import StateMachines

/// The commands for more than one string.
enum SeveralStrings {
    static let all: [DatabaseCommand] = [
        .write("msetnx", -3, keys: (1, -1, 2), setIfAbsent),
        .write("bitop", -4, keys: (2, -1, 1), combine),
        .read("lcs", -3, keys: (1, 2, 1), commonSubsequence),
    ]

    /// `MSETNX key value [key value …]`
    private static func setIfAbsent(_ call: DatabaseCall) throws -> Reply {
        guard !call.arguments.count.isMultiple(of: 2) else { throw CommandError.argumentCount(of: call.name) }
        for index in stride(from: 1, to: call.arguments.count, by: 2) where try call.value(index).exists {
            return .integer(0)
        }
        return .flag(try StringCommands.setEach(call.invocation(call.arguments)) == .ok)
    }

    /// `BITOP AND | OR | XOR | NOT target key [key …]`
    private static func combine(_ call: DatabaseCall) throws -> Reply {
        let operation: (UInt8, UInt8) -> UInt8 =
            switch call[1].keyword {
            case "and": { $0 & $1 }
            case "or": { $0 | $1 }
            case "xor": { $0 ^ $1 }
            case "not" where call.arguments.count == 4: { ~$1 }
            case "not": throw CommandError("BITOP NOT must be called with a single source key.")
            default: throw CommandError.syntax
            }
        let sources: [ByteBuffer] = try call.values(3...).map { try $0.string() ?? ByteBuffer() }
        var result: [UInt8] = Array(
            repeating: call[1].keyword == "and" ? .max : 0, count: sources.map(\.readableBytes).max() ?? 0)
        for source in sources {
            try call.database.access.spend(result.count / 256)
            source.withUnsafeReadableBytes { bytes in
                for index in result.indices {
                    result[index] = operation(result[index], index < bytes.count ? bytes[index] : 0)
                }
            }
        }
        try call.value(2).delete()
        if !result.isEmpty { try call.value(2).store(ByteBuffer(bytes: result)) }
        return .integer(result.count)
    }

    /// `LCS key key [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]`
    private static func commonSubsequence(_ call: DatabaseCall) throws -> Reply {
        let strings: [[UInt8]] = try call.values(1...2).map { value in
            guard value.kind ?? .string == .string else {
                throw CommandError("The specified keys must contain string values")
            }
            return try value.string().map { Array($0.readableBytesView) } ?? []
        }
        var (rest, options, shortest): (ArraySlice<ByteBuffer>, Set<String>, Int) = (call.arguments[3...], [], 0)
        while let option = rest.popFirst()?.keyword {
            switch option {
            case "len", "idx", "withmatchlen": options.insert(option)
            case "minmatchlen" where !rest.isEmpty: shortest = try rest.removeFirst().integer()
            default: throw CommandError.syntax
            }
        }
        if options.isSuperset(of: ["len", "idx"]) {
            throw CommandError("If you want both the length and indexes, please just use IDX.")
        }
        try call.database.access.hold(2 * (strings[0].count + 1) * (strings[1].count + 1))
        try call.database.access.spend(strings[0].count * strings[1].count / 256)
        let runs: [Run] = commonRuns(strings[0], strings[1])
        let common: [UInt8] = runs.reversed().flatMap { strings[0][$0.left..<$0.left + $0.length] }
        guard options.contains("idx") else {
            return options.contains("len") ? .integer(common.count) : .bulk(ByteBuffer(bytes: common))
        }
        let matches: [Reply] = runs.filter { $0.length >= shortest }.map { run in
            let ranges: [Reply] = [run.left, run.right].map { .array([.integer($0), .integer($0 + run.length - 1)]) }
            return .array(ranges + (options.contains("withmatchlen") ? [.integer(run.length)] : []))
        }
        return .fields(["matches": .array(matches), "len": .integer(common.count)])
    }

    private typealias Run = (left: Int, right: Int, length: Int)

    /// Returns the unbroken parts of a longest common subsequence, the last one first.
    private static func commonRuns(_ left: [UInt8], _ right: [UInt8]) -> [Run] {
        let width: Int = right.count + 1
        var lengths: [UInt16] = Array(repeating: 0, count: (left.count + 1) * width)
        for row in left.indices {
            for column in right.indices {
                let corner: Int = row * width + column
                lengths[corner + width + 1] =
                    left[row] == right[column] ? lengths[corner] + 1 : max(lengths[corner + 1], lengths[corner + width])
            }
        }
        var (row, column, runs): (Int, Int, [Run]) = (left.count, right.count, [])
        while row > 0, column > 0 {
            if left[row - 1] == right[column - 1] {
                let length: Int = runs.last?.left == row && runs.last?.right == column ? runs.removeLast().length : 0
                (row, column) = (row - 1, column - 1)
                runs.append((row, column, length + 1))
            } else if lengths[(row - 1) * width + column] > lengths[row * width + column - 1] {
                row -= 1
            } else {
                column -= 1
            }
        }
        return runs
    }
}
