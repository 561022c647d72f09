import StateMachines
import Synchronization
import Testing

@testable import CommandSupport
@testable import DataBackups
@testable import toystore

/// The questions and the progress of commands that work on many keys.
@Suite(.timeLimit(.minutes(1))) struct LongWorkTests {
    private final class Terminal: Sendable {
        private let text = Mutex("")

        var console: Console {
            Console(
                environment: [:], isTerminal: true, readAll: { _, _ in ByteBuffer() }, writeBytes: { _ in nil },
                complain: { more in self.text.withLock { $0 += more } }, errorWidth: { 80 })
        }

        /// Returns what was written since the last call.
        func take() -> String {
            text.withLock { text in
                defer { text = "" }
                return text
            }
        }
    }

    private static let erasure = "\u{1B}[1A\u{1B}[J"

    @Test(arguments: [(["y"], true), (["YES"], true), (["n"], false), ([""], false), ([], false)])
    func `a prefix is deleted only if the person agrees`(answers: [String], agrees: Bool) async throws {
        try await StoringNode.run { node in
            node.write("milk", at: "cart/1", seconds: 1)
            node.list { _ in ["cart/1"] }
            let result = await node.toystore("delete", "--prefix", "cart/", terminal: true, answers: answers)
            #expect(result.complaint.contains("Delete 1 key with the prefix “cart/”? [y/N] "))
            #expect(result.status == (agrees ? .success : .no))
            #expect(await node.toystore("get", "cart/1").text == (agrees ? "" : "milk"))
        }
    }

    @Test func `the time left for keys does not count those of an earlier attempt`() {
        let (terminal, before) = (Terminal(), ContinuousClock.now)
        var progress = BulkProgress(on: terminal.console, from: 0.5)
        progress.show("1 key", part: 0.6, at: before)
        #expect(terminal.take().isEmpty)
        progress.show("9 keys", part: 0.75, at: .now + .seconds(2 * 3600 + 5))
        #expect(terminal.take() == "75 % done, 2 h left: 9 keys\n")
        progress.clear()
        #expect(terminal.take() == Self.erasure)
    }

    @Test func `a backup shows its bytes and the time left`() {
        let (terminal, before) = (Terminal(), ContinuousClock.now)
        let progress = BackupProgress("copying", byteCount: 6 << 20, on: terminal.console)
        progress.advance(by: 1 << 20, at: before)
        #expect(terminal.take().isEmpty)
        progress.advance(by: 1 << 20, at: .now + .seconds(3600 + 5))
        #expect(terminal.take() == "copying: 2.0 MiB of 6.0 MiB (33 %), 2 h left\n")
        progress.end()
        #expect(terminal.take() == Self.erasure)
    }
}
