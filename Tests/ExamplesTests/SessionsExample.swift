import Testing
import Toystore
import ToystoreSessions

@Suite("The example of ToystoreSessions", .timeLimit(.minutes(1)))
struct SessionsExample {
    private struct User: Codable, Equatable {
        var name: String
        var visits = 0
    }

    @Test("A session begins, changes and ends")
    func sessions() async throws {
        let store = try await ToystoreNode.start(.inMemory())
        // example: sessions
        let sessions = SessionCache(of: User.self, in: store, lifetime: .seconds(8 * 3600))
        let id = try await sessions.begin(User(name: "Ada"))  // id.rawValue goes into a cookie

        try await sessions.update(id) { $0.visits += 1 }
        let user = try await sessions.session(for: id)
        try await sessions.end(id)
        // end
        #expect(user == User(name: "Ada", visits: 1))
        #expect(try await sessions.session(for: id) == nil)
        #expect(try await sessions.update(id) { $0.visits += 1 } == nil)
        await store.stop()
    }
}
