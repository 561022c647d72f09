import StateMachines

/// Reads the clauses of a statement.
struct StatementParser {
    private enum Verb {
        case select, insert, update, delete, exists
    }

    private var reader: TermReader
    private var statement: Statement = Statement()

    init(_ text: ByteBuffer, _ parameters: [Value]) throws(TableError) {
        reader = try TermReader(text, parameters)
    }

    mutating func parse() throws(TableError) -> Statement {
        let verb: Verb = try reader.tokens.choice([
            "SELECT": .select, "INSERT": .insert, "UPDATE": .update, "DELETE": .delete, "EXISTS": .exists,
        ])
        switch verb {
        case .select:
            try readSelection()
            try readOrder()
        case .insert: try readInsertion()
        case .update: try readUpdate()
        case .delete: try readDeletion()
        case .exists:
            for symbol in ["(", "SELECT"] { try reader.tokens.expect(symbol) }
            try readSelection()
            try reader.tokens.expect(")")
            statement.action = .check
        }
        if reader.tokens.next.symbol == "LIMIT" {
            throw reader.tokens.flaw("Use the parameter Limit in place of LIMIT")
        }
        _ = reader.tokens.skip(";")
        guard reader.tokens.next.kind == .end else { throw reader.tokens.expected("the end of the statement") }
        guard statement.index == nil || verb == .select else { throw .validation("Only a SELECT can name an index") }
        return statement
    }

    private mutating func readSelection() throws(TableError) {
        if !reader.tokens.skip("*") {
            var paths: [Path] = []
            repeat { paths.append(try reader.path()) } while reader.tokens.skip(",")
            statement.projection = try Projection(columns: paths)
        }
        try reader.tokens.expect("FROM")
        try readTable()
        try readCondition()
    }

    private mutating func readInsertion() throws(TableError) {
        try reader.tokens.expect("INTO")
        try readTable()
        try reader.tokens.expect("VALUE")
        let start = reader.tokens.next.range.lowerBound
        guard case .map(let item) = try reader.value(depth: 0) else {
            throw reader.tokens.flaw("Expected an item such as {'name': 1}", at: start)
        }
        (statement.action, statement.attributes) = (.put, item)
    }

    private mutating func readUpdate() throws(TableError) {
        try readTable()
        var actions: [Update.Action] = []
        repeat {
            let isSet = try reader.tokens.choice(["SET": true, "REMOVE": false])
            repeat {
                actions.append(try isSet ? assignment() : Update.Action(.remove, reader.path()))
            } while reader.tokens.skip(",")
        } while ["SET", "REMOVE"].contains(reader.tokens.next.symbol)
        statement.action = .update(try Update(actions))
        try readCondition()
        guard reader.tokens.skip("RETURNING") else { return }
        statement.returned = try reader.tokens.choice(
            reader.tokens.choice(["ALL": true, "MODIFIED": false])
                ? ["OLD": .allOld, "NEW": .allNew] : ["OLD": .updatedOld, "NEW": .updatedNew])
        try reader.tokens.expect("*")
    }

    private mutating func assignment() throws(TableError) -> Update.Action {
        let path = try reader.path()
        try reader.tokens.expect("=")
        guard let function = reader.tokens.function, function == "set_add" || function == "set_delete" else {
            return Update.Action(.set, path, try reader.operand(inUpdate: true))
        }
        let start = reader.tokens.next.range.lowerBound
        let operands = try reader.arguments(inUpdate: true)
        guard operands.count == 2, operands[0] == .path(path), case .value(.set) = operands[1] else {
            throw reader.tokens.flaw("Expected the assigned path and a set as the operands of \(function)", at: start)
        }
        return Update.Action(function == "set_add" ? .add : .delete, path, operands[1])
    }

    private mutating func readDeletion() throws(TableError) {
        try reader.tokens.expect("FROM")
        try readTable()
        try readCondition()
        statement.action = .delete
        guard reader.tokens.skip("RETURNING") else { return }
        for symbol in ["ALL", "OLD", "*"] where !reader.tokens.skip(symbol) {
            throw reader.tokens.expected("RETURNING ALL OLD * in a DELETE")
        }
        statement.returned = .allOld
    }

    private mutating func readTable() throws(TableError) {
        statement.table = String(buffer: try reader.name())
        if reader.tokens.skip(".") { statement.index = String(buffer: try reader.name()) }
        if reader.tokens.next.symbol == "-" { throw reader.tokens.flaw("A name needs double quotes for its hyphen") }
    }

    private mutating func readCondition() throws(TableError) {
        guard reader.tokens.skip("WHERE") else { return }
        var parser = WhereParser()
        let condition = try parser.parse(&reader)
        (statement.condition, statement.attributes) = (condition, KeySearch.equalities(in: condition))
    }

    private mutating func readOrder() throws(TableError) {
        guard reader.tokens.skip("ORDER") else { return }
        try reader.tokens.expect("BY")
        repeat {
            let name = try reader.name()
            statement.order.append((name, !reader.tokens.skip("ASC") && reader.tokens.skip("DESC")))
        } while reader.tokens.skip(",")
    }
}
