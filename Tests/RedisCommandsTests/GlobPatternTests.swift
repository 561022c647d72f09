import RedisCommands
import StateMachines
import Testing

@Suite struct GlobPatternTests {
    @Test(arguments: [
        ("*", "", true), ("a*c", "abcbc", true), ("a*c", "abcb", false), ("a?c", "ac", false), ("a", "ab", false),
        ("[a-c]x", "bx", true), ("[c-a]", "b", true), ("[^a]", "a", false), ("[^a]", "b", true), ("\\*", "*", true),
        ("\\*", "a", false), ("[\\]]", "]", true), ("*b*b", "abab", true), ("[ab", "b", true), ("a\\", "a\\", true),
        (String(repeating: "*a", count: 100) + "b", String(repeating: "a", count: 400), false),
    ])
    func `a pattern matches like a glob`(pattern: String, key: String, matches: Bool) {
        #expect(GlobPattern(Array(pattern.utf8))?.matches(ByteBuffer(string: key)) == matches)
    }
}
