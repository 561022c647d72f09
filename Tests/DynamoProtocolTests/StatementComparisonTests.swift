import DynamoProtocol
import StateMachines
import Testing

/// Draws the parts of a request, each as PartiQL and as an expression.
private struct Phrases {
    typealias Phrase = (statement: String, expression: String)

    var generator: SeededGenerator
    private(set) var values: [String] = []

    mutating func pick<Choice>(_ choices: Choice...) -> Choice {
        choices[Int.random(in: choices.indices, using: &generator)]
    }

    /// Returns the values that were drawn since the last call.
    mutating func takeValues() -> String {
        defer { values = [] }
        let members = values.enumerated().map { ":v\($0):\($1)" }.joined(separator: ",")
        return values.isEmpty ? "" : ",ExpressionAttributeValues:{\(members)}"
    }

    private mutating func value(_ literal: String, _ json: String) -> Phrase {
        values.append(json)
        return (literal, ":v\(values.count - 1)")
    }

    mutating func test(_ name: String, _ sign: String) -> Phrase {
        let operands: [Phrase] = [pick(0, 1, 2), pick(2, 3)].prefix(["IN", "BETWEEN"].contains(sign) ? 2 : 1).map {
            ["p", "g"].contains(name) ? value("'\($0)'", "{S:'\($0)'}") : value("\($0)", "{N:'\($0)'}")
        }
        func text(_ words: [String]) -> String {
            "\(name) \(sign) " + (sign == "IN" ? "(\(words[0]), \(words[1]))" : words.joined(separator: " AND "))
        }
        return (text(operands.map(\.statement)), text(operands.map(\.expression)))
    }

    mutating func condition(depth: Int = 3) -> Phrase {
        switch depth == 0 ? pick(0, 0, 0, 1) : pick(0, 2, 2, 3, 3) {
        case 0: return test(pick("p", "c", "c", "g", "v"), pick("=", "<>", "<", "<=", ">", ">=", "IN", "BETWEEN"))
        case 1:
            return pick(
                ("v IS MISSING", "attribute_not_exists(v)"), ("g IS NOT MISSING", "attribute_exists(g)"),
                ("c NOT IN [v]", "NOT c IN (v)"), ("BEGINS_WITH(p, g) = FALSE", "NOT begins_with(p, g)"))
        case 2: return join(test(pick("p", "p", "g"), pick("=", "IN")), "AND", condition(depth: depth - 1))
        default:
            return join(condition(depth: depth - 1), pick("AND", "OR", "OR", "AND NOT"), condition(depth: depth - 1))
        }
    }

    private mutating func join(_ left: Phrase, _ joint: String, _ right: Phrase) -> Phrase {
        let (open, close) = pick(("", ""), ("(", ")"))
        return (
            "\(open)\(left.statement) \(joint) \(right.statement)\(close)",
            "\(open)\(left.expression) \(joint) \(right.expression)\(close)"
        )
    }

    mutating func update() -> Phrase {
        let number = pick(1, 2)
        switch pick(0, 1, 2, 3) {
        case 0: return ("REMOVE v SET g = p", "SET g = p REMOVE v")
        case 1: return ("SET v = v -\(number), w = v", "SET w = v, v = v - \(value("", "{N:'\(number)'}").expression)")
        case 2:
            let start = "SET l = list_append(if_not_exists(l, "
            let list = value("[\(number)]", "{L:[{N:'\(number)'}]}")
            return (
                "\(start)\(list.statement)), \(list.statement))", "\(start)\(list.expression)), \(list.expression))"
            )
        default:
            let verb = pick("ADD", "DELETE")
            return ("SET s = SET_\(verb)(s, <<\(number)>>)", "\(verb) s \(value("", "{NS:['\(number)']}").expression)")
        }
    }
}

struct StatementComparisonTests {
    private let subject: Client = Client(hasIndexes: true)
    private let model: Client = Client(hasIndexes: true)

    @Test(arguments: UInt64(1)...4) func statementsHaveTheResultsOfTheEquivalentRequests(seed: UInt64) throws {
        var phrases = Phrases(generator: SeededGenerator(seed: seed))
        var found = 0
        for _ in 0..<80 {
            compareWrite(&phrases)
            let (condition, index) = (phrases.condition(), phrases.pick(nil, nil, "local", "global"))
            let text = "SELECT * FROM books\(index.map { ".\($0)" } ?? "") WHERE \(condition.statement)"
            let scan = "FilterExpression:'\(condition.expression)'\(index.map { ",IndexName:'\($0)'" } ?? "")"
            let expected = try model.selection("Scan", scan + phrases.takeValues()).items
            #expect(
                try subject.pages(of: text, limit: phrases.pick(2, 5, 99)).joined().sorted() == expected.sorted(),
                "\(text)")
            found += expected.count
        }
        #expect(found > 80)
        #expect(try subject.selection("Scan", "").items == model.selection("Scan", "").items)
    }

    private func compareWrite(_ phrases: inout Phrases) {
        let (partition, sort, other) = (phrases.pick(0, 1, 2), phrases.pick(0, 1, 2, 3), phrases.pick(0, 1, 2))
        let key = "p:{S:'\(partition)'},c:{N:'\(sort)'}"
        let operation = phrases.pick("PutItem", "PutItem", "UpdateItem", "UpdateItem", "DeleteItem")
        var text = "INSERT INTO books VALUE {'p': '\(partition)', 'c': \(sort), 'g': '\(other)', 'v': \(other)}"
        var members = "Item:{\(key),g:{S:'\(other)'},v:{N:'\(other)'}},ConditionExpression:'attribute_not_exists(p)'"
        if operation != "PutItem" {
            let condition = phrases.condition(depth: 0)
            let update = operation == "UpdateItem" ? phrases.update() : nil
            text = update.map { "UPDATE books \($0.statement)" } ?? "DELETE FROM books"
            text += " WHERE \(sort) = c AND \(condition.statement) AND p = '\(partition)'"
            members = "Key:{\(key)},ConditionExpression:'\(condition.expression) "
            members +=
                update.map { "AND attribute_exists(p)',UpdateExpression:'\($0.expression)'" }
                ?? "OR attribute_not_exists(p)'"
        }
        let error = model.send(operation, members + phrases.takeValues()).errorType
        let expected = operation == "PutItem" && error != nil ? "DuplicateItemException" : error
        #expect(subject.send("ExecuteStatement", statement(text)).errorType == expected, "\(text)")
    }
}
