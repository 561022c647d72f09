import Causality
import Coordinator
import FoundationEssentials
import StateMachines
import Testing

extension RawResponse {
    /// Decodes the body from JSON.
    func json<Value: Decodable>(_ type: Value.Type) throws -> Value {
        try JSONDecoder().decode(type, from: Data(body.readableBytesView))
    }

    /// Decodes the response as a problem, whose media type and status must match.
    func problem() throws -> ReadProblem {
        #expect(self["Content-Type"] == "application/problem+json")
        #expect(text.hasSuffix("}\n"))
        let problem = try json(ReadProblem.self)
        #expect(problem.status == status)
        #expect(problem.type.hasPrefix("urn:toystore:"))
        #expect(!problem.title.isEmpty && !problem.detail.isEmpty)
        return problem
    }
}

struct ReadProblem: Decodable {
    struct Member: Decodable {
        var name: String
        var id: String
    }

    var type: String
    var title: String
    var status: Int
    var detail: String
    var required: Int?
    var available: Int?
    var missing: [Member]?
    var limit: Int?
    var outcome: String?
    var parameter: String?
}

struct ReadSibling: Decodable, Equatable {
    var value: Data
    var contentType: String
    var written: String
    var expires: String?
    var secondsLeft: Int?
    var storedContentType: String?

    private enum CodingKeys: CodingKey { case value, contentType, written, expires, secondsLeft, storedContentType }

    var text: String { String(decoding: value, as: UTF8.self) }
}

struct ReadAnswer: Decodable {
    var status: Int
    var atomic: Bool?
    var context: String?
    var values: [ReadSibling]?
    var problem: ReadProblem?
}

/// Returns the parts of a multipart body, parsed as in RFC 2046.
func parts(of response: RawResponse) throws -> [(fields: [String], body: String)] {
    let type = try #require(response["Content-Type"])
    let boundary = try #require(type.split(separator: "boundary=").last.map(String.init))
    #expect(type == "multipart/mixed; boundary=\(boundary)")
    let pieces = ("\r\n" + response.text).split(separator: "\r\n--\(boundary)", omittingEmptySubsequences: false)
    #expect(pieces.first == "" && pieces.last == "--\r\n")
    return try pieces.dropFirst().dropLast().map { piece in
        let end = try #require(piece.firstRange(of: "\r\n\r\n"))
        let fields = piece[..<end.lowerBound].split(separator: "\r\n").map(String.init)
        return (fields, String(piece[end.upperBound...]))
    }
}

extension String {
    /// The content of the chunks in this part of a response, after its head if it has one. `<end>` is the last chunk.
    var chunks: String {
        get throws {
            var rest = Array(utf8)[...]
            let lineEnd = Array("\r\n".utf8)
            if hasPrefix("HTTP/") { rest = rest[try #require(rest.firstRange(of: lineEnd + lineEnd)).upperBound...] }
            var content = ""
            while !rest.isEmpty {
                let end = try #require(rest.firstRange(of: lineEnd))
                let length = try #require(Int(String(decoding: rest[..<end.lowerBound], as: UTF8.self), radix: 16))
                rest = rest[end.upperBound...]
                content += length == 0 ? "<end>" : String(decoding: rest.prefix(length), as: UTF8.self)
                try #require(rest.dropFirst(length).starts(with: lineEnd))
                rest = rest.dropFirst(length + lineEnd.count)
            }
            return content
        }
    }
}
