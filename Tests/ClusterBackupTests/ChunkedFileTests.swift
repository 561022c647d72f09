import ClusterBackup
import StateMachines
import Testing

@Suite struct ChunkedFileTests {
    @Test func `an earlier file stays only if it is intact and has the same chunks`() throws {
        let directory = try BackupDirectory()
        func write(_ id: UInt64, ending: String) throws -> TableFile {
            var file = TableFile(table: "orders", id: id)
            try file.append(ByteBuffer(string: "definition"), isLast: false, in: directory)
            try file.append(ByteBuffer(string: ending), isLast: true, in: directory)
            return file
        }
        let earlier = try write(1, ending: "a")
        let same = try write(2, ending: "a")
        #expect(try same.checked(preferring: earlier, in: directory) == earlier)
        #expect(same.damage(in: directory) == "it is missing")
        #expect(try write(3, ending: "b").checked(preferring: earlier, in: directory).id == 3)
        #expect(try write(4, ending: "a").checked(preferring: same, in: directory).id == 4)
    }
}
