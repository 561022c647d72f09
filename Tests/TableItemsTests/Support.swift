import StateMachines
import TableItems

func bytes(_ text: String) -> ByteBuffer { ByteBuffer(string: text) }
func text(_ text: String) -> Value { .string(bytes(text)) }
func number(_ integer: Int) -> Value { .number(Number(integer)) }
func list(_ integers: Int...) -> Value { .list(integers.map(number)) }
func numberSet(_ integers: Int...) throws -> Value { .set(try ValueSet(.numberSet, integers.map(number))) }
func item(_ pairs: KeyValuePairs<String, Value>) -> Item { Item(pairs.map { Item.Attribute(bytes($0), $1) }) }
func map(_ pairs: KeyValuePairs<String, Value>) -> Value { .map(item(pairs)) }
func nested(_ depth: Int) -> Value { (1..<depth).reduce(.null) { inner, _ in .list([inner]) } }

func failure(_ body: () throws -> Any) -> String {
    do { return "no error, but \(type(of: try body()))" } catch { return (error as? TableError)?.message ?? "\(error)" }
}

func substitutions() throws -> Substitutions {
    try Substitutions(
        names: item(["#dot": text("a.b")]),
        values: item([
            ":1": number(1), ":2": number(2), ":3": number(3), ":ab": text("ab"), ":aab": text("aab"), ":N": text("N"),
            ":list": list(9), ":set": numberSet(2, 3), ":all": numberSet(1, 2), ":deep": nested(32),
            ":big": text(String(repeating: "x", count: 300_000)),
        ]))
}

func condition(_ text: String) throws -> Condition {
    try Condition(parsing: bytes(text), as: "ConditionExpression", with: substitutions())
}

func update(_ text: String) throws -> Update { try Update(parsing: bytes(text), with: substitutions()) }

let schema = TableSchema(name: "books", key: KeySchema(partition: KeyAttribute("p", .string)))
let key = item(["p": text("k")])

func sample() throws -> Item {
    try item([
        "p": text("k"), "n": number(2), "s": text("abaaab"), "b": .binary(bytes("ab")), "l": list(1, 2, 3),
        "m": map(["x": number(1), "y": list(4, 5)]), "ns": numberSet(1, 2), "a.b": number(3),
    ])
}
