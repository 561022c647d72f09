import DynamoProtocol
import Testing

struct StatementTests {
    private let client: Client = Client()
    private let first: String = "WHERE p = 'a' AND c = 1"

    @Test func literalsAreStoredAndPathsAreSelectedByTheirLastNames() {
        client.execute(
            """
            insert /* ? */ into "books" -- '
            value {'p': 'a', 'c': +1, 'v': {'l': [-.73e1, true, NULL, '', {}, []], 's': <<2, 1>>, 'a"b': '--?'}};
            """)
        client.execute(
            #"SELECT v.l, v['s'], v."a""b", absent FROM books"#,
            gives:
                #"{'a\"b':{S:'--?'},l:{L:[{N:'-7.3'},{BOOL:true},{NULL:true},{S:''},{M:{}},{L:[]}]},s:{NS:['1','2']}}"#)
        client.execute("SELECT v.l[1], c, c FROM books WHERE size('''') = 1", gives: "{c:{N:'1'},'l[1]':{BOOL:true}}")
        client.rejects(["SELECT v.c, c FROM books": "Two selected paths end in c"])
    }

    @Test func aParameterIsAlwaysOneValue() {
        let text = #"Parameters:[{S:'x\u0027 OR p = \u0027a'}]"#
        client.execute("INSERT INTO books VALUE ?", "Parameters:[{M:\(book(1))}]")
        client.execute("INSERT INTO books VALUE {'p': ?, 'c': 2}", text)
        client.execute("SELECT c FROM books WHERE p = ?", text, gives: "{c:{N:'2'}}")
        client.rejects(
            [
                "SELECT * FROM ?": "Expected a name", "SELECT * FROM books WHERE p = '?'": "Number of parameters",
                "SELECT * FROM books WHERE p IN [?, ?]": "Number of parameters",
            ], text)
    }

    @Test func aSyntaxErrorNamesItsPlace() {
        client.rejects([
            "SELECT * FORM books": "Expected FROM, but found FORM at line 1, column 10",
            "SELECT *\nFROM books WHERE 'é' = ": "Expected a value, but found the end at line 2, column 24",
            "SELECT * FROM books b": "found b at line 1, column 21", "SELECT 'a": "not closed…column 8",
            " /* SELECT": "not closed…column 2", "SELECT * FROM books WHERE (c = 1": "Expected )",
            "SELECT * FROM books WHERE c = 1)": "found ) at", "SELECT * FROM books WHERE c = 1x": "1x at line 1",
            "SELECT * FROM books LIMIT 1": "parameter Limit", "SELECT * FROM my-books": "double quotes",
            "SELECT * FROM books; DELETE FROM books": "found DELETE", "INSERT INTO books VALUE 1": "column 25",
            "INSERT INTO books VALUE {'p': 1, 'p': 2}": "second time",
            "UPDATE books SET s = <<1, 'a'>>": "only strings",
            "UPDATE books SET s = set_add(t, <<1>>)": "assigned path",
            "UPDATE books SET s = upper(t)": "upper is unknown",
            "DELETE FROM books RETURNING ALL NEW *": "found NEW",
        ])
    }

    @Test func sizesAndNestingAreBounded() {
        func many(_ text: String, _ count: Int = 1500) -> String { String(repeating: text, count: count) }
        client.rejects([
            many(" ", 8193): "8192", "SELECT * FROM books WHERE \(many("("))": "nesting levels",
            "SELECT * FROM books WHERE \(many("NOT "))": "too many operators",
            "SELECT a\(many(".a"))": "nesting levels",
            "UPDATE books SET a = \(many("(1+"))": "nesting levels",
            "UPDATE books SET a = \(many("["))": "Nesting Levels",
            "SELECT * FROM books WHERE p IN [\(many("'a',", 99))'b'] OR p = 'c'": "more than 100 partition keys",
        ])
        let insert = "INSERT INTO books VALUE {'p': 'a', 'c': 1, 'v': \(many("[", 31))?\(many("]", 31))}"
        client.rejects([insert: "Nesting Levels"], "Parameters:[{L:[{N:'1'}]}]")
        client.execute(insert, "Parameters:[{N:'1'}]")
    }

    @Test func onlyAnInsertionCreatesAnItem() {
        client.rejects(["UPDATE books SET v = 1 \(first)": "failed"], as: "ConditionalCheckFailed")
        client.execute("DELETE FROM books \(first) AND v = 1 RETURNING ALL OLD *")
        client.execute("INSERT INTO books VALUE {'p': 'a', 'c': 1}")
        client.rejects(["INSERT INTO books VALUE {'p': 'a', 'c': 1, 'v': 1}": "Duplicate"], as: "DuplicateItem")
        client.rejects(
            ["DELETE FROM books \(first) AND v = 1": "Item:\(book(1))"],
            "ReturnValuesOnConditionCheckFailure:'ALL_OLD'",
            as: "ConditionalCheckFailed")
        client.rejects([
            "DELETE FROM books": "mandatory equality", "DELETE FROM books \(first) OR c = 2": "mandatory equality",
            "DELETE FROM books WHERE p = 'a' AND NOT c = 1": "mandatory equality",
            "UPDATE books SET c = 2 \(first)": "part of the key", "DELETE FROM books.local \(first)": "Only a SELECT",
            "EXISTS(SELECT * FROM books \(first))": "only be used in ExecuteTransaction",
        ])
        client.execute("DELETE FROM books \(first) RETURNING ALL OLD *", gives: book(1))
    }

    @Test func anUpdateReturnsWhatIsAskedForAndItsRetryCountsOnce() {
        client.execute("INSERT INTO books VALUE {'p': 'a', 'c': 1, 'v': 0}")
        let add = "UPDATE books SET v = v + 1 \(first) RETURNING"
        client.execute("\(add) ALL OLD *", gives: book(1, "v:{N:'0'}"))
        client.execute("\(add) ALL NEW *", gives: book(1, "v:{N:'2'}"))
        client.execute("\(add) MODIFIED OLD *", gives: "{v:{N:'2'}}")
        for isRetry in [false, true] {
            (client.origin.invocation, client.origin.isRetry) = ("one", isRetry)
            client.expect(
                "ExecuteStatement", statement("\(add) MODIFIED NEW *", "ReturnConsumedCapacity:'TOTAL'"),
                "Items:[{v:{N:'4'}}],ConsumedCapacity:{TableName:'books',CapacityUnits:1.0}")
        }
    }

    @Test(arguments: ["SELECT * FROM ttt", "INSERT INTO ttt VALUE {}", "UPDATE ttt SET a = 1", "DELETE FROM ttt"])
    func eachStatementNeedsTheGrantsForItsTable(text: String) throws {
        let access = DynamoCall.Access(table: "ttt", reads: true, writes: !text.hasPrefix("SELECT"))
        #expect(try client.call("ExecuteStatement", statement(text)).accesses == [access])
        #expect(try client.call("BatchExecuteStatement", "Statements:\(statements(["?", text]))").accesses == [access])
        let both = statements([text, access.writes ? "EXISTS(SELECT * FROM uuu)" : "SELECT * FROM uuu"])
        let call = try client.call("ExecuteTransaction", "TransactStatements:\(both)")
        #expect(call.accesses == [access, DynamoCall.Access(table: "uuu", reads: true)] && call.itemCount == 2)
    }
}
