import NIOCore
import RedisCommands

/// The syntax of a command on one line: words between blanks, with quotes and escapes as in `redis-cli`.
enum InlineCommand {
    /// Returns the words of a line, or `nil` if a quote is not closed, or is followed by more of its word.
    static func words(of line: [UInt8]) -> [ByteBuffer]? {
        var rest = line[...]
        var words: [ByteBuffer] = []
        while true {
            rest = rest.drop(while: isBlank)
            guard !rest.isEmpty else { return words }
            var word: [UInt8] = []
            while let byte = rest.popFirst(), !isBlank(byte) {
                if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'") {
                    guard read(upTo: byte, from: &rest, into: &word), rest.first.map(isBlank) ?? true else {
                        return nil
                    }
                } else {
                    word.append(byte)
                }
            }
            words.append(ByteBuffer(bytes: word))
        }
    }

    /// Returns whether the words are a line of an HTTP request. A web page can make a browser send one to any port,
    /// with commands in its body.
    ///
    /// Redis looks for `POST` and `Host:`. That leaves the request line, which is a valid command if the page chooses
    /// the method: `SET /key HTTP/1.1`.
    static func isHTTP(_ words: [ByteBuffer]) -> Bool {
        guard let name = words.first?.keyword else { return false }
        return name == "post" || name == "host:" || words.last?.readableBytesView.starts(with: "HTTP/1.".utf8) == true
    }

    /// Reads the rest of a quoted string. Returns `false` if the line ends first.
    private static func read(upTo quote: UInt8, from rest: inout ArraySlice<UInt8>, into word: inout [UInt8]) -> Bool {
        while let byte = rest.popFirst() {
            if byte == quote { return true }
            // Between single quotes, only the quote itself can be escaped.
            let isEscape = byte == UInt8(ascii: "\\") && (quote == UInt8(ascii: "\"") || rest.first == quote)
            word.append(isEscape ? readEscape(from: &rest) ?? byte : byte)
        }
        return false
    }

    private static func readEscape(from rest: inout ArraySlice<UInt8>) -> UInt8? {
        guard let letter = rest.popFirst() else { return nil }
        switch Unicode.Scalar(letter) {
        case "n": return .lineFeed
        case "r": return .carriageReturn
        case "t": return 9
        case "b": return 8
        case "a": return 7
        case "x":
            let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
            guard digits.count == 2 else { return letter }
            rest = rest.dropFirst(2)
            return UInt8(digits[0] * 16 + digits[1])
        default: return letter
        }
    }

    private static func isBlank(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: " ") || (9...13).contains(byte)
    }
}
