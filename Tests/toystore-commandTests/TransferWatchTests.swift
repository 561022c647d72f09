import ClusterMessages
import NIOCore
import ProcessOutput
import Synchronization
import Testing

@testable import CommandSupport
@testable import toystore

/// What `toystore status` and `toystore wait` say about members that move partitions.
@Suite struct TransferWatchTests {
    private static func member(
        _ name: String, _ state: String = "up", owned: Int = 100, held: Int = 100, missing: Int = 0, moving: Int? = nil,
        rate: Int? = nil, reachable: Bool = true
    ) -> MemberStatus {
        MemberStatus(
            id: name, name: name, address: "\(name):7400", http: "", zone: "", weight: 100, state: state,
            reachable: reachable, partitionsOwned: owned, partitionsHeld: held, partitionsMissing: missing,
            partitionsToMove: moving, inboundRate: rate, answered: reachable, keys: 1, bytes: 1, hintsPending: 0,
            version: "1.0")
    }

    private static func transfer(_ from: String, _ to: String, seconds: Double? = nil) -> TransferStatus {
        TransferStatus(
            partition: 0, from: from, to: to, bytes: 1024, bytesTotal: 4096, percent: 25, etaSeconds: seconds)
    }

    private static func status(_ members: [MemberStatus], _ transfers: [TransferStatus] = []) -> ClusterStatus {
        ClusterStatus(
            cluster: "toys", epoch: 9, partitions: 100, replicas: 2, self: "n1", members: members, transfers: transfers)
    }

    @Test func `the state of a member says how far it is, and for whom it waits`() {
        let silent = member("n2", reachable: false)
        func state(_ member: MemberStatus, _ transfers: TransferStatus..., others: [MemberStatus] = []) -> String {
            Self.status([member] + others, transfers).state(of: member)
        }
        #expect(state(member("n1")) == "up")
        #expect(state(silent) == "down")
        #expect(state(member("n1", "leaving", reachable: false)) == "down, leaving")
        #expect(state(member("n1", "removed", reachable: false)) == "removed")
        let joining = member("n1", "joining", held: 62, missing: 38)
        #expect(state(joining) == "joining 62 %")
        for (copied, text) in [(10, "joining 72 %"), (38, "joining 99 %"), (.max, "joining 99 %")] {
            var copying = joining
            copying.partitionsCopied = copied
            #expect(state(copying) == text)
        }
        #expect(state(joining, transfer("n2", "n1", seconds: 8), others: [member("n2")]) == "joining 62 %, 8 s left")
        #expect(state(joining, transfer("n2", "n1"), others: [silent]) == "joining 62 %, waiting for n2")
        let both = [transfer("n2", "n1"), transfer("n3", "n1", seconds: 8)]
        #expect(Self.status([joining, silent, member("n3")], both).state(of: joining) == "joining 62 %, 8 s left")
        let leaving = member("n1", "leaving", owned: 0, held: 63, moving: 100)
        #expect(state(leaving, transfer("n1", "n3", seconds: 60), others: [silent]) == "leaving 37 %, 1 m left")
        #expect(state(leaving, others: [silent]) == "leaving 37 %, waiting for n2")
        #expect(state(member("n1", held: 90, missing: 10, moving: 40)) == "up, receiving 75 %")
    }

    private func member(
        _ name: String, _ state: String = "up", owned: Int = 100, held: Int = 100, missing: Int = 0, moving: Int? = nil,
        reachable: Bool = true
    ) -> MemberStatus {
        Self.member(name, state, owned: owned, held: held, missing: missing, moving: moving, reachable: reachable)
    }

    private func transfer(_ from: String, _ to: String, seconds: Double? = nil) -> TransferStatus {
        Self.transfer(from, to, seconds: seconds)
    }

    @Test func `members with as many partitions as they own are not done if these are others`() {
        #expect(Self.status([member("n1")]).unfinishedWork == nil)
        let others = Self.status([member("n1", held: 100, missing: 10, moving: 10)])
        #expect(others.unfinishedWork == "n1 is up, receiving 0 %")
        #expect(
            Self.status([member("n1", held: 110)]).unfinishedWork == "former owners still hand over their partitions")
    }

    @Test func `a departure that is held back is not done`() {
        var leaving = member("n2")
        leaving.heldBack = true
        #expect(
            Self.status([member("n1"), leaving]).unfinishedWork
                == "the departure of n2 is held back, and toystore status says why")
    }

    @Test func `the progress of all members is shown, and then what has moved`() {
        var watch = TransferWatch()
        watch.receive(
            Self.status(
                [
                    Self.member("n1", held: 90, missing: 10, moving: 40, rate: 2048),
                    Self.member("n2", "joining", held: 0, missing: 100, rate: 1024), member("n3", reachable: false),
                ], [transfer("n3", "n1"), transfer("n2", "n1", seconds: 3), transfer("n1", "n2", seconds: 70)]))
        #expect(
            watch.table == """
                n1   receiving  75 %  2.0 KiB/s  3 s left
                n2   joining     0 %  1.0 KiB/s  1 m 10 s left
                all             21 %  3.0 KiB/s  1 m 10 s left
                n3 cannot be reached: start or remove it

                """)
        #expect(
            watch.line == """
                21 % done, 3.0 KiB/s, 1 m 10 s left: n1 is up, receiving 75 %, 3 s left; n2 is joining 0 %, 1 m 10 s left; \
                n3 cannot be reached: start or remove it
                """)
        watch.receive(Self.status([member("n1"), member("n2"), member("n3")]))
        #expect(watch.unfinishedWork == nil && watch.moved == "140 partitions, 12.0 KiB")
    }

    @Test func `of many members that move partitions, a few are listed`() {
        var watch = TransferWatch()
        watch.receive(Self.status((10..<40).map { member("n\($0)", held: 90, missing: 10, moving: 10) }))
        #expect(watch.table.split(separator: "\n").count == ClusterStatus.listLimit + 1)
        #expect(watch.table.contains("all  and 22 others  0 %"))
        #expect(watch.line.hasSuffix("; and 22 others"))
    }

    @Test func `numbers that make no sense are shown somehow`() {
        for number in [Int.min, -1, .max] {
            let wrong = member("n1", "leaving", owned: number, held: number, missing: number, moving: number)
            var watch = TransferWatch()
            watch.receive(Self.status([wrong, member("n2", owned: number, held: number, missing: number)]))
            #expect(!watch.table.isEmpty && !watch.line.isEmpty)
        }
    }

    @Test func `the progress is redrawn on a terminal, and elsewhere a line every few seconds`() {
        final class Screen: Sendable { let text = Mutex("") }
        let screen = Screen()
        func show(width: Int?) -> String {
            let console = Console(
                environment: [:], isTerminal: false, readAll: { _, _ in .init() }, writeBytes: { _ in nil },
                complain: { text in screen.text.withLock { $0 += text } }, errorWidth: { width }, readAnswer: nil)
            var display = ProgressDisplay(on: console)
            let start = ContinuousClock.now
            for second in [0, 1, 5] {
                display.show("one\ntwo \(second)\n", line: "line \(second)", at: start.advanced(by: .seconds(second)))
            }
            display.clear()
            return screen.text.withLock { text in
                defer { text = "" }
                return text
            }
        }
        let back = "\u{1B}[2A\u{1B}[J"
        #expect(show(width: 5) == "one\ntwo \n\(back)one\ntwo \n\(back)one\ntwo \n\(back)")
        #expect(show(width: nil) == "line 0\nline 5\n")
    }

    @Test func `nobody waits for a node that is down and was never admitted`() {
        let waiting = Self.member("n2", "waiting", owned: 0, held: 0, reachable: false)
        #expect(Self.status([Self.member("n1"), waiting]).absentMembers == nil)
        #expect(Self.status([Self.member("n1"), Self.member("n2", reachable: false)]).absentMembers != nil)
    }
}
