import JSONText
import TableEngine
import TableItems

/// The operations on the time to live of a table's items.
enum ExpiryCalls {
    static func update(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let wanted: Parameters = try given.required("TimeToLiveSpecification").members()
        let attribute: String = try wanted.required("AttributeName").attributeName()
        let isEnabled: Bool = try wanted.required("Enabled").flag()
        return Translation(editing: try given.tableName()) { table, _ throws(TableError) in
            if let current = table.schema.expiry?.attribute, !current.isSpelled(as: attribute) {
                throw .validation(
                    "TimeToLive is active on a different AttributeName: current AttributeName is \(current)")
            }
            guard isEnabled == (table.schema.expiry == nil) else {
                throw .validation("TimeToLive is already \(isEnabled ? "enabled" : "disabled")")
            }
            table.schema.expiry = isEnabled ? ExpirySchema(attribute: attribute) : nil
        } reply: { _, _, json in
            json.object("TimeToLiveSpecification") { json in
                json.write("AttributeName", attribute)
                json.write("Enabled", literal: isEnabled)
            }
        }
    }

    static func describe(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        Translation(describing: try given.tableName()) { table, _, json in writeDescription(of: table, to: &json) }
    }

    static func writeDescription(of table: Table, to json: inout JSONWriter) {
        json.object("TimeToLiveDescription") { json in
            // It holds for all items at once, although the older ones are still being found.
            json.write("TimeToLiveStatus", table.schema.expiry == nil ? "DISABLED" : "ENABLED")
            json.write("AttributeName", table.schema.expiry?.attribute)
        }
    }
}
