import AccessControl
import StateMachines
import Testing

@Suite struct KeyScopeTests {
    /// Returns bytes, with `!` for 0xFF.
    private static func bytes(_ text: String) -> ByteBuffer {
        ByteBuffer(bytes: text.utf8.map { $0 == UInt8(ascii: "!") ? 0xFF : $0 })
    }

    private static let prefixes: [String] = [
        "", "a", "!", "!d", "!db", "!db1", "!db1/", "!db1/a", "!db10", "!db10/", "!db15/", "!db16", "!db16/", "!db0/",
        "!db01/", "!db2", "!x",
    ]
    /// Enough keys that a scope has all of another's if it has all of these.
    private static let keys: [String] = prefixes.flatMap { prefix in
        ["", "~", "/"].map { prefix + $0 }
    }
    private static let scopes: [(prefix: String, isOfZero: Bool, scope: KeyScope)] = prefixes.flatMap { prefix in
        (database(of: prefix) == 0 ? [false, true] : [false]).map {
            (prefix, $0, KeyScope(prefix: bytes(prefix), onlyInDatabaseZero: $0))
        }
    }

    private static func database(of key: String) -> Int { (1...15).first { key.hasPrefix("!db\($0)/") } ?? 0 }

    private static func keys(in scope: KeyScope) -> Set<String> { Set(keys.filter { scope.contains(bytes($0)) }) }

    @Test func `a scope has the keys with its prefix, and those of other databases only if it says so`() {
        for (prefix, isOfZero, scope) in Self.scopes {
            let expected = Self.keys.filter { $0.hasPrefix(prefix) && (!isOfZero || Self.database(of: $0) == 0) }
            #expect(Self.keys(in: scope) == Set(expected), "\(prefix) \(isOfZero)")
            let databases = Set(expected.map(Self.database))
            #expect(scope.database == (databases.count == 1 ? databases.first : nil), "\(prefix) \(isOfZero)")
        }
    }

    @Test func `a scope contains another exactly if it has all of its keys`() {
        for outer in Self.scopes {
            for inner in Self.scopes {
                let expected = Self.keys(in: outer.scope).isSuperset(of: Self.keys(in: inner.scope))
                #expect(outer.scope.contains(inner.scope) == expected, "\(outer) \(inner)")
            }
        }
    }

    @Test func `a member that takes the stored bytes for a prefix allows nothing beyond the scope`() {
        for (prefix, isOfZero, scope) in Self.scopes {
            #expect(KeyScope(stored: scope.stored) == scope)
            #expect(scope.contains(KeyScope(prefix: scope.stored)), "\(prefix) \(isOfZero)")
            if !isOfZero {
                #expect(scope.stored == Self.bytes(prefix), "the tokens of earlier releases keep their grants")
            }
        }
    }

    @Test func `the names of a database are stored like this`() {
        func stored(_ names: String, _ database: Int) -> ByteBuffer? {
            KeyScope(names: Self.bytes(names), inDatabase: database)?.stored
        }
        #expect(stored("", 0) == Self.bytes("\0only-database-0\0"))
        #expect(stored("!db1", 0) == Self.bytes("!db1\0only-database-0\0"))
        #expect(stored("a", 0) == Self.bytes("a"))
        #expect(stored("!db2/", 15) == Self.bytes("!db15/!db2/"))
        #expect(stored("!db1/", 0) == nil && stored("", 16) == nil)
    }
}
