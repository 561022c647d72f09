import StateMachines
import Testing
import VirtualDisk

@testable import Storage

@Suite("What the log reads and writes beside its batches")
struct LogCostTests {
    @Test(arguments: [false, true])
    func `zeros are written ahead only if batches are small on average`(areSmall: Bool) throws {
        let log = try KeyedLog(on: VirtualFileSystem(capacity: 1 << 30)) {
            $0 = LogEngine.Configuration()
        }
        for (number, key) in numberedKeys(0..<200).enumerated() {
            try log.set([key], valueCount: number % (areSmall ? 8 : 2) == 0 ? 50_000 : 100)
        }
        // Each segment begins with one extent of zeros.
        #expect(log.meter.zeroCount == (areSmall ? 3 : 1) * log.engine.configuration.preallocationByteCount)
    }
}
