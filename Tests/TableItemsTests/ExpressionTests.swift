import StateMachines
import TableItems
import Testing

@Suite struct ExpressionTests {
    @Test(arguments: [
        ("n = :2", "n = :1"), ("n <> :ab", "n <> :2"), ("q <> :1", "q = z"), ("n < :3", "n < :2"),
        ("n <= :2", "n <= :ab"), ("n > m.x", "n > :2"), ("n >= :2", "n >= q"), ("#dot = :3", "a.b = :3"),
        ("n between :2 and :2", "l[2] BETWEEN :1 AND :2"), ("n IN (:1, l[1])", "n IN (:1, q)"),
        ("attribute_exists(m.y[1])", "attribute_exists(m.y[2])"), ("ns = :all", "ns = :set"),
        ("attribute_not_exists(l.x)", "attribute_not_exists(l)"), ("attribute_type(n, :N)", "attribute_type(ns, :N)"),
        ("begins_with(s, :ab)", "begins_with(s, :aab)"), ("contains(s, :aab)", "contains(b, :ab)"),
        ("contains(ns, :2)", "contains(ns, :3)"), ("contains(l, :3)", "begins_with(l, n)"),
        ("size(l) = :3 AND size(m) = size(ns)", "size(n) >= :1"), ("((n) = (:2))", "NOT (n) = :2"),
        ("n = :2 OR n = :1 AND n = :3", "(n = :2 OR n = :1) AND n = :3"),
        ("NOT n = :2 OR n = :2", "NOT n = :1 AND n = :1"), ("NOT NOT n = :2", "NOT (n = :1 OR (n = :2))"),
    ])
    func conditionsHoldAndFail(holding: String, failing: String) throws {
        #expect(try condition(holding).holds(for: sample()))
        #expect(try !condition(failing).holds(for: sample()))
    }

    @Test(arguments: [
        ("", "can not be empty"), (" ", "<EOF>"), ("n = ", "<EOF>"), ("(n = :1", "<EOF>"), ("n = :1)", "token: \")\""),
        ("n == :1", "Syntax"), ("é = :1", "token: \"é\""), ("_n = :1", "Syntax"), ("l[-1] = :1", "Syntax"),
        ("l[99999999999] = :1", "range"), ("((n = :1))", "redundant"), ("Name = :1", "reserved keyword: Name"),
        ("#x = :1", "name: #x"), ("n = :x", "value: :x"), ("n < :list", "operand type: L"), ("n = n", "distinct"),
        ("n BETWEEN :2 AND :1", "upper bound to be"), ("n BETWEEN :1 AND :ab", "same data type"),
        ("size(n)", "not allowed"), ("SIZE(n) = :1", "function name"), ("contains(n)", "number of operands: 1"),
        ("attribute_exists(:1)", "document path"), ("attribute_type(n, :ab)", "type: ab"),
        ("if_not_exists(n, :1) = :1", "not allowed"), ("n IN (:big,:big,:big,:big,:big,:big,:big)", "2 MB"),
    ])
    func anInvalidConditionNamesItsFlaw(text: String, flaw: String) {
        #expect(failure { try condition(text) }.contains(flaw))
    }

    @Test func expressionsReachTheirLimitsAndNoFurther() throws {
        let cases = [
            ("", "NOT ", "n = :1", 299, "too many operators"), ("n = :1", " ", "", 4090, "size: 4097"),
            ("m", ".x", " = :1", 31, "levels: 33"), ("n IN (:1", ",:1", ")", 99, "operands: 101"),
        ]
        for (start, part, end, limit, flaw) in cases {
            let longest = try condition(start + String(repeating: part, count: limit) + end)
            #expect(try Condition(packed: longest.packed) == longest)
            #expect(failure { try condition(start + String(repeating: part, count: limit + 1) + end) }.contains(flaw))
        }
        #expect(failure { try condition(String(repeating: "(", count: 4096)) }.contains("<EOF>"))
        #expect(failure { try update("SET n = " + String(repeating: "(", count: 4000)) }.contains("nesting"))
    }

    @Test func anUpdateReadsTheItemAsItWas() throws {
        let cases: [(String, [String: Value?])] = try [
            ("SET n = s, s = n", ["n": text("abaaab"), "s": number(2)]),
            ("set n = (n - :3), q = if_not_exists(q, :1) + if_not_exists(n, z)", ["n": number(-1), "q": number(3)]),
            ("SET l = list_append(:list, if_not_exists(q, m.y))", ["l": list(9, 4, 5)]),
            ("SET l[9] = :1, l[7] = :2 REMOVE l[3]", ["l": list(1, 2, 3, 2, 1)]),
            ("REMOVE l[0], l[1], q, s SET l[2] = :1", ["l": list(1), "s": nil]),
            ("REMOVE m.y ADD m.x :2, m.z :1", ["m": map(["x": number(3), "z": number(1)])]),
            ("ADD ns :set, q :set", ["ns": numberSet(1, 2, 3), "q": numberSet(2, 3)]),
            ("DELETE ns :set, q :set", ["ns": numberSet(1)]), ("DELETE ns :all", ["ns": nil]),
            ("SET q = :deep", ["q": nested(32)]),
        ]
        for (text, changes) in cases {
            var expected = try sample()
            for (name, value) in changes { expected[bytes(name)] = value }
            #expect(
                try ItemChange(.update(update(text)), key).apply(to: sample(), in: schema).item == expected, "\(text)")
        }
    }

    @Test(arguments: [
        ("SET n = :1 SET s = :1", "only be used once"), ("SET m.x = :1, n = :1 REMOVE m", "overlap"),
        ("REMOVE m.x, m[0]", "conflict"), ("SET n = n + n + n", "Syntax"), ("ADD n n", "Syntax"),
        ("ADD l :list", "operand type: L"), ("DELETE ns :1", "operand type: N"), ("SET n = size(l)", "not allowed"),
        ("SET n = q", "does not exist"), ("SET n = s + :1", "data type"), ("ADD n :set", "data type"),
        ("SET q.x = :1", "invalid for update"), ("REMOVE m[0]", "invalid for update"), ("REMOVE p", "part of the key"),
        ("SET m.x = :deep", "Nesting"), ("SET q = :big, z = :big", "size"),
        ("SET l = list_append(l, list_append(l, l))", "not allowed"),
    ])
    func anInvalidUpdateNamesItsFlaw(text: String, flaw: String) {
        #expect(failure { try ItemChange(.update(update(text)), key).apply(to: sample(), in: schema) }.contains(flaw))
    }

    @Test func anUpdateThatOnlyRemovesCreatesNoItem() throws {
        #expect(
            try ItemChange(.update(update("REMOVE m.x DELETE ns :set")), key).apply(to: nil, in: schema).item == nil)
        #expect(try ItemChange(.update(Update([])), key).apply(to: nil, in: schema).item == key)
    }

    @Test func aProjectionKeepsTheShapeOfWhatItFinds() throws {
        let projection = try Projection(parsing: bytes("l[2], m.y[1], l[0], l[7], s.x, q, n"), with: substitutions())
        #expect(
            try projection.apply(to: sample()) == item(["l": list(1, 3), "m": map(["y": list(5)]), "n": number(2)]))
    }

    @Test(arguments: ["= :x", "< :x", "<= :x", "> :x", ">= :x", "BETWEEN :x AND :y", "begins", "mirrored"])
    func aKeyConditionSelectsWhatTheSameFilterWould(test: String) throws {
        let values = [[0], [0, 0], [0, 1], [1], [1, 0], [1, 255], [255]].map { Value.binary(ByteBuffer(bytes: $0)) }
        let items = values.flatMap { a in values.map { item(["p": values[3], "a": a, "b": $0]) } }
        for (sort, start, name) in [(["a"], "", "a"), (["a", "b"], "", "a"), (["a", "b"], "a = :p AND ", "b")] {
            let schema = KeySchema(
                partition: [KeyAttribute("p", .binary)], sort: sort.map { KeyAttribute($0, .binary) })
            let term = ["begins": "begins_with(\(name), :x)", "mirrored": ":x < \(name)"][test] ?? "\(name) \(test)"
            for (place, value) in values.enumerated() {
                let given = item([":p": values[3], ":x": value, ":y": values[min(place + 2, 6)]])
                let filter = try Condition(
                    parsing: bytes("\(start)\(term) AND p = :p"), as: "", with: Substitutions(values: given))
                let range = try KeyCondition(filter).keys(in: schema).sort
                #expect(try items.map { range.contains(try schema.checkedKey(of: $0).sort) } == items.map(filter.holds))
            }
        }
    }
}
