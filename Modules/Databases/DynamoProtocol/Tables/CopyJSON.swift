import JSONText
import StateMachines
import TableEngine
import TableItems

/// Converts the rows of a snapshot into the JSON of backups and exports.
package enum CopyJSON {
    /// Returns the members of the replies to `DescribeTable`, `DescribeTimeToLive` and `ListTagsOfResource` in one
    /// object. It has no sizes, so it changes only with the definition.
    package static func definition(packed: ByteBuffer) throws -> [UInt8] {
        let table = try Table(packed: packed).with(origin: nil)
        var json = JSONWriter(escaping: .letters)
        try json.object { json in
            try TableDescription(table, sizes: nil, region: "us-east-1").write(as: "Table", to: &json)
            ExpiryCalls.writeDescription(of: table, to: &json)
            try TagCalls.writeTags(of: table, to: &json)
        }
        return json.bytes
    }

    package static func item(packed: ByteBuffer) throws(DecodingFailure) -> [UInt8] {
        let item = try Item(packed: packed)
        var json = JSONWriter(escaping: .letters, capacity: packed.readableBytes + 64)
        json.write(item)
        return json.bytes
    }
}
