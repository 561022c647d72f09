import StateMachines
import Testing

@testable import RowGroups

@Suite struct ScrubTests {
    private let start = ByteBuffer()
    private let middle = ByteBuffer(string: "m")
    private let lost = GroupOutcome.notApplied(GroupFailure(.damaged, ""))
    private let down = GroupOutcome.notApplied(GroupFailure(.unavailable, ""))
    private var progress = ScrubProgress()

    /// Takes a step, and checks where it begins and what holds afterwards.
    private mutating func step(
        from cursor: ByteBuffer, _ outcome: GroupOutcome, isDamaged: Bool, wait: Int,
        at place: SourceLocation = #_sourceLocation
    ) {
        let first = progress.beginStep()
        progress.endStep(with: outcome, at: .zero)
        #expect(first == cursor && progress.isDamaged == isDamaged, sourceLocation: place)
        #expect(progress.due == Instant.zero.advanced(by: .seconds(wait)), sourceLocation: place)
    }

    @Test mutating func `an owner that is down neither raises nor ends an alarm`() {
        step(from: start, down, isDamaged: false, wait: 3)
        step(from: start, lost, isDamaged: true, wait: 3)
        step(from: start, down, isDamaged: true, wait: 3)
        step(from: start, .done(middle), isDamaged: true, wait: 0)
        step(from: middle, .done(start), isDamaged: false, wait: 3600)
    }

    @Test mutating func `damage that a program finds behind the cursor outlasts the pass`() {
        step(from: start, .done(middle), isDamaged: false, wait: 0)
        progress.noteDamage()
        step(from: middle, .done(start), isDamaged: true, wait: 0)
        step(from: start, .done(start), isDamaged: false, wait: 3600)
        progress.noteDamage()
        #expect(progress.isDamaged && progress.due == .zero)
    }

    @Test func `the program reads a group in steps`() throws {
        var group = IdealGroup()
        _ = try group.run(seed: 0) { rows throws(GroupFailure) in
            for key in UInt8(0)..<40 {
                try rows.set(ByteBuffer(integer: key), to: ByteBuffer(repeating: 0, count: 20_000))
            }
            return ProgramEnd(start)
        }
        var cursors = [start]
        for index in 0..<3 {
            let program = ScrubProgram.request(from: cursors[index]).program
            let end = try group.run(seed: 0) { rows throws(GroupFailure) in
                try ScrubProgram.run(program, on: rows) ?? ProgramEnd(middle)
            }
            cursors.append(end.output)
        }
        #expect(cursors.map { Array($0.readableBytesView) } == [[], [15, 0], [31, 0], []])
    }
}
