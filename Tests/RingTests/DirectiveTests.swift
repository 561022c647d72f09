import StateMachines
import Testing

@testable import Ring

@Suite struct DirectiveTests {
    private static let replacements = [NodeID(high: 1 << 60, low: 1), NodeID(high: 2 << 60, low: 1)]

    /// Returns all departures that operators can require of one member in two steps, on any side of a network
    /// partition, and all that follow by merging them. Some have the weight that release 0.1 sets with the same epoch.
    private static func reachableDepartures() -> [Directive] {
        var all: Set<Directive> = [
            .initial, Directive(epoch: 1, kind: .none, weight: 50), Directive(epoch: 2, kind: .leave, weight: 50),
        ]
        for _ in 0..<2 {
            for directive in all {
                for kind in Directive.Kind.allCases {
                    for replacement in [nil] + replacements {
                        if let next = directive.successor(kind: kind, replacement: replacement) { all.insert(next) }
                    }
                }
            }
        }
        while true {
            let merged = all.union(all.flatMap { left in all.map { left.merged(with: $0) } })
            if merged == all { return all.sorted { ($0.measure, "\($0)") < ($1.measure, "\($1)") } }
            all = merged
        }
    }

    /// Returns all directives after up to two changes, each of any register.
    private static func directivesOfTwoChanges() -> [Directive] {
        var all: [Directive] = [.initial]
        for _ in 0..<2 {
            all += all.flatMap { directive in
                [
                    directive.successor(kind: .leave), directive.successor(kind: .remove),
                    directive.with(weight: 50), directive.with(weight: 60), directive.with(zone: "a"),
                    directive.with(zone: "b"), directive.admitted(),
                ].compactMap { $0 }
            }
        }
        return Set(all).sorted { ($0.measure, "\($0)") < ($1.measure, "\($1)") }
    }

    /// Checks that merging is idempotent, commutative, associative and inflationary.
    private func expectLaws(_ all: [Directive], sourceLocation: SourceLocation = #_sourceLocation) {
        var problems: [String] = []
        for first in all {
            for second in all {
                let both = first.merged(with: second)
                if both != second.merged(with: first) { problems.append("not commutative: \(first), \(second)") }
                if both.merged(with: first) != both { problems.append("not idempotent: \(first), \(second)") }
                if both == first ? both.measure != first.measure : both.measure <= first.measure {
                    problems.append("the measure does not grow: \(first), \(second)")
                }
                for third in all where both.merged(with: third) != first.merged(with: second.merged(with: third)) {
                    problems.append("not associative: \(first), \(second), \(third)")
                }
            }
        }
        #expect(problems.isEmpty, "\(problems.count): \(problems.first ?? "")", sourceLocation: sourceLocation)
    }

    @Test func `merging departures with replacements obeys the laws`() {
        let all = Self.reachableDepartures()
        #expect(all.count > 30, "\(all.count)")
        expectLaws(all)
    }

    @Test func `merging changes of different registers obeys the laws`() {
        expectLaws(Self.directivesOfTwoChanges())
    }

    @Test func `every reachable directive survives encoding`() throws {
        for directive in Self.reachableDepartures() + Self.directivesOfTwoChanges() {
            var buffer = ByteBuffer()
            directive.encode(into: &buffer)
            let registers = [
                (directive.namedReplacement != Directive.noReplacement, 20),
                (directive.chosenWeight != Directive.noWeight, 8), (directive.chosenZone != Directive.noZone, 6),
            ]
            #expect(buffer.readableBytes == 9 + registers.reduce(0) { $0 + ($1.0 ? $1.1 : 0) })
            #expect(try Directive(decoding: &buffer) == directive && buffer.readableBytes == 0)
        }
    }

    @Test func `losses merge in any order, and the measure grows with each change`() {
        let sets = [[0], [1], [0, 1]].map { indices in
            PartitionSet.all(of: 64).filtered { indices.contains(Int($0.index)) }
        }
        let all: [PartitionLoss] = [.none, .accepted, .unaccepted(.all(of: 2))] + sets.map(PartitionLoss.unaccepted)
        #expect(all[3].merged(with: all[4]) == all[5])
        for (first, second) in all.flatMap({ first in all.map { (first, $0) } }) {
            let merged = first.merged(with: second)
            #expect(merged == second.merged(with: first) && (merged == first || merged.measure > first.measure))
            #expect(all.allSatisfy { merged.merged(with: $0) == first.merged(with: second.merged(with: $0)) })
        }
    }

    @Test func `a loss has one encoding, which only a removal can have`() throws {
        var directive = Directive(epoch: 1, kind: .remove, weight: nil)
        let forms: [(PartitionLoss, [UInt8])] = [
            (.accepted, [2, 0x40, 0, 0, 0]), (.unaccepted(.all(of: 64)), [2, 0x80, 0, 0, 0, 0x26]),
        ]
        for (loss, form) in forms {
            directive.loss = loss
            var bytes = ByteBuffer()
            directive.encode(into: &bytes)
            #expect(bytes == ByteBuffer(bytes: [0, 0, 0, 1] + form))
            #expect(try Directive(decoding: &bytes) == directive)
        }
        for form in [[1, 0x40, 0, 0, 0], [2, 0xc0, 0, 0, 0], [2, 0x80, 0, 0, 0, 0x06]] as [[UInt8]] {
            var bytes = ByteBuffer(bytes: [0, 0, 0, 1] + form)
            #expect(throws: DecodingFailure.self) { try Directive(decoding: &bytes) }
        }
    }

    @Test func `a membership's measure fits into 64 bits`() throws {
        let greatest = NodeID(high: .max, low: .max)
        var directive = Directive(epoch: .max, kind: .leave, weight: .max, replacement: greatest)
        directive.chosenWeight = Register(epoch: .max, value: Member.weightLimits.upperBound)
        directive.chosenZone = Register(epoch: .max, value: ZoneName("zone"))
        directive.isAdmitted = true
        let removal = Directive(epoch: .max, kind: .remove, weight: nil)
        let measure = directive.merged(with: removal).measure
        let (sum, overflows) = (measure + Member.versionLimit + 1).multipliedReportingOverflow(
            by: UInt64(Membership.limit))
        #expect(!overflows && sum > 0 && measure < 1 << 54)
    }

    @Test func `releases that only know departures and weights compute the same measure`() {
        #expect(Directive.initial.measure == 0)
        #expect(Directive(epoch: 3, kind: .leave, weight: 50).measure == 3 << 15 + 10_001 + 50)
    }

    @Test func `all epochs can be used up, and a removed member does not change`() throws {
        var last = Directive(epoch: .max, kind: .none, weight: nil)
        last.chosenWeight = Register(epoch: .max, value: 5)
        last.chosenZone = Register(epoch: .max, value: ZoneName("a"))
        #expect(last.successor(kind: .leave) == nil && last.with(weight: 6) == nil && last.with(zone: "b") == nil)
        let removed = try #require(Directive.initial.successor(kind: .remove))
        #expect(removed.with(weight: 6) == nil && removed.with(zone: "b") == nil && removed.admitted() == nil)
        #expect(Directive.initial.with(zone: String(repeating: "z", count: 65)) == nil)
        #expect(Directive.initial.with(weight: 0)?.weight == 1)
    }

    @Test func `a removal keeps the replacement that was named before or at the same time`() throws {
        let new = Self.replacements[0]
        let leave = Directive.initial.successor(kind: .leave, replacement: new)
        let removal = Directive(epoch: 3, kind: .remove, weight: nil)
        #expect(try #require(leave).successor(kind: .remove)?.replacement == new)
        #expect(try #require(leave).merged(with: removal).replacement == new)
    }

    @Test func `taking back a leave withdraws the replacement`() throws {
        let leave = Directive(epoch: 1, kind: .leave, weight: nil, replacement: Self.replacements[0])
        let stays = try #require(leave.successor(kind: .none))
        #expect(stays.replacement == nil && stays.merged(with: leave) == stays)
        #expect(stays.successor(kind: .remove)?.replacement == nil)
        #expect(Directive(epoch: 1, kind: .none, weight: nil, replacement: Self.replacements[0]).replacement == nil)
    }
}
