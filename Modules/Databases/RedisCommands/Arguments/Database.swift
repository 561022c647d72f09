import Coordinator
import StateMachines

/// One of the numbered key spaces of Redis, at the shared port.
///
/// The keys of database N are stored with the prefix `0xFF` `db` N `/`, which no text in UTF-8 begins with. Database 0
/// has all other keys of the cluster, under their own names.
package struct Database: Equatable, Sendable {
    package static let count = 16
    package static var zero: Database { Database(number: 0) }

    private static let mark: UInt8 = 0xFF
    private static let prefixes = (0..<count).map { number in
        ByteBuffer(bytes: number == 0 ? [] : [mark] + Array("db\(number)/".utf8))
    }

    package let number: Int

    package init(number: Int) {
        self.number = number
    }

    /// The bytes before the name in each key.
    package var prefix: ByteBuffer { Self.prefixes[number] }

    /// Returns the database that has a key of the cluster.
    package static func of(_ key: ByteBuffer) -> Database {
        guard key.getInteger(at: key.readerIndex) == mark else { return .zero }
        return Database(number: prefixes.lastIndex { key.readableBytesView.starts(with: $0.readableBytesView) } ?? 0)
    }

    /// Returns the key of the cluster that a client of this database means.
    package func key(named name: ByteBuffer) throws(CommandError) -> ByteBuffer {
        let limit = RequestLimits.keyBytes - (number == 0 ? 0 : prefix.readableBytes)
        guard (1...limit).contains(name.readableBytes) else {
            throw CommandError.refused("a key must have 1 to \(limit) bytes")
        }
        guard number == 0 else {
            var key = prefix
            key.writeImmutableBuffer(name)
            return key
        }
        let owner = Self.of(name).number
        guard owner == 0 else {
            throw CommandError.refused(
                "keys that begin with \\xffdb\(owner)/ are those of database \(owner): select that")
        }
        return name
    }

    /// Returns the name by which clients know a key of this database.
    package func name(of key: ByteBuffer) -> ByteBuffer {
        var name = key
        name.moveReaderIndex(forwardBy: prefix.readableBytes)
        return name
    }
}
