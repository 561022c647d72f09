import ArgumentParser
import NodeSettings
import Testing

@testable import toystore_node

/// A configuration with a single setting, which has nothing to do with nodes.
private struct Kettle: Configurable, SettingSection {
    var temperature = 95

    static let title = "Kettle"
    static let settings: [Setting<Kettle>] = [
        Setting("boil-at", \.temperature, .number(in: 60...100), "When the water is ready.")
    ]

    mutating func complete(_ given: GivenSettings) {}

    struct Command: ParsableCommand {
        @OptionGroup var options: SettingOptions<Kettle>
    }
}

@Suite struct CommandTests {
    @Test(arguments: DaemonConfiguration.settings.filter { !$0.isSwitch }.map(\.key))
    func `every setting is a flag whose value reaches the configuration unchanged`(_ key: String) throws {
        let command = try NodeCommand.parse(["--\(key)", "a value"])
        #expect(command.arguments.filter { !$0.value.isEmpty } == [key: ["a value"]])
        #expect(!command.printConfig)
        #expect(try NodeCommand.parse(["--\(key)=-1"]).arguments[key] == ["-1"])
    }

    @Test(arguments: ["insecure", "keep-plaintext"]) func `a switch has no value`(_ key: String) throws {
        let command = try NodeCommand.parse(["--\(key)", "--print-config"])
        #expect(command.arguments.filter { !$0.value.isEmpty } == [key: ["on"]])
    }

    @Test func `the help has all settings, and no other flags`() {
        let flags = NodeCommand.helpMessage(columns: 100).split(separator: "\n")
            .filter { $0.hasPrefix("  --") }.flatMap { $0.split { ", ".contains($0) }.prefix { $0.hasPrefix("--") } }
        let served = DaemonConfiguration.settings.flatMap(\.names).map { "--\($0)" }
        #expect(Set(flags) == Set((served + ["--print-config", "--version"]).map { $0[...] }))
    }

    @Test func `the option and its help are derived from the declaration`() throws {
        #expect(try Kettle.Command.parse(["--boil-at", "70"]).options.given == ["boil-at": ["70"]])
        #expect(try Kettle.Command.parse([]).options.given == [:])
        #expect(Kettle.Command.helpMessage().contains("--boil-at <number>"))
        #expect(Kettle.Command.helpMessage().contains("When the water is ready. (default: 95)"))
    }

    @Test func `without flags there are no settings`() throws {
        #expect(try NodeCommand.parse([]).arguments.values.allSatisfy(\.isEmpty))
        #expect(try NodeCommand.parse(["--print-config"]).printConfig)
    }

    @Test func `each seed needs a flag of its own`() throws {
        #expect(try NodeCommand.parse(["--seed", "a", "--seed", "b"]).arguments["seed"] == ["a", "b"])
        #expect(throws: (any Error).self) { try NodeCommand.parse(["--seed", "a", "b"]) }
    }

    @Test func `the message about a misspelled flag suggests the right one`() throws {
        let error = try #require(throws: (any Error).self) { try NodeCommand.parse(["--prot", "1"]) }
        #expect(NodeCommand.message(for: error) == "Unknown option '--prot'. Did you mean '--port'?")
        #expect(NodeCommand.exitCode(for: error) == .validationFailure)
    }

    @Test func `the help is the golden text`() {
        #expect(NodeCommand.helpMessage(columns: 100) == goldenHelp)
    }

    @Test func `a file that cannot be read is reported with the system's message`() throws {
        let missing = #expect(throws: TextFile.Failure.self) { try TextFile.read("/nonexistent/node.yaml") }
        #expect(missing?.description == "No such file or directory")
        let directory = #expect(throws: TextFile.Failure.self) { try TextFile.read("/") }
        #expect(directory?.description == "Is a directory")
        let endless = #expect(throws: TextFile.Failure.self) { try TextFile.read("/dev/zero") }
        #expect(endless?.description == "it has more than 1048576 bytes")
        #expect(try TextFile.read("/dev/null") == "")
    }

    @Test(arguments: ["", "\u{feff}"])
    func `a file may be in UTF-8, UTF-16 or UTF-32, in either byte order`(_ mark: String) throws {
        let text = mark + "zone: zürich😀\r\n"
        func bytes(_ units: [some FixedWidthInteger]) -> [UInt8] { units.withUnsafeBytes { Array($0) } }
        let (narrow, wide) = (Array(text.utf16), text.unicodeScalars.map(\.value))
        let files = [
            Array(text.utf8), bytes(narrow), bytes(narrow.map(\.byteSwapped)), bytes(wide),
            bytes(wide.map(\.byteSwapped)),
        ]
        for file in files { #expect(try TextFile.text(of: file) == text) }
    }

    @Test(arguments: [
        ([0x1f, 0x8b, 8, 0] as [UInt8], "it is compressed with gzip; unpack it first"),
        ([0xff, 0xfe, 0x61, 0, 0x62], "it is not valid UTF-16; save the file with the encoding UTF-8"),
        ([0x61, 10, 10, 0x7a, 0xfc, 10], "line 3 is not UTF-8 text; save the file with the encoding UTF-8"),
    ])
    func `the message about a file that is not text names the cause`(_ bytes: [UInt8], _ expected: String) {
        let failure = #expect(throws: TextFile.Failure.self) { try TextFile.text(of: bytes) }
        #expect(failure?.description == expected)
    }
}
