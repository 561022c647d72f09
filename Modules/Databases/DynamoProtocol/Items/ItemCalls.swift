import JSONText
import TableEngine
import TableItems

/// The operations on one item.
enum ItemCalls {
    static func get(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let (table, usage): (String, Usage) = try (given.tableName(), Usage(given))
        let read: ItemRead = try ItemRead(
            table: 0, key: given.required("Key").item(), projection: ItemRead.projection(given),
            rate: Usage.readRate(given))
        return Translation([DynamoCall.Access(table: table, reads: true)]) { tables throws(TableError) in
            [.get([try read.address(in: tables)])]
        } reply: { tables, results, json in
            var usage: Usage = usage
            json.write("Item", try read.item(ItemRead.items(in: results[0])[0], in: tables, usage: &usage))
            usage.write(for: tables[0], to: &json)
        }
    }

    static func put(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        try write(.put, given, from: origin)
    }

    static func update(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        try write(.update, given, from: origin)
    }

    static func delete(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        try write(.delete, given, from: origin)
    }

    private static func write(_ kind: ItemWrite.Kind, _ given: Parameters, from origin: DynamoCall.Origin)
        throws(TableError) -> Translation
    {
        let (table, usage): (String, Usage) = try (given.tableName(), Usage(given))
        var write: ItemWrite = try ItemWrite(kind, given, usage: usage)
        write.change.returned =
            try given["ReturnValues"]?.choice([
                "ALL_NEW": .allNew, "UPDATED_OLD": .updatedOld, "ALL_OLD": .allOld, "NONE": .nothing,
                "UPDATED_NEW": .updatedNew,
            ]) ?? .nothing
        guard kind == .update || write.change.returned == .nothing || write.change.returned == .allOld else {
            throw .validation("ReturnValues can only be ALL_OLD or NONE")
        }
        let name: RequestName? = origin.names(of: kind.rawValue, given)?[0]
        return Translation([write.access(to: table)]) { [write] tables throws(TableError) in
            [.write([try write.step(in: tables)], name: name)]
        } reply: { [write] tables, results, json in
            let report: ChangeReport = try ItemWrite.report(in: results[0])
            if report.values != Item() { json.write("Attributes", report.values) }
            var usage: Usage = usage
            usage.add(report, in: tables[0])
            usage.write(for: tables[0], written: write.change.attributes, to: &json)
        }
    }
}
