import StateMachines

/// What a write has to know about its table. The catalogue replaces each ID that is 0 by a random one.
package struct TableSchema: Equatable, Sendable {
    package var id: UInt64 = 0
    package let name: String
    package let key: KeySchema
    package var indexes: [IndexSchema]
    package var expiry: ExpirySchema?
    package var stream: StreamSchema?
    /// The catalogue sets it, and it never changes.
    package var sharding: Sharding = .standard

    package init(name: String, key: KeySchema, indexes: [IndexSchema] = []) {
        (self.name, self.key, self.indexes) = (name, key, indexes)
    }

    /// The stream for which writes leave notes.
    package var enabledStream: StreamSchema? { stream?.isEnabled == true ? stream : nil }
}

package struct IndexSchema: Equatable, Sendable {
    package var id: UInt64 = 0
    package let name: String
    package let key: KeySchema
    package let isGlobal: Bool
    /// The attributes that an entry has besides the keys; `nil` for all.
    package let projected: [String]?

    package init(name: String, key: KeySchema, isGlobal: Bool, projected: [String]?) {
        (self.name, self.key, self.isGlobal, self.projected) = (name, key, isGlobal, projected)
    }
}

/// The time to live of a table's items.
package struct ExpirySchema: Equatable, Sendable {
    package var id: UInt64 = 0
    package let attribute: String

    package init(attribute: String) {
        self.attribute = attribute
    }
}

/// The attributes of the two parts of a key. Only in a global index can a part have more than one.
package struct KeySchema: Equatable, Sendable {
    package static let attributeLimit: Int = 4

    /// It is never empty.
    package let partition: [KeyAttribute]
    package let sort: [KeyAttribute]

    package init(partition: [KeyAttribute], sort: [KeyAttribute]) {
        (self.partition, self.sort) = (partition, sort)
    }

    package init(partition: KeyAttribute, sort: KeyAttribute? = nil) {
        self.init(partition: [partition], sort: sort.map { [$0] } ?? [])
    }
}

package struct KeyAttribute: Equatable, Sendable {
    package enum Kind: String, Sendable {
        case string = "S"
        case number = "N"
        case binary = "B"
    }

    package let name: String
    package let kind: Kind

    package init(_ name: String, _ kind: Kind) {
        (self.name, self.kind) = (name, kind)
    }
}

/// The key of an item in a table or an index. The order of its bytes is that of its values.
package struct ItemKey: Hashable, Sendable {
    package let partition: ByteBuffer
    /// Empty if there is no sort key.
    package let sort: ByteBuffer

    package init(partition: ByteBuffer, sort: ByteBuffer = ByteBuffer()) {
        (self.partition, self.sort) = (partition, sort)
    }
}
