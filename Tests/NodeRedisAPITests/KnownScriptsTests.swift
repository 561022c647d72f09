import NIOCore
import Testing

@testable import NodeRedisAPI

@Suite struct KnownScriptsTests {
    @Test func `a full cache forgets its oldest scripts, and counts each once`() {
        let cache = KnownScripts()
        let source = ByteBuffer(repeating: 0, count: KnownScripts.byteLimit / 4)
        for digest in ["a", "b", "b", "b", "c", "d"] { cache.insert(source, as: digest) }
        #expect(["a", "b", "c", "d"].filter { cache.source(of: $0) != nil } == ["b", "c", "d"])
    }
}
