import Causality
import Coordinator
import FoundationEssentials
import StateMachines
import Testing

@testable import CommandSupport
@testable import DataExports
@testable import toystore

/// Files and lines as people and other programs write them.
@Suite(.timeLimit(.minutes(1))) struct ImportedLineTests {
    private static let (a, b) = (line("a"), line("b"))

    private static func line(_ key: String, value: String = "eA==", _ fields: String = "") -> String {
        #"{"key":"\#(key)","values":[{"value":"\#(value)"\#(fields)}]}"#
    }

    private func run(_ text: String, _ body: (StoringNode, String) async throws -> Void) async throws {
        try await withFile(text.utf8) { file in try await StoringNode.run { try await body($0, file) } }
    }

    @Test(arguments: ["\(a)\n\(b)\n\n", "\n \(a)\t\r\n\r\n\(b)", "\u{FEFF}\(a)\r\n\u{FEFF}\(b)\r\n"])
    func `empty lines, marks and line ends change nothing`(text: String) async throws {
        try await run(text) { node, file in
            let output = await node.toystore("import", file)
            #expect(output.status == .success && output.text == "imported 2 keys\n", "\(output.complaint)")
        }
    }

    @Test(
        arguments: [
            ([0x28, 0xB5, 0x2F, 0xFD], "zstd -dc"), ([0xFF, 0xFE] + a.utf8.flatMap { [$0, 0] }, "iconv -f UTF-16 "),
            (a.utf8.flatMap { [0, $0] }, "UTF-16BE"), (Array("[\(a),\(b)]".utf8), "JSON array"),
            (Array("\n[\n\(a)\n]".utf8), "JSON array"), (Array("{\r\n\"key\":\"a\"".utf8), "span several lines"),
            (Array("\(a)\r\(b)\r".utf8), "carriage return"),
        ] as [([UInt8], String)])
    func `a file in another format is named as such, and cannot be skipped`(bytes: [UInt8], words: String) async throws
    {
        try await withFile(bytes) { file in
            let output = await toystoreProgram(["import", file, "--skip", "2", "--node", "127.0.0.1:1"])
            #expect(output.status == .usage && output.complaint.contains(words), "\(output.complaint)")
            #expect(!output.complaint.contains("--skip"))
        }
    }

    @Test(arguments: [
        ("bad", "is not a JSON object"), (#"{"key":"c","#, "is not one valid JSON"),
        (#"{"key":"c"}"#, "lacks “values”"),
        (#"{"key":7,"values":[]}"#, "“key” that is not a string"), (line("c", value: "milk!"), "not Base64"),
        (line("c", #","expires":"2030-01-31""#), "not a time"), (line(""), "a key must have 1 to"),
        (line("c", #","expires":"2030-01-31T00:00:00Z","expiresMilliseconds":1"#), "that differ"),
    ])
    func `a bad line is named with its flaw, and the advice gets past it`(line: String, words: String) async throws {
        try await run("\(Self.a)\n\(line)\n\(Self.b)\n") { node, file in
            let output = await node.toystore("import", file)
            #expect(output.status == .usage)
            for part in ["line 2", words, "leave it out with --skip 2"] { #expect(output.complaint.contains(part)) }
            #expect(await node.toystore("get", "a").text == "x")
            #expect(await node.toystore("import", file, "--skip", "2").status == .success)
            #expect(await node.toystore("get", "b").text == "x")
        }
    }

    @Test func `skipping more lines than there are is a mistake`() async throws {
        try await run(Self.a) { node, file in
            #expect(await node.toystore("import", file, "--skip", "2").complaint.contains("has only 1 line"))
        }
    }

    @Test(arguments: ["2030-01-31T12:00:00.007Z", "2030-01-31T14:00:00.007+02:00"])
    func `the fields of get are understood, and others are counted`(time: String) async throws {
        let text = """
            {"key":"a","context":"c","ttl":5,"values":[{"value":"","written":"w","expires":"\(time)"}]}
            {"key":"b","ttl":5,"values":[{"value":"","type":"t"}]}
            {"key":"c","context":"","values":[]}
            """
        try await run(text) { node, file in
            let output = await node.toystore("import", file)
            #expect(output.text == "imported 2 keys; 1 without a value\n")
            #expect(
                output.complaint == """
                    toystore: ignored the unknown field “ttl” in 2 lines.
                    toystore: ignored the unknown field “type” in 1 line.

                    """)
            #expect(await node.toystore("get", "a", "--json").text.contains("2030-01-31T12:00:00.007Z"))
        }
    }

    @Test func `the lines of one key take effect in their order`() async throws {
        let lines = (1...40).flatMap { [Self.line("k\($0)", value: "b2xk"), Self.line("k\($0)", value: "bmV3")] }
        try await run(lines.joined(separator: "\n")) { node, file in
            #expect(await node.toystore("import", file, "--replace").text == "imported 80 keys\n")
            var values: [ByteBuffer: [Sibling.Content]] = [:]
            for case .put(let put) in node.requests { values[put.key, default: []].append(put.content) }
            let expected = ["old", "new"].map { Sibling.Content.value(ByteBuffer(string: $0), contentType: "") }
            #expect(values.values.allSatisfy { $0 == expected })
        }
    }

    @Test(
        arguments: [(1_000_000, 2_000_000, "imported 1 key\n"), (9 << 40, 8 << 40, "imported 0 keys; 1 expired\n")]
            as [(UInt64, UInt64, String)])
    func `the clock of the cluster decides what has expired`(time: UInt64, expiry: UInt64, text: String) async throws {
        try await run(Self.line("a", #","expiresMilliseconds":\#(expiry)"#)) { node, file in
            node.answerBackups { _ in StoringNode.cluster(time: time) }
            #expect(await node.toystore("import", file).text == text)
        }
    }

    @Test(arguments: ["\u{FEFF}a", "e\u{301}", "\u{E9}", "a\u{2028}\\\"/", " \r\n\0"])
    func `a key comes back from its line byte for byte`(key: String) throws {
        var line = ExportLine(Key(bytes: ByteBuffer(string: key)), [])
        line.values = [ExportLine.Value(value: Data([0xFF, 13, 10]), contentType: key)]
        let parsed = try ExportLine.Parsed(Array(line.jsonLine.utf8)).line
        #expect(parsed.keyBytes == ByteBuffer(string: key) && parsed.values?.first?.value == Data([0xFF, 13, 10]))
        #expect(parsed.values?.first?.contentType?.utf8.elementsEqual(key.utf8) == true)
    }
}
