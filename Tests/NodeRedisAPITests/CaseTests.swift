import FoundationEssentials
import Testing

@testable import NodeRedisAPI

/// The tables in `Cases`.
@Suite struct CaseTests {
    private struct Case {
        let title: String
        var commands: [String] = []
        var replies: [String] = []
    }

    private static func cases(in file: String) throws -> [Case] {
        let path = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Cases/\(file).txt")
        var cases: [Case] = []
        for line in String(decoding: try Data(contentsOf: path), as: UTF8.self).split(separator: "\n") {
            if line.hasPrefix("## ") { cases.append(Case(title: String(line))) }
            guard !line.hasPrefix("#") else { continue }
            let parts = line.split(separator: " => ")
            cases[cases.count - 1].commands.append(String(parts[0]))
            cases[cases.count - 1].replies.append(
                String(parts[1]).replacing("\\|", with: "|").replacing("\\s", with: " ") + "|")
        }
        return cases
    }

    @Test(arguments: ["like-redis", "unlike-redis", "per-key"])
    func `each command gets its reply`(file: String) throws {
        let cases = try Self.cases(in: file)
        #expect(!cases.isEmpty)
        for each in cases {
            let connection = try TestConnection(configuration: file == "per-key" ? .perKey : RedisAPIConfiguration())
            for (command, reply) in zip(each.commands, each.replies) {
                #expect(connection.send(command) == reply, "\(each.title): \(command)")
            }
        }
    }

    @Test(arguments: ["like-redis", "unlike-redis", "per-key"])
    func `a pipeline gets the same replies if the node answers the latest request first`(file: String) throws {
        for each in try Self.cases(in: file) {
            let connection = try TestConnection(configuration: file == "per-key" ? .perKey : RedisAPIConfiguration())
            connection.node.isHolding = true
            var replies = connection.send(text: each.commands.map { $0 + "\r\n" }.joined())
            while let last = connection.node.held.indices.last {
                replies += connection.release(at: last)
            }
            #expect(replies == each.replies.joined(), "\(each.title)")
        }
    }
}
