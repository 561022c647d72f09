import FoundationEssentials
import Glibc
import Testing

@testable import CommandSupport
@testable import DataExports
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct ExportTests {
    private static let header =
        #"{"export":{"cluster":"toys","clusterID":"1","clusterToken":"12870643901589541235","prefixBase64":"","#
        + #""version":1}}"#
    private static let page = #"{"key":"a","values":[{"value":""}]}"# + "\n" + #"{"checkpoint":{"keys":1,"next":"9"}}"#
    private static let end = #"{"checkpoint":{"keys":1}}"#

    /// Resumes the export in a file from a cluster with the key `b`. Returns the output, and the file afterwards.
    private func resume(_ text: String, clusterID: UInt64 = 1, isLocked: Bool = false) async throws -> (Output, String)
    {
        var result: (Output, String)?
        try await withFile(text.utf8) { file in
            let other = open(file, O_RDONLY)
            defer { close(other) }
            if isLocked { flock(other, LOCK_EX) }
            try await StoringNode.run { node in
                node.answerBackups { _ in StoringNode.cluster(id: clusterID) }
                node.write("x", at: "b", seconds: 1)
                node.list { _ in ["b"] }
                let output = await node.toystore("export", file, "--resume", "--prefix", "")
                result = (output, try String(contentsOfFile: file, encoding: .utf8))
            }
        }
        return try #require(result)
    }

    @Test func `an export continues after its last checkpoint`() async throws {
        let (output, text) = try await resume("\(Self.header)\n\(Self.page)\n{\"key\":\"cu")
        #expect(output.text == "exported 2 keys\n", "\(output.complaint)")
        #expect(text.hasPrefix("\(Self.header)\n\(Self.page)\n{\"key\":\"b\""))
    }

    @Test func `a whole export that cannot learn what it leaves out says so, and fails`() async throws {
        try await StoringNode.run { node in
            let output = await node.toystore("export", "-")
            #expect(output.status == .no && output.complaint.contains("leaves out any tables and atomic databases"))
        }
    }

    @Test(arguments: [#","next":"9""#, ""])
    func `an export that has left out a damaged key fails again when it is resumed`(next: String) async throws {
        let (output, text) = try await resume(
            Self.header + "\n" + #"{"checkpoint":{"keys":0,"gaps":1\#(next)}}"# + "\n")
        #expect(output.status == .no && output.complaint.contains("an earlier run has left 1 gap"))
        #expect(text.split(separator: "\n").last?.contains(#""gaps":1"#) == true)
    }

    @Test(arguments: [0, 4, 20])
    func `a compressed export begins again unless it is finished`(missing: Int) async throws {
        let whole = Gzip().compress(Array("\(Self.header)\n\(Self.page)\n\(Self.end)\n".utf8), isLast: true)
        try await withFile(whole.dropLast(missing)) { file in
            try await StoringNode.run { node in
                #expect(await node.toystore("export", file, "--resume", "--prefix", "").status == .success)
                #expect(FileManager.default.contents(atPath: file)?.first == whole.first)
                let output = await node.toystore("import", file)
                #expect(output.status == .success && output.text.hasPrefix(missing == 0 ? "imported 1" : "imported 0"))
            }
        }
    }

    @Test(arguments: [0, 20])
    func `an export begins again if its header is not complete`(length: Int) async throws {
        let (output, text) = try await resume(String(Self.header.prefix(length)))
        #expect(output.text == "exported 1 key\n" && text.hasPrefix("\(Self.header)\n{\"key\":\"b\""))
    }

    @Test(
        arguments: [(2, false, "not an export of this cluster"), (1, true, "another export")]
            as [(UInt64, Bool, String)])
    func `neither another cluster nor a second export changes the file`(
        id: UInt64, isLocked: Bool, words: String
    ) async throws {
        let before = "\(Self.header)\n\(Self.page)\n{"
        let (output, text) = try await resume(before, clusterID: id, isLocked: isLocked)
        #expect(output.status == .usage && output.complaint.contains(words) && text == before)
    }

    @Test func `a finished export stays as it is, with what follows it`() async throws {
        let before = "\(Self.header)\n\(Self.page)\n\(Self.end)\n\(Self.header)\n"
        let (output, text) = try await resume(before)
        #expect(output.text == "the export of 1 key was complete already, nothing was read\n" && text == before)
    }

    @Test(arguments: ["", #"{"key":"cu"#])
    func `an unfinished export is not continued over another one`(cut: String) async throws {
        let before = "\(Self.header)\n\(cut)\(Self.header)\n\(Self.page)\n\(Self.end)\n"
        let (output, text) = try await resume(before)
        #expect(output.complaint.contains("another export begins in line 2") && text == before)
    }

    @Test func `an export without the ID of its cluster continues, and says so`() async throws {
        let (output, _) = try await resume("\(Self.header.replacing(#""clusterID":"1","#, with: ""))\n\(Self.page)\n")
        #expect(output.status == .success && output.text.hasPrefix("exported 2 keys\nthe file does not have the ID"))
    }
}
