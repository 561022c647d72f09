import ClusterSecrets
import Testing

@Suite struct SecretFileTests {
    private let first = String(repeating: "0a", count: 32)
    private let second = String(repeating: "FF", count: 32)

    private func file(_ text: String) -> SmallFile { SmallFile(path: "file", bytes: Array(text.utf8)) }

    @Test func `a file may have been through an editor`() throws {
        let secrets = try ClusterSecret.all(in: file("\u{FEFF}\(first)\r\n\r\n  \(second)\t\n\(first)"))
        #expect(secrets.map(\.line) == [first, second.lowercased()])
    }

    @Test func `a file that is not secrets is refused, and is not quoted`() {
        let five = (0..<5).map { _ in ClusterSecret().line }.joined(separator: "\n")
        for text in [
            "", "\n", "password", String(first.dropLast()), first + "0", "\(first)\n\(second.dropLast())G", five,
        ] {
            let failure = #expect(throws: SecretFailure.self) { try ClusterSecret.all(in: file(text)) }
            #expect(failure?.description.contains(/password|0a0a|FFFF/) == false)
        }
    }

    @Test func `a secret or a token in place of a path is not quoted`() {
        for path in [first, TokenText.random()] {
            let failure = #expect(throws: SecretFailure.self) { try SmallFile(reading: path) }
            #expect(failure?.description.contains(path.suffix(8)) == false)
        }
    }

    @Test func `what is not a small file is refused`() {
        #expect(throws: SecretFailure("/ is not a regular file")) { try SmallFile(reading: "/") }
        #expect(throws: SecretFailure("/dev/zero is larger than 1 MiB")) {
            try SmallFile(reading: "/dev/zero", allowsPipe: true)
        }
    }

    @Test func `a secret is not printed`() {
        var text = ""
        dump(ClusterSecret(), to: &text)
        #expect(!(text + "\(ClusterSecret())").contains(/[0-9]/))
    }

    @Test func `a file of a token has exactly one`() throws {
        let token = TokenText.random()
        #expect(try TokenText.only(in: file(" \(token)\r\n")).elementsEqual(token.utf8))
        for text in ["", first, String(token.dropLast()), "\(token)\n\(token)"] {
            #expect(throws: SecretFailure.self) { try TokenText.only(in: file(text)) }
        }
    }
}
