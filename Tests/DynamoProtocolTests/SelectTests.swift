import Testing

struct SelectTests {
    private let client: Client = Client(hasIndexes: true)

    init() {
        for partition in ["a", "b", "c"] {
            for number in 1...4 {
                client.execute(
                    "INSERT INTO books VALUE {'p': '\(partition)', 'c': \(number), 'g': 'g\(number % 2)', "
                        + "'v': '\(partition)\(number)', 'w': \(number)}")
            }
        }
    }

    /// Returns the attribute `v` of the items, with a bar between pages.
    private func select(_ rest: String, limit: Int = 100) throws -> String {
        try client.pages(of: "SELECT v FROM books\(rest)", limit: limit).map { page in
            page.map { $0.dropLast(3).suffix(2) }.joined(separator: " ")
        }.joined(separator: "|")
    }

    @Test func onlyTheRangesOfTheConditionAreRead() throws {
        #expect(try select(" WHERE p IN ['c', 'x', 'a', 'a'] AND c > 1 AND 4 > c", limit: 3) == "a2 a3 c2|c3")
        #expect(try select(" WHERE p = 'a' AND c IN [1, 4] OR p = 'b' AND c = 2", limit: 1) == "a1|a4|b2")
        #expect(try select(" WHERE p = 'a' AND (c <= 2 OR c BETWEEN 2 AND 3)") == "a1 a2 a3")
        #expect(try select(" WHERE p = 'a' AND (c <= 3 OR c = 2)") == "a1 a2 a3")
        #expect(try select(" WHERE p = 'a' AND c < 2 AND c > 3", limit: 1) == "")
        #expect(try select(" WHERE p = 'a' AND w = 4", limit: 3) == "|a4")
        let many = "c IN \(Array(4..<90)) AND p IN ['a', 'b']"
        #expect(try select(" WHERE \(many)", limit: 9) == "a4 b4")
    }

    @Test func anEmptyLastRangeDoesNotEndThePagesEarly() throws {
        #expect(try select(" WHERE p = 'a' AND (c < 4 OR c > 8) AND c < 5", limit: 2) == "a1 a2|a3")
        #expect(try select(" WHERE p = 'a' AND (c < 0 OR c > 1) AND c > 0 ORDER BY c DESC", limit: 2) == "a4 a3|a2")
    }

    @Test func itemsComeInTheirOrderOrNotAtAll() throws {
        #expect(try select(" WHERE p = 'b' AND c IN [1, 3, 4] ORDER BY c DESC", limit: 2) == "b4 b3|b1")
        #expect(try select(" WHERE p IN ['a', 'c'] AND c < 3 ORDER BY p DESC, c", limit: 3) == "c1 c2 a1|a2")
        #expect(try select(".local WHERE p = 'a' AND w < 3 ORDER BY g ASC") == "a2 a1")
        #expect(try select(".local WHERE p = 'a' AND c <= 2", limit: 1) == "a2||a1||")
        client.rejects([
            "SELECT * FROM books ORDER BY p": "needs a WHERE",
            "SELECT * FROM books WHERE p = 'a' ORDER BY v": "follow the key",
            "SELECT * FROM books WHERE p IN ['a', 'b'] ORDER BY c": "follow the key",
        ])
    }

    @Test func anIndexGivesWhatItProjects() throws {
        #expect(try select(".global WHERE g = 'g0'", limit: 4) == "a2 a4 b2 b4|c2 c4")
        client.execute("SELECT * FROM books.local WHERE p = 'a' AND w = 1", gives: "{c:{N:'1'},g:{S:'g1'},p:{S:'a'}}")
        client.expect(
            "ExecuteStatement", statement("SELECT * FROM books.global", "ReturnConsumedCapacity:'INDEXES'"),
            "…GlobalSecondaryIndexes:{global:{CapacityUnits:0.5}}}")
        client.rejects([
            "SELECT w FROM books.global": "does not project", "SELECT * FROM books.other": "specified index",
            "SELECT * FROM books.global WHERE g = 'g0' AND w = 2": "does not project",
        ])
    }

    @Test func aTokenIsOnlyValidForItsStatementAndItsTable() throws {
        let (text, one) = ("SELECT c FROM books WHERE p = 'a' AND w > ?", "Parameters:[{N:'1'}]")
        let token = try #require(client.selection("ExecuteStatement", statement(text, "\(one),Limit:3")).token)
        let (next, mismatch) = ("\(one),NextToken:'\(token)'", "NextToken does not match")
        client.execute(text, next, gives: "{c:{N:'4'}}")
        client.rejects(
            ["\(text) ORDER BY c DESC": mismatch, "DELETE FROM books WHERE p = 'a' AND c = ?": mismatch], next)
        client.rejects([text: mismatch], "Parameters:[{N:'2'}],NextToken:'\(token)'")
        client.rejects([text: mismatch], "\(one),NextToken:'\(token.dropLast(4))'")
        client.expect("DeleteTable", "", "…")
        client.expect("CreateTable", Client.table(), "…")
        client.rejects([text: mismatch], next)
    }
}
