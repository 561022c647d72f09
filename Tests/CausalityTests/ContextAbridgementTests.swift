import StateMachines
import Testing

@testable import Causality

@Suite struct ContextAbridgementTests {
    private static let key = ByteBuffer(string: "cart")

    /// Returns the copies of a key that is overwritten after each crash of one of three coordinators.
    private static func copies(crashes: UInt64) -> [Object] {
        var object = Object()
        return (1...crashes).map { epoch in
            let coordinator = actor((["a", "b", "c"] as [Character])[Int(epoch % 3)], epoch: epoch << 20)
            object.write(.text("\(epoch)"), timestamp: .zero, seeing: .everythingHere, as: coordinator)
            return object
        }
    }

    @Test func `a context within the limit is complete`() throws {
        let object = try #require(Self.copies(crashes: 48).last)
        #expect(ContextAbridgement.headers.context(of: object) == object.context)
    }

    @Test func `after 1,000 crashes, two tokens fit into 3 KiB, and replace exactly what was read`() throws {
        var object = try #require(Self.copies(crashes: 1000).last)
        object.write("sibling", seeing: .seen(CausalContext()), as: "a")
        let seen = ContextAbridgement.headers.context(of: object)
        #expect(2 * ContextToken(seen, key: Self.key).text.utf8.count < 3072 && object.context.descends(from: seen))
        #expect(Precondition.unchanged(since: seen).holds(for: object, at: 0))
        object.write("unread", seeing: .seen(CausalContext()), as: "a")
        #expect(!Precondition.unchanged(since: seen).holds(for: object, at: 0))
        object.write("merged", seeing: .seen(seen), as: "b")
        #expect(object.values == ["unread", "merged"])
    }

    @Test func `a sibling beyond a gap in its actor's dots stays in the context`() throws {
        var object = try #require(Self.copies(crashes: 100).last)
        let dot = Dot(actor: actor("z", epoch: 1), counter: 5)
        object.merge(
            Object(
                context: CausalContext([dot]), siblings: [Sibling(dot: dot, timestamp: .zero, content: .text("late"))]))
        #expect(ContextAbridgement.headers.context(of: object).contains(dot))
    }

    @Test func `a stale coordinator replaces a recent value at once, and an older one at the next merge`() throws {
        let copies = Self.copies(crashes: 1000)
        let seen = ContextAbridgement.headers.context(of: copies[999])
        var (recent, old) = (copies[960], copies[10])
        recent.write("new", seeing: .seen(seen), as: "z")
        old.write("new", seeing: .seen(seen), as: "z")
        #expect(recent.values == ["new"] && old.values == ["11", "new"] && old.merged(copies[999]).values == ["new"])
    }

    @Test func `the context of a client that only writes stays bounded, and replaces its last write`() {
        var (object, seen) = (Object(), CausalContext())
        object.write("other", seeing: .everythingHere, as: "a")
        for epoch in (1...200 as ClosedRange<UInt64>).reversed() {
            let dot = object.write(.text("own"), timestamp: .zero, seeing: .seen(seen), as: actor("a", epoch: epoch))
            seen = ContextAbridgement.headers.context(following: dot, seeing: .seen(seen))
            #expect(seen.entryCount <= 48 && object.values.sorted() == ["other", "own"])
        }
    }
}
