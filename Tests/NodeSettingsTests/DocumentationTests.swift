import Foundation
import NodeSettings
import Testing

@Suite struct DocumentationTests {
    static let page = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("../../Modules/Guides/Settings.md").standardizedFileURL

    /// With `WRITE_SETTINGS_TABLE=1`, it updates the table first.
    @Test func `the table in the documentation has the declared settings`() throws {
        var text = try String(contentsOf: Self.page, encoding: .utf8)
        if ProcessInfo.processInfo.environment["WRITE_SETTINGS_TABLE"] == "1" {
            let start = try #require(text.range(of: "| key |")).lowerBound
            let end = try #require(text.range(of: "\n\n", range: start..<text.endIndex)).lowerBound
            text.replaceSubrange(start..<end, with: DaemonConfiguration.table.dropLast())
            try text.write(to: Self.page, atomically: true, encoding: .utf8)
        }
        #expect(
            text.contains("\n\n\(DaemonConfiguration.table)\n"),
            "update it: WRITE_SETTINGS_TABLE=1 swift test --filter NodeSettingsTests.DocumentationTests")
    }

    @Test func `every setting is in the table, the printed configuration and the samples`() throws {
        let served = DaemonConfiguration.settings.map(\.key)
        #expect(Set(DaemonConfiguration.settings.map(\.key)).count == DaemonConfiguration.settings.count)
        let rows = DaemonConfiguration.table.split(separator: "\n").dropFirst(2)
        #expect(rows.count == served.count && zip(rows, served).allSatisfy { $0.contains("`\($1)`") })
        // A configuration file cannot name another one.
        let settable = served.filter { $0 != "config" }
        let lines = try load().yaml.split(separator: "\n").map { $0.drop { "# ".contains($0) } }
        #expect(lines.map { $0.prefix { $0 != ":" } } == settable.map { $0[...] })
        // These depend on each other and on a trait, and have tests of their own.
        let security = DaemonConfiguration.SecuritySettings.settings.map(\.key)
        #expect(Sample.all.map(\.key) == settable.filter { !security.contains($0) })
    }

    /// Messages, comments and pages name settings by their flags; variables are in the files for systemd and
    /// supervisord.
    @Test func `every flag and variable that the node's texts mention is a setting`() throws {
        let settings =
            DaemonConfiguration.settings.flatMap { $0.names.map { "--\($0)" } + [$0.variable] } + [
                "--help", "--print-config",
            ]
        // The commands of `toystore` have these.
        let operatorOptions = [
            "--admit", "--commit", "--cancel", "--check", "--node", "--resume", "--latest", "--token-file",
            "TOYSTORE_TOKEN", "--atomic-db", "--aws", "--read-table", "--write-table", "--channel", "--lost",
            "--table", "--adopt-archive", "--follow", "--no-archive", "--verify", "--remove", "--as-writes",
        ]
        // SwiftPM, redis-cli and groupadd have these.
        let foreignOptions = ["--traits", "--tls", "--system", "--force"]
        let others = ["Verification", "CommandLine", "Node/NodeSettings"]
        var mentions = 0
        for file in try Self.files(in: "Modules", except: others) + Self.files(in: "tools/lib/release") {
            let text = try String(contentsOf: file, encoding: .utf8)
            for mention in text.matches(of: /(?:--[a-z]|TOYSTORE_[A-Z])[A-Za-z_-]*/).map({ String($0.output) }) {
                #expect((settings + operatorOptions + foreignOptions).contains(mention), "\(file.path)")
                mentions += 1
            }
        }
        #expect(mentions > 40)
    }

    private static func files(in folder: String, except others: [String] = []) throws -> [URL] {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../\(folder)")
        return try FileManager.default.subpathsOfDirectory(atPath: root.path)
            .filter { path in !others.contains { path.hasPrefix($0) } }
            .filter { path in [".swift", ".service", ".conf"].contains { path.hasSuffix($0) } }
            .map(root.appendingPathComponent)
    }
}
