import Causality
import Consensus
import Coordinator
import RedisCommands
import RedisScripts
import StateMachines
import Testing

@testable import NodeRuntime

@Suite struct ProgramThreadsTests {
    @Test(arguments: [(1, 65_536, [4, 8]), (12, 65_536, [12, 12]), (96, 65_536, [64, 16]), (96, 256, [2, 2])])
    func `the threads follow the cores, as far as the memory allows`(cores: Int, mebibytes: Int, expected: [Int]) {
        let counts = ProgramThreads.counts(cores: cores, memoryLimit: mebibytes << 20)
        #expect([counts.shared, counts.forDatabases] == expected)
    }

    @Test func `an event loop runs a few small commands itself, but no script`() async {
        let threads = ProgramThreads(
            RedisInterpreter.run, quick: RedisInterpreter.quick(within: .seconds(60)), time: ClusterTime(),
            memoryLimit: 1)
        func quickCount(_ steps: [Program.Step], valueBytes: Int = 1) -> Int? {
            let actor = ActorID(node: NodeID(high: 1, low: 1), epoch: 1)
            var object = Object()
            object.write(
                .value(ByteBuffer(repeating: UInt8(ascii: "1"), count: valueBytes), contentType: ""), timestamp: .zero,
                seeing: .everythingHere, as: actor)
            let entries = steps.map {
                Proposal.Entry(AtomicOperation(.program(Program([$0]).encoded())), latest: .distantFuture)
            }
            let run = BatchRun(entries, on: BatchRun.Basis(object, actor: actor, limits: SiblingLimits()))
            return threads.performQuickly(run)?.responses.count { $0?.dot != nil }
        }
        func append(_ count: Int) -> Program.Step {
            .command(["APPEND", "key", String(repeating: "x", count: count)].map(ByteBuffer.init(string:)))
        }
        let script = Program.Script(source: ByteBuffer(string: "return 1"), keys: [], arguments: [], isReadOnly: false)
        #expect(quickCount([append(1)]) == 1)
        #expect(quickCount([append(1), .script(script)]) == nil)
        #expect(quickCount(Array(repeating: append(1), count: 17)) == nil)
        #expect(quickCount([append(ObjectSize.small)]) == nil)
        #expect(quickCount([append(1)], valueBytes: ObjectSize.small) == nil)
        await threads.stop()
    }
}
