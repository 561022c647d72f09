import CSystemZlib
import DynamoProtocol
import HTTPServing
import NIOCore
import NIOHTTP1
import NodeGate
import Synchronization

extension Reply.Field {
    static let amazonChecksum: Self = Self("x-amz-crc32")
    static let amazonRequestID: Self = Self("x-amzn-RequestId")
}

extension Reply {
    /// It begins at random, so that the IDs of different nodes differ.
    private static let lastRequestID: Atomic<UInt64> = Atomic(.random(in: 1 << 62..<1 << 63))

    init(dynamo reply: DynamoReply) {
        self.init(HTTPResponseStatus(statusCode: reply.status))
        body = reply.body
        let checksum: UInt32 = body.withUnsafeReadableBytes {
            toystore_crc32($0.bindMemory(to: UInt8.self).baseAddress, $0.count)
        }
        let id: UInt64 = Self.lastRequestID.wrappingAdd(1, ordering: .relaxed).newValue
        fields[.contentType] = "application/x-amz-json-1.0"
        fields[.amazonChecksum] = String(checksum)
        fields[.amazonRequestID] = String(id, radix: 32, uppercase: true)
    }
}

extension DynamoReply {
    init(fault: HTTPFault) {
        switch fault {
        case .noRoom: self = .overloaded
        case .stopping: self = DynamoReply(GateRefusal.stopping)
        default: self = DynamoReply(error: "ValidationException", fault.detail, status: fault.status.number)
        }
    }

    init(_ refusal: SignatureRefusal) {
        let remedy: String = "toystore token create NAME --aws prints keys"
        switch refusal {
        case .incomplete: self.init(error: "IncompleteSignatureException", "\(refusal)")
        case .invalid: self.init(error: "InvalidSignatureException", "\(refusal)")
        case .token(.plaintext): self.init(error: "AccessDeniedException", "\(refusal): use https://")
        case .token(.missing): self.init(error: "MissingAuthenticationTokenException", "\(refusal): \(remedy)")
        case .token(.expired): self.init(error: "ExpiredTokenException", "\(refusal)")
        case .token(.unknown): self.init(error: "UnrecognizedClientException", "\(refusal): \(remedy)")
        case .token(.otherName), .token(.revoked), .keyIsLost:
            self.init(error: "UnrecognizedClientException", "\(refusal)")
        }
    }
}
