#if TLS
import FoundationEssentials
import Testing

@testable import CommandSupport
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct SecretVerbTests {
    private let first = String(repeating: "1", count: 64)

    private func lines(of path: String) throws -> [String] {
        try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").map(String.init)
    }

    @Test func `a new file is offered as a secret, and as the key of an archive`() async throws {
        try await withFile(first.utf8) { path in
            try FileManager.default.removeItem(atPath: path)
            let text = await toystoreProgram(["secret", path]).text
            #expect(text.contains("--secret-file") && text.contains("--archive-key-file"))
        }
    }

    @Test func `a rotation keeps the mode of the file and a link to it`() async throws {
        try await withFile(first.utf8) { path in
            let (files, link) = (FileManager.default, path + ".link")
            try files.setAttributes([.posixPermissions: 0o640], ofItemAtPath: path)
            try files.createSymbolicLink(atPath: link, withDestinationPath: path)
            defer { try? files.removeItem(atPath: link) }
            #expect(await toystoreProgram(["secret", link, "--add"]).status == .success)
            let both = try lines(of: path)
            #expect(both.count == 2 && both[0] == first)
            #expect(await toystoreProgram(["secret", link, "--drop-first"]).status == .success)
            #expect(try lines(of: path) == [both[1]])
            #expect(try files.attributesOfItem(atPath: path)[.posixPermissions] as? UInt == 0o640)
        }
    }

    @Test(arguments: [[], ["--drop-first"], ["--add", "--drop-first"]])
    func `the only secret of a file is never lost`(options: [String]) async throws {
        try await withFile(first.utf8) { path in
            #expect(await toystoreProgram(["secret", path] + options).status == .usage)
            let kept = try lines(of: path)
            #expect(kept == [first])
        }
    }

    @Test func `a file gets no more secrets than a node reads, and none is printed`() async throws {
        try await withFile(first.utf8) { path in
            for count in 2...5 {
                let output = await toystoreProgram(["secret", path, "--add"])
                #expect(output.status == (count <= 4 ? .success : .usage))
                let secrets = try lines(of: path)
                #expect(secrets.count == min(count, 4))
                #expect(!secrets.contains { (output.text + output.complaint).contains($0) })
            }
        }
    }
}
#endif
