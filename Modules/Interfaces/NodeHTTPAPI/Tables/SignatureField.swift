import AccessControl
import HTTPServing
import NIOHTTP1
import NodeGate
import StateMachines

/// The field `Authorization` of a request with AWS's Signature Version 4.
struct SignatureField {
    private static let skewMilliseconds: UInt64 = 15 * 60_000
    private static let byteLimit: Int = 4096

    /// The access key ID, the day, the region, the service and `aws4_request`.
    private var credential: [Substring] = []
    private var signedNames: Substring = ""
    private var code: Substring = ""

    /// Returns `nil` if the field has another scheme.
    init?(_ field: String) {
        guard field.utf8.starts(with: RequestSignature.algorithm.utf8) else { return nil }
        guard field.utf8.count <= Self.byteLimit else { return }
        for part in field.utf8.split(whereSeparator: { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: " ") }) {
            guard let mark = part.firstIndex(of: UInt8(ascii: "=")) else { continue }
            let value: Substring.UTF8View = part[mark...].dropFirst()
            switch Substring(part[..<mark]) {
            case "Credential":
                credential = value.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
                    Substring($0)
                }
            case "SignedHeaders": signedNames = Substring(value)
            case "Signature": code = Substring(value)
            default: break
            }
        }
    }

    /// The region, if it can be part of an ARN.
    var region: String? {
        guard credential.count == 5, (1...64).contains(credential[2].utf8.count),
            credential[2].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })
        else { return nil }
        return String(credential[2])
    }

    /// Returns what a `POST /` with these fields claims, if it is fresh at a time in milliseconds since 1970.
    func signature(of fields: HTTPHeaders, at now: UInt64) throws(SignatureRefusal) -> RequestSignature {
        guard credential.count == 5, !signedNames.isEmpty, !code.isEmpty else {
            throw .incomplete(
                "Authorization needs SignedHeaders, Signature and Credential=KEY/DAY/REGION/dynamodb/aws4_request")
        }
        let names: [Substring] = signedNames.split(separator: ";")
        guard names.contains("host"), names.contains("x-amz-target"), zip(names, names.dropFirst()).allSatisfy(<),
            signedNames == signedNames.lowercased()
        else { throw .incomplete("SignedHeaders must be sorted and in lower case, and include host and x-amz-target") }
        let time: String = Self.value(of: "x-amz-date", in: fields)
        try Self.check(time, at: now)
        guard credential[1] == time.prefix(8), credential[3] == "dynamodb", credential[4] == "aws4_request" else {
            throw .invalid("Credential should be scoped to the day of X-Amz-Date, and to dynamodb/aws4_request")
        }
        let lines: String = names.map { "\($0):\(Self.value(of: $0, in: fields))\n" }.joined()
        return RequestSignature(
            accessKeyID: credential[0], time: time, scope: credential.dropFirst().map { String($0) },
            canonicalHead: "POST\n/\n\n\(lines)\n\(signedNames)\n", code: code)
    }

    private static func value(of name: Substring, in fields: HTTPHeaders) -> String {
        fields[String(name)].map { line in
            line.utf8.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }.map { Substring($0) }.joined(
                separator: " ")
        }.joined(separator: ",")
    }

    private static func check(_ time: String, at now: UInt64) throws(SignatureRefusal) {
        var bytes: [UInt8] = Array(time.utf8.prefix(17))
        for (place, mark) in zip([13, 11, 6, 4], "::--".utf8) where place < bytes.count {
            bytes.insert(mark, at: place)
        }
        guard let signed = Timestamp.milliseconds(rfc3339: String(decoding: bytes, as: UTF8.self)) else {
            throw .incomplete("A signed request needs X-Amz-Date, with a time such as 20261231T235959Z")
        }
        guard max(signed, now) - min(signed, now) > skewMilliseconds else { return }
        // SDKs correct their clock if they find these first words.
        let verdict: String = signed < now ? "Signature expired" : "Signature not yet current"
        throw .invalid(
            "\(verdict): \(time) is more than 15 minutes from the cluster's time, \(Timestamp(milliseconds: now).rfc3339)"
        )
    }
}
