import ProcessOutput
import Testing

@testable import CommandSupport
@testable import toystore

@Suite struct ScreenTests {
    @Test func `only a terminal gets colours, and only if they are wanted`() {
        var console = Console.system
        for (environment, isTerminal, hasColours) in [
            ([:], true, true), ([:], false, false), (["NO_COLOR": "1"], true, false), (["NO_COLOR": ""], true, true),
            (["TERM": "dumb"], true, false),
        ] as [([String: String], Bool, Bool)] {
            console.environment = environment
            console.outputSize = { isTerminal ? Screen.Size(columns: 80, lines: 24) : nil }
            #expect(console.screen.hasColours == hasColours, "\(environment)")
        }
    }

    @Test func `the time that is left follows from the progress since the most was left`() {
        let start = ContinuousClock.now
        var countdown = Countdown()
        let texts = [(50, 0), (100, 2), (100, 3), (75, 12)].map {
            countdown.progress(left: $0, at: start + .seconds($1))
        }
        #expect(texts == [nil, nil, nil, "25 % done, 30 s left"])
    }
}
