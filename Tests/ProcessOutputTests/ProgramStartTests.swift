import Glibc
import Testing

@testable import ProcessOutput

@Suite struct ProgramStartTests {
    @Test(arguments: [("a\0\0b c\0\0", ["a", "", "b c", ""]), ("a\0b", nil), ("", nil)] as [(String, [String]?)])
    func `arguments are read with the empty ones, and only if all are complete`(text: String, expected: [String]?) {
        let path = "/tmp/toystore-arguments-\(UInt64.random(in: 0...UInt64.max))"
        defer { unlink(path) }
        #expect(OutputFile(path: path).write(text) == nil)
        #expect(ProgramStart.arguments(inFile: path)?.map { String(decoding: $0, as: UTF8.self) } == expected)
    }
}
