import CommandSupport
import RedisCommands
import StateMachines

/// Reads the whole keys that a damaged database has left.
package struct DatabaseRest {
    private static let nameLimit: Int = 1000

    package let database: AtomicDatabase
    /// The ID of a `pinRest`.
    package let pin: UInt64

    package init(database: AtomicDatabase, pin: UInt64) {
        self.database = database
        self.pin = pin
    }

    /// Passes encoded `KeyPart`s, and returns a sentence for each gap.
    package func read(prefix: ByteBuffer = ByteBuffer(), _ body: (ByteBuffer) async throws -> Void) async throws
        -> [String]
    {
        var gaps: [String] = []
        var furtherCount = 0
        var lacksNames = false
        try await database.read(.readRest, from: pin, prefix: prefix) { answer in
            var rest = answer.bytes
            var whole = ByteBuffer()
            if rest.readInteger(as: UInt8.self) == 1 { lacksNames = true }
            while rest.readableBytes > 0 {
                let part = try KeyPart(decoding: &rest)
                if !part.items.isEmpty {
                    part.encode(into: &whole)
                } else if gaps.count < Self.nameLimit {
                    gaps.append("the value of \(Key(bytes: part.name).quoted), or a part of it")
                } else {
                    furtherCount += 1
                }
            }
            try await body(whole)
            return true
        }
        if furtherCount > 0 { gaps.append("the values of \(Quantity.keys(furtherCount)) more") }
        if lacksNames { gaps.append("an unknown number of keys, with their names") }
        return gaps.map { "\(database.name) has lost \($0)" }
    }
}
