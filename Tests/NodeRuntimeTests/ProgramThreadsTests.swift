import Testing

@testable import NodeRuntime

@Suite struct ProgramThreadsTests {
    @Test(arguments: [(1, 65_536, [4, 8]), (12, 65_536, [12, 12]), (96, 65_536, [64, 16]), (96, 256, [2, 2])])
    func `the threads follow the cores, as far as the memory allows`(cores: Int, mebibytes: Int, expected: [Int]) {
        let counts = ProgramThreads.counts(cores: cores, memoryLimit: mebibytes << 20)
        #expect([counts.shared, counts.forDatabases] == expected)
    }
}
