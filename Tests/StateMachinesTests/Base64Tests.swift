import Foundation
import StateMachines
import Testing

@Suite struct Base64Tests {
    @Test func `the standard form agrees with Foundation`() {
        for count in 0..<70 {
            let bytes = ByteBuffer(bytes: (0..<count).map { UInt8(truncatingIfNeeded: $0 * 37 + count) })
            let text = bytes.withUnsafeReadableBytes { Data($0).base64EncodedString() }
            var appended = Array("a:".utf8)
            Base64.standard.append(bytes, to: &appended)
            #expect(appended == Array("a:\(text)".utf8))
            #expect(Base64.standard.encode(bytes) == text)
            #expect(Base64.standard.decode(ByteBuffer(string: text)) == bytes)
        }
    }

    @Test func `the standard form needs its padding and its alphabet, and ignores the bits after the last byte`() {
        for text in ["Z", "Zg", "Zm8", "Zg=", "Z===", "====", "Z=g=", "Zg==Zg==", "Zm 8", "-_8="] {
            #expect(Base64.standard.decode(text) == nil, "\(text)")
        }
        #expect(Base64.standard.decode("Zh==") == ByteBuffer(string: "f"))
    }

    @Test func `base64url gives the texts of RFC 4648 without padding, and accepts no others`() {
        let pairs = [
            ("", ""), ("f", "Zg"), ("fo", "Zm8"), ("foo", "Zm9v"), ("foob", "Zm9vYg"), ("fooba", "Zm9vYmE"),
            ("foobar", "Zm9vYmFy"),
        ]
        for (bytes, text) in pairs {
            #expect(Base64.url.encode(ByteBuffer(string: bytes)) == text)
            #expect(Base64.url.decode(text) == ByteBuffer(string: bytes))
        }
        #expect(Base64.url.encode(ByteBuffer(bytes: [0xfb, 0xff])) == "-_8")
        for text in ["Z", "Zm9vY", "Zh", "Zm9", "Zm9=", "Zg==", "Zm 8", "+/8", "é"] {
            #expect(Base64.url.decode(text) == nil, "\(text)")
        }
    }

    @Test func `any bytes survive base64url, and every accepted text is the encoding of its bytes`() {
        var generator = SeededGenerator(seed: 3)
        for _ in 0..<2_000 {
            let bytes = ByteBuffer(
                bytes: (0..<generator.below(40)).map { _ in UInt8.random(in: 0...255, using: &generator) })
            var text = Array(Base64.url.encode(bytes).utf8)
            #expect(Base64.url.decode(String(decoding: text, as: UTF8.self)) == bytes)
            guard !text.isEmpty else { continue }
            text[Int(generator.below(UInt64(text.count)))] = UInt8(generator.below(128))
            let changed = String(decoding: text, as: UTF8.self)
            if let decoded = Base64.url.decode(changed) {
                #expect(Base64.url.encode(decoded) == changed)
            }
        }
    }
}
