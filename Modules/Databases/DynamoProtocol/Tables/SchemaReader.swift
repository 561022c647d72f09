import TableItems

/// Reads keys and indexes, whose attributes get their types from `AttributeDefinitions`.
struct SchemaReader: Sendable {
    private var definitions: [KeyAttribute] = []

    init(_ list: Parameter?) throws(TableError) {
        for entry in try list?.list(0...256) ?? [] {
            let given: Parameters = try entry.members()
            let name: String = try given.required("AttributeName").attributeName()
            let kind: KeyAttribute.Kind = try given.required("AttributeType").choice(
                among: [KeyAttribute.Kind.binary, .number, .string], by: \.rawValue)
            guard definition(of: name) == nil else {
                throw .parameter("Cannot have two attributes with the same name. Duplicate AttributeName: \(name)")
            }
            definitions.append(KeyAttribute(name, kind))
        }
    }

    /// Creates a reader that knows the attributes of a table's keys.
    init(of schema: TableSchema) { definitions = schema.keyAttributes }

    private func definition(of name: String) -> KeyAttribute? { definitions.first { $0.name.isSpelled(as: name) } }

    /// Reads a `KeySchema`. Each part of that of a global index can have four attributes.
    func key(_ owner: Parameters, isGlobal: Bool = false) throws(TableError) -> KeySchema {
        let limit: Int = isGlobal ? KeySchema.attributeLimit : 1
        var elements: [(name: String, isHash: Bool)] = []
        for entry in try owner.required("KeySchema").list(1...2 * limit) {
            let given: Parameters = try entry.members()
            let name: String = try given.required("AttributeName").attributeName()
            let isHash: Bool = try given.required("KeyType").choice(["HASH": true, "RANGE": false])
            guard !elements.contains(where: { $0.name.isSpelled(as: name) }) else {
                throw .validation("Invalid KeySchema: Two of its elements have the same name: \(name)")
            }
            elements.append((name, isHash))
        }
        let count: Int = elements.prefix(limit).prefix(while: \.isHash).count
        guard count > 0 else {
            throw .validation("Invalid KeySchema: The first KeySchemaElement is not a HASH key type")
        }
        guard !elements[count...].contains(where: \.isHash), elements.count - count <= limit else {
            throw .validation("Invalid KeySchema: It can have at most \(limit) HASH and then \(limit) RANGE key types")
        }
        let attributes: [KeyAttribute] = elements.compactMap { definition(of: $0.name) }
        guard attributes.count == elements.count else {
            throw .parameter(
                "Some index key attributes are not defined in AttributeDefinitions. "
                    + "Keys: [\(elements.map(\.name).joined(separator: ", "))], "
                    + "AttributeDefinitions: [\(definitions.map(\.name).joined(separator: ", "))]")
        }
        return KeySchema(partition: Array(attributes[..<count]), sort: Array(attributes[count...]))
    }

    func index(_ given: Parameters, isGlobal: Bool) throws(TableError) -> IndexSchema {
        try IndexSchema(
            name: given.required("IndexName").resourceName(), key: key(given, isGlobal: isGlobal), isGlobal: isGlobal,
            projected: projected(given.required("Projection").members()))
    }

    private func projected(_ given: Parameters) throws(TableError) -> [String]? {
        guard let type = try given["ProjectionType"]?.choice(among: ["ALL", "INCLUDE", "KEYS_ONLY"], by: { $0 }) else {
            throw .parameter("Unknown ProjectionType: null")
        }
        var names: [String] = []
        for entry in try given["NonKeyAttributes"]?.list(1...20) ?? [] {
            let name: String = try entry.attributeName()
            guard !names.contains(where: name.isSpelled) else {
                throw .parameter("Duplicate element in NonKeyAttributes: \(name)")
            }
            names.append(name)
        }
        guard names.isEmpty != (type == "INCLUDE") else {
            throw .parameter(
                "ProjectionType is \(type), but NonKeyAttributes is \(names.isEmpty ? "not " : "")specified")
        }
        return type == "ALL" ? nil : names
    }

    /// Throws unless the indexes fit their table, and the definitions fit the keys that it has, or had before.
    /// An update may have further definitions: Terraform sends those of all new indexes with each one.
    func check(_ schema: TableSchema, former: [KeyAttribute]? = nil) throws(TableError) {
        for (place, index) in schema.indexes.enumerated() {
            guard !schema.indexes[..<place].contains(where: { $0.name == index.name }) else {
                throw .parameter("Duplicate index name: \(index.name)")
            }
            if !index.isGlobal { try check(local: index, of: schema.key) }
        }
        guard schema.indexes.reduce(0, { $0 + ($1.projected?.count ?? 0) }) <= 100 else {
            throw .parameter("The number of NonKeyAttributes of all indexes exceeds the limit of 100")
        }
        let used: [KeyAttribute] = (former ?? []) + schema.keyAttributes
        for definition in definitions {
            guard let known = used.first(where: { $0.name.isSpelled(as: definition.name) }) else {
                guard former == nil else { continue }
                throw .parameter(
                    "Number of attributes in KeySchema does not exactly match number of attributes defined in "
                        + "AttributeDefinitions: \(definition.name) is not used")
            }
            guard known.kind == definition.kind else {
                throw .parameter("Attributes cannot be redefined: \(known.name) has the type \(known.valueKind)")
            }
        }
    }

    private func check(local index: IndexSchema, of key: KeySchema) throws(TableError) {
        guard !key.sort.isEmpty, !index.key.sort.isEmpty else {
            throw .parameter(
                "\(key.sort.isEmpty ? "Table" : "Index") KeySchema does not have a range key, which is required when "
                    + "specifying a LocalSecondaryIndex")
        }
        guard index.key.names[0].isSpelled(as: key.names[0]) else {
            throw .parameter(
                "Index KeySchema does not have the same leading hash key as table KeySchema for index: \(index.name)")
        }
    }
}

extension IndexSchema {
    /// The members that list indexes, and whether those are global.
    static let lists: KeyValuePairs<String, Bool> = ["LocalSecondaryIndexes": false, "GlobalSecondaryIndexes": true]
}

extension TableSchema {
    /// The attributes of all its keys, each once.
    var keyAttributes: [KeyAttribute] {
        indexes.flatMap(\.key.attributes).reduce(into: key.attributes) { all, next in
            if !all.contains(where: { $0.name.isSpelled(as: next.name) }) { all.append(next) }
        }
    }
}
