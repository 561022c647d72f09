/// How a value is stored, by the byte that names its type.
enum ValueLayout: Equatable {
    case string
    /// A count, and then each item by itself.
    case counted(Extra? = nil)
    case packed(PackedNode.Encoding, hasExpiries: Bool = false)
    /// A count, and then packed nodes.
    case quicklist(PackedNode.Encoding)
    case stream(version: Int)
    case module
    case array

    /// What distinguishes the counted layouts of one kind.
    enum Extra {
        case scoreAsText, expiryBeforeField, expiryAfterField
    }

    /// The first version of the format in which Valkey has types of its own.
    static let valkeyVersion: Int = 80

    static func of(type: UInt8, version: Int) -> (RDBKind, ValueLayout)? {
        switch type {
        case 0: (.string, .string)
        case 1: (.list, .counted())
        case 2: (.set, .counted())
        case 3: (.sortedSet, .counted(.scoreAsText))
        case 4: (.hash, .counted())
        case 5: (.sortedSet, .counted())
        case 7: (.module, .module)
        case 9: (.hash, .packed(.zipmap))
        case 10: (.list, .packed(.ziplist))
        case 11: (.set, .packed(.intset))
        case 12: (.sortedSet, .packed(.ziplist))
        case 13: (.hash, .packed(.ziplist))
        case 14: (.list, .quicklist(.ziplist))
        case 15: (.stream, .stream(version: 1))
        case 16: (.hash, .packed(.listpack))
        case 17: (.sortedSet, .packed(.listpack))
        case 18: (.list, .quicklist(.listpack))
        case 19: (.stream, .stream(version: 2))
        case 20: (.set, .packed(.listpack))
        case 21: (.stream, .stream(version: 3))
        case _ where version >= valkeyVersion: type == 22 ? (.hash, .counted(.expiryAfterField)) : nil
        case 24: (.hash, .counted(.expiryBeforeField))
        case 25: (.hash, .packed(.listpack, hasExpiries: true))
        case 26: (.stream, .stream(version: 4))
        case 27: (.stream, .stream(version: 5))
        case 28: (.array, .array)
        default: nil
        }
    }
}
