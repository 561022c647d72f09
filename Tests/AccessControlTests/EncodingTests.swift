import StateMachines
import Testing

@testable import AccessControl

@Suite struct EncodingTests {
    /// A value, the bytes that it must have, and its codec.
    struct Sample: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let golden: [UInt8]
        let encoded: [UInt8]
        let isDecoded: Bool
        /// Decodes bytes, and encodes the value again. Returns `nil` if they are rejected.
        let recode: @Sendable ([UInt8]) -> [UInt8]?

        init<Value: Equatable & Sendable>(
            _ name: String, _ value: Value, _ golden: String,
            _ encode: @escaping @Sendable (Value, inout ByteBuffer) -> Void,
            _ decode: @escaping @Sendable (inout ByteBuffer) throws -> Value
        ) {
            @Sendable func bytes(of value: Value) -> [UInt8] {
                var buffer = ByteBuffer()
                encode(value, &buffer)
                return Array(buffer.readableBytesView)
            }
            (testDescription, self.golden, encoded) = (name, EncodingTests.bytes(golden), bytes(of: value))
            var buffer = ByteBuffer(bytes: self.golden)
            isDecoded = (try? decode(&buffer)) == value && buffer.readableBytes == 0
            recode = {
                var buffer = ByteBuffer(bytes: $0)
                return (try? decode(&buffer)).map(bytes)
            }
        }
    }

    private static func bytes(_ hexadecimal: String) -> [UInt8] {
        let digits = hexadecimal.compactMap(\.hexDigitValue)
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }

    private static func id(_ number: Int) -> String { "000000000000000\(number)" + String(repeating: "00", count: 24) }

    private static let token: AccessToken = AccessToken(
        id: AccessTokenID(number: 2), name: "a",
        grants: Grants(read: [ByteBuffer(string: "r/")], write: [ByteBuffer()]),
        created: 5, expires: 6)
    private static let tokenBytes: String = "\(id(2)) 0161 00 01 02722f 01 00 0000000000000005 0000000000000006"
    private static let otherBytes: String = "\(id(1)) 0162 01 00 00 0000000000000000 ffffffffffffffff"
    private static let ledger: AccessLedger = AccessLedger(
        plaintext: .forbidden, tokens: [AccessToken(1, name: "b", grants: Grants(isAdministrator: true)), token],
        revoked: [AccessTokenID(number: 4), AccessTokenID(number: 3)])
    private static let ledgerBytes: String = "02 02 \(tokenBytes) \(otherBytes) 02 \(id(3)) \(id(4))"
    private static let securityBytes: String = "02 0173 0174 01 0000000000000009 0170 01 0168 03727063 ac02"

    private static var security: MemberSecurity {
        var security = MemberSecurity(secrets: ["s", "t"], hasJoinedWithSecret: true)
        (security.certificateExpiry, security.fileProblem) = (9, "p")
        security.plaintextUsers = [PlaintextUser(host: "h", interface: "rpc", secondsAgo: 300)]
        return security
    }

    private static var signer: AccessToken {
        var grants = Grants()
        (grants.readTables, grants.writeTables) = (["t"], [""])
        return AccessToken(1, name: "b", grants: grants)
    }
    private static let signerBytes: String = "\(id(1)) 0162 02 00 00 01 0174 01 00 0000000000000000 ffffffffffffffff"
    private static let key: SealedKey = SealedKey(ByteBuffer(string: "x"), of: signer.id, with: Keyring("s")).resealed(
        with: Keyring("s", "t"))

    private static var worker: AccessToken {
        var grants = Grants()
        grants.channels = [ByteBuffer(string: "c")]
        return AccessToken(1, name: "b", grants: grants)
    }

    private static var answer: SecurityAnswer {
        SecurityAnswer(
            outcome: .unconfirmed, reason: "r", lagging: ["b"], ledger: AccessLedger(.allowed),
            survey: SecuritySurvey(secrets: [["s"], nil]))
    }

    private static func sample(_ name: String, _ command: SecurityCommand, _ golden: String) -> Sample {
        Sample(name, command, golden, { $0.encode(into: &$1) }, SecurityCommand.init(decoding:))
    }

    static let samples: [Sample] = [
        Sample("ledger", ledger, ledgerBytes, { $0.encode(into: &$1) }, AccessLedger.init(decoding:)),
        Sample(
            "file", StoredAccess(ledger, hasJoinedWithSecret: true), "01 01 \(ledgerBytes)", { $1 = $0.encoded },
            StoredAccess.init(decoding:)),
        Sample(
            "reply", LedgerReply(ledger, security: security), ledgerBytes + securityBytes, { $0.encode(into: &$1) },
            LedgerReply.init(decoding:)),
        Sample(
            "answer", answer, "02 0172 01 0162 010000 02 0161 01 01 0173 00 7fffffffffffffff 00 00 0162 00 04646f776e",
            { $0.encode(into: &$1) }, SecurityAnswer.init(decoding:)),
        Sample(
            "file with keys", StoredAccess(AccessLedger(plaintext: .forbidden, tokens: [signer], keys: [key])),
            "02 00 06 01 \(signerBytes) 00 01 \(id(1)) 02 0173 00 0178 0174 01 0178", { $1 = $0.encoded },
            StoredAccess.init(decoding:)),
        Sample(
            "file with channels", StoredAccess(AccessLedger(plaintext: .forbidden, tokens: [worker])),
            "03 00 02 01 \(id(1)) 0162 04 00 00 01 0163 0000000000000000 ffffffffffffffff 00", { $1 = $0.encoded },
            StoredAccess.init(decoding:)),
        sample("create a signer", .createSigner(signer, text: ByteBuffer(string: "x")), "06 \(signerBytes) 0178"),
        sample("report", .report, "01"),
        sample("create", .create(token), "02 \(tokenBytes)"),
        sample("revoke", .revoke(name: "a"), "03 0161"),
        sample("require", .require(isForced: true), "04 01"),
        sample("restore", .restore(ledger), "05 \(ledgerBytes)"),
    ]

    @Test(arguments: samples) func `a value has its golden bytes`(sample: Sample) {
        #expect(sample.encoded == sample.golden)
        #expect(sample.isDecoded)
    }

    @Test(arguments: samples) func `every truncation is rejected`(sample: Sample) {
        #expect(sample.golden.indices.filter { sample.recode(Array(sample.golden[..<$0])) != nil } == [])
    }

    /// The bytes may be longer than their value: a message can end with extension fields.
    @Test(arguments: samples) func `a mutation is rejected, or is the only encoding of another value`(sample: Sample) {
        for place in sample.golden.indices {
            for byte in [0, 1, 2, 3, 4, 5, 0x61, 0x63, 0x7f, 0x80, 0xff] as [UInt8] {
                var bytes = sample.golden
                bytes[place] = byte
                #expect(sample.recode(bytes).map(bytes.starts) != false, "\(byte) at \(place)")
            }
        }
    }

    @Test func `messages skip unknown extension fields, and the file has none`() {
        for sample in Self.samples where sample.testDescription != "ledger" {
            let expected = sample.testDescription.hasPrefix("file") ? nil : sample.golden
            #expect(sample.recode(sample.golden + [9, 0, 1, 7]) == expected, "\(sample.testDescription)")
        }
    }

    @Test func `grants beyond their limits are rejected`() {
        func isDecoded(prefixes: Int, of byteCount: Int) -> Bool {
            let grants = Grants(write: Array(repeating: ByteBuffer(repeating: 1, count: byteCount), count: prefixes))
            var buffer = AccessToken(1, grants: grants).encoded
            return (try? AccessToken(decoding: &buffer)) != nil
        }
        #expect(isDecoded(prefixes: 32, of: 256))
        #expect(!isDecoded(prefixes: 33, of: 1) && !isDecoded(prefixes: 1, of: 257))
    }

    @Test func `an identity is the bytes of its hash, and prints the first four`() {
        let hash = Array(0..<32 as Range<UInt8>)
        let id = hash.withUnsafeBytes { AccessTokenID(hash: $0) }
        var buffer = ByteBuffer()
        id.encode(into: &buffer)
        #expect(Array(buffer.readableBytesView) == hash)
        #expect(id.description == "00010203")
    }
}
