import StateMachines

/// The union, the intersection or the difference of sets and sorted sets, and the other commands for two of them.
struct SetAlgebra {
    private enum Operation: String, CaseIterable {
        case union, intersection = "inter", difference = "diff"
    }

    private enum Aggregate: String {
        case sum, min, max
    }

    private struct Source {
        let members: any MemberView
        /// A member of a set counts with the score 1.
        let isSorted: Bool
        var weight: Double = 1

        func score(of member: Member) -> Double { weight * (isSorted ? member.score : 1) }
    }

    static let ofSets: [DatabaseCommand] =
        [.write("smove", 4, keys: (1, 2, 1), move), .read("sintercard", -3, keys: (0, 0, 0), countOfSets)]
        + Operation.allCases.flatMap(setCommands)

    static let ofSortedSets: [DatabaseCommand] =
        [
            .write("zrangestore", -5, keys: (1, 2, 1), storeRange),
            .read("zintercard", -3, keys: (0, 0, 0)) {
                .integer(try Self($0, from: 1, .intersection, options: ["limit"]).result().count)
            },
        ] + Operation.allCases.flatMap(sortedSetCommands)

    private let operation: Operation
    private var sources: [Source]
    private var aggregate: Aggregate = .sum
    private var hasScores: Bool = false
    /// The size at which an intersection ends; 0 for none.
    private var limit: Int = 0

    // MARK: Commands

    /// `SUNION key [key …]`, `SUNIONSTORE target key [key …]`, and the like
    private static func setCommands(_ operation: Operation) -> [DatabaseCommand] {
        [
            .read("s\(operation.rawValue)", -2, keys: (1, -1, 1)) { call in
                .set(try Self(sets: call.values(1...), operation).result().inOrderOfSet.map { .bulk($0.name) })
            },
            .write("s\(operation.rawValue)store", -3, keys: (1, -1, 1)) { call in
                try call.value().replace(by: Self(sets: call.values(2...), operation).result(), of: .set)
            },
        ]
    }

    /// `ZUNION count key [key …] [WEIGHTS weight …] [AGGREGATE SUM | MIN | MAX] [WITHSCORES]`, and the like
    private static func sortedSetCommands(_ operation: Operation) -> [DatabaseCommand] {
        let options: [String] = operation == .difference ? [] : ["weights", "aggregate"]
        return [
            .read("z\(operation.rawValue)", -3, keys: (0, 0, 0)) { call in
                let algebra: Self = try Self(call, from: 1, operation, options: options + ["withscores"])
                let members: [Member] = try algebra.result().sorted {
                    $0.score == $1.score ? $0.name.precedes($1.name) : $0.score < $1.score
                }
                return MemberCommands.reply(members, isPaired: algebra.hasScores)
            },
            .write("z\(operation.rawValue)store", -4) { call in
                try call.value().replace(by: Self(call, from: 2, operation, options: options).result(), of: .sortedSet)
            },
        ]
    }

    /// `SINTERCARD count key [key …] [LIMIT limit]`
    private static func countOfSets(_ call: DatabaseCall) throws -> Reply {
        let count: Int = try call[1].positive(orFail: "numkeys should be greater than 0")
        guard count <= call.arguments.count - 2 else {
            throw CommandError("Number of keys can't be greater than number of args")
        }
        var algebra: Self = try Self(sets: [], .intersection)
        try algebra.read(call.arguments[(2 + count)...], options: ["limit"])
        algebra.sources = try Self(sets: call.values(2..<2 + count), .intersection).sources
        return .integer(try algebra.result().count)
    }

    /// `SMOVE source target member`
    private static func move(_ call: DatabaseCall) throws -> Reply {
        guard try call.value(1).exists else { return .integer(0) }
        let (source, target): (any MemberView, any MemberView) = try (
            call.value(1).members(of: .set), call.value(2).members(of: .set)
        )
        guard source !== target else { return .flag(try source.member(named: call[3]) != nil) }
        guard try source.remove(call[3]) else { return .integer(0) }
        try call.value(1).announce("srem")
        if try target.member(named: call[3]) == nil { try target.update([Member(name: call[3])]) }
        try call.value(2).announce("sadd")
        return .integer(1)
    }

    /// `ZRANGESTORE target key first last [option …]`
    private static func storeRange(_ call: DatabaseCall) throws -> Reply {
        let range: Invocation = try call.invocation(Array(call.arguments[1...]))
        return try call.value().replace(
            by: SortedSetCommands.select(range, by: nil, isDescending: nil, isStored: true).members, of: .sortedSet)
    }

    // MARK: Arguments

    private init(sets: [StoredValue], _ operation: Operation) throws {
        self.operation = operation
        sources = try sets.map { Source(members: try $0.members(of: .set), isSorted: false) }
    }

    private init(_ call: DatabaseCall, from first: Int, _ operation: Operation, options: [String]) throws {
        let count: Int = try call[first].integer()
        guard count > 0 else { throw CommandError("at least 1 input key is needed for '\(call.name)' command") }
        guard count < call.arguments.count - first else { throw CommandError.syntax }
        self.operation = operation
        sources = try call.values(first + 1...first + count).map {
            Source(members: try $0.members(of: $0.kind == .set ? .set : .sortedSet), isSorted: $0.kind != .set)
        }
        try read(call.arguments[(first + count + 1)...], options: options)
    }

    private mutating func read(_ arguments: ArraySlice<ByteBuffer>, options: [String]) throws {
        var rest: ArraySlice<ByteBuffer> = arguments
        while let option = rest.popFirst()?.keyword {
            switch options.contains(option) ? option : "" {
            case "weights" where rest.count >= sources.count:
                for index in sources.indices {
                    sources[index].weight = try rest.removeFirst().real(orFail: "weight value is not a float")
                }
            case "aggregate":
                guard let chosen = rest.popFirst().flatMap({ Aggregate(rawValue: $0.keyword) }) else {
                    throw CommandError.syntax
                }
                aggregate = chosen
            case "withscores": hasScores = true
            case "limit" where !rest.isEmpty: limit = try rest.removeFirst().count(orFail: "LIMIT can't be negative")
            default: throw CommandError.syntax
            }
        }
    }

    // MARK: Results

    private func result() throws -> [Member] {
        // A sum of doubles depends on its order, and Redis begins with the smallest source too.
        let ordered: [Source] =
            operation == .difference ? sources : sources.sorted { $0.members.count < $1.members.count }
        guard operation != .union else { return try union(of: ordered) }
        var kept: [Member] = []
        candidates: for member in try ordered[0].members.all() where limit == 0 || kept.count < limit {
            var score: Double = ordered[0].score(of: member).orZero
            for source in ordered.dropFirst() {
                let other: Member? = try source.members.member(named: member.name)
                guard (other == nil) == (operation == .difference) else { continue candidates }
                if let other { score = combine(score, source.score(of: other)) }
            }
            kept.append(Member(name: member.name, score: score))
        }
        return kept
    }

    private func union(of sources: [Source]) throws -> [Member] {
        var (all, places): ([Member], [ByteBuffer: Int]) = ([], [:])
        for source in sources {
            for member in try source.members.all() {
                if let place = places[member.name] {
                    all[place].score = combine(all[place].score, source.score(of: member).orZero)
                } else {
                    places[member.name] = all.count
                    all.append(Member(name: member.name, score: source.score(of: member).orZero))
                }
            }
        }
        return all
    }

    private func combine(_ score: Double, _ other: Double) -> Double {
        switch aggregate {
        case .sum: (score + other).orZero
        case .min: other < score ? other : score
        case .max: other > score ? other : score
        }
    }
}

extension Double {
    fileprivate var orZero: Double { isNaN ? 0 : self }
}
