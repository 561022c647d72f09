import DynamoProtocol
import Foundation
import StateMachines
import Testing

/// Returns the members for a statement. Its marks are escaped, so that the client leaves them as they are.
func statement(_ text: String, _ more: String = "") -> String {
    let escaped = text.unicodeScalars.map {
        "'\":\n\\".unicodeScalars.contains($0) ? String(format: "\\u%04x", $0.value) : String($0)
    }
    return "Statement:'\(escaped.joined())'\(more.isEmpty ? "" : ",")\(more)"
}

func statements(_ texts: [String], each more: String = "") -> String {
    "[\(texts.map { "{\(statement($0, more))}" }.joined(separator: ","))]"
}

extension Client {
    func execute(
        _ text: String, _ more: String = "", gives items: String = "", at location: SourceLocation = #_sourceLocation
    ) {
        expect("ExecuteStatement", statement(text, more), "Items:[\(items)]", at: location)
    }

    /// Expects an error with some words for each statement.
    func rejects(
        _ cases: KeyValuePairs<String, String>, _ more: String = "", as error: String = "Validation",
        at location: SourceLocation = #_sourceLocation
    ) {
        for (text, words) in cases {
            refuses("ExecuteStatement", [statement(text, more): words], as: error, at: location)
        }
    }

    /// Returns the JSON of each item of a page, and its token.
    func selection(_ operation: String, _ members: String) throws -> (items: [String], token: String?) {
        let text = String(buffer: send(operation, members).body)
        let reply = try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any]
        let items = try #require(reply?["Items"] as? [Any], "\(members) gets \(text)").map {
            String(decoding: try JSONSerialization.data(withJSONObject: $0, options: .sortedKeys), as: UTF8.self)
        }
        return (items, reply?["NextToken"] as? String)
    }

    func pages(of text: String, limit: Int) throws -> [[String]] {
        var (pages, more): ([[String]], String?) = ([], "")
        while let start = more, pages.count < 100 {
            let page = try selection("ExecuteStatement", statement(text, "Limit:\(limit)\(start)"))
            pages.append(page.items)
            more = page.token.map { ",NextToken:'\($0)'" }
        }
        return pages
    }
}
