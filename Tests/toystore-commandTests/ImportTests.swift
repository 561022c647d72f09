import Coordinator
import FoundationEssentials
import Testing

@testable import CommandSupport
@testable import DataExports
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct ImportTests {
    private static let header = ExportLine.Header(cluster: "toys", clusterToken: "1", prefixBase64: Data())
    /// The key `cart` with the siblings `b` and, older, `a`; and a key that has expired.
    private static let keys = """
        {"key":"cart","values":[{"value":"Yg=="},{"value":"YQ==","contentType":"text/plain"}]}
        {"keyBase64":"/w==","values":[{"value":"","expiresMilliseconds":5}]}

        """

    @Test func `an import adds the values that a key lacks, and replaces others only on request`() async throws {
        try await withFile(Self.keys.utf8) { file in
            try await StoringNode.run { node in
                node.write("a", at: "cart", seconds: 1, type: "text/plain")
                node.write("other", at: "cart", seconds: 2)
                var output = await node.toystore("import", file)
                #expect(output.text == "imported 1 key; 1 of them beside other values, as siblings; 1 expired\n")
                #expect(await node.toystore("import", file).text == "imported 0 keys; 1 already there; 1 expired\n")
                #expect(await node.toystore("get", "cart").complaint.contains("has 3 siblings"))
                output = await node.toystore("import", file, "--replace", "--prefix", "c")
                #expect(output.text == "imported 1 key\n")
                #expect(await node.toystore("get", "cart").complaint.contains("has 2 siblings"))
                #expect(await node.toystore("get", "cart", "--latest").text == "b")
                #expect(await node.toystore("import", file, "--skip", "1").text == "imported 0 keys; 1 expired\n")
            }
        }
    }

    @Test(arguments: [
        (#"{"checkpoint":{"keys":2}}"#, CommandSupport.ExitStatus.success), (#"{"checkpoint":{"keys":3}}"#, .no),
        (#"{"checkpoint":{"keys":2,"next":"9"}}"#, .no), (#"{"key":"cu"#, .no), ("{}\n", .usage),
    ])
    func `an import notices missing and malformed lines`(end: String, status: CommandSupport.ExitStatus) async throws {
        try await withFile((ExportLine(export: Self.header).jsonLine + Self.keys + end).utf8) { file in
            try await StoringNode.run { node in
                #expect(await node.toystore("import", file).status == status)
            }
        }
    }

    @Test func `a key whose last write is a delete stays so after an export and an import`() async throws {
        var export = ""
        try await StoringNode.run { node in
            node.write("0", at: "k", seconds: 1)
            node.deleteConcurrently("k", seconds: 2)
            node.list { _ in ["k"] }
            export = await node.toystore("export", "-").text
            #expect(await node.toystore("get", "k", "--json").text.contains(#""hidden""#))
        }
        #expect(export.contains(#"{"hidden":true,"key":"k","values":[{"value":"MA==","writtenMilliseconds":1000}]}"#))
        try await withFile(export.utf8) { file in
            try await StoringNode.run { node in
                node.fail(write: 2, with: (.storage("the disk is full", outcome: .notApplied), false))
                #expect(await node.toystore("import", file).status == .cannotServe)
                #expect(await node.toystore("import", file).text == "imported 1 key\n")
                #expect(await node.toystore("import", file).text == "imported 0 keys; 1 already there\n")
                #expect(await node.toystore("get", "k", "--latest").status == .no)
                #expect(await node.toystore("get", "k").text == "0")
            }
        }
    }

    @Test func `an earlier value does not take the place of one that has expired since the export`() async throws {
        let line = #"{"key":"k","values":[{"value":"MQ==","expiresMilliseconds":5},{"value":"MA=="}]}"#
        try await withFile(line.utf8) { file in
            try await StoringNode.run { node in
                #expect(await node.toystore("import", file).text == "imported 1 key\n")
                #expect(await node.toystore("get", "k", "--latest").status == .no)
            }
        }
    }

    @Test(arguments: ["", "\u{FEFF}\r\n\n"])
    func `an empty file is not an export`(text: String) async throws {
        try await withFile(text.utf8) { file in
            try await StoringNode.run { node in #expect(await node.toystore("import", file).status == .no) }
        }
    }

    @Test(arguments: [true, false])
    func `a listed key that a read does not find is tried again while it is listed`(arrives: Bool) async throws {
        try await StoringNode.run { node in
            node.list { count in
                if count == 2, arrives { node.write("v", at: "late", seconds: 1) }
                return count == 1 || arrives ? ["late"] : []
            }
            let output = await node.toystore("delete", "--prefix", "l", "--yes")
            #expect(output.text == (arrives ? "deleted 1 key\n" : "deleted 0 keys\n"))
        }
    }

    @Test(arguments: [["delete"], ["delete", "k", "--prefix", "p"], ["delete", "--prefix", "", "--yes"]])
    func `a delete needs either a key or a prefix that is not empty`(arguments: [String]) async {
        #expect(await toystoreProgram(arguments).status == .usage)
    }
}
