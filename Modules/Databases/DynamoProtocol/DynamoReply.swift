import JSONText
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// The status and the JSON of a response.
package struct DynamoReply: Error, Sendable {
    static let conflict: String = "Transaction is ongoing for the item"
    private static let loss: String =
        "no owner has some data of the tables: toystore repair --lost names them, and --accept-loss gives it up"

    package let status: Int
    package let body: ByteBuffer
    /// The name of the error, such as `ValidationException`.
    package let errorType: String?

    init(json: [UInt8]) {
        (status, body, errorType) = (200, ByteBuffer(bytes: json), nil)
    }

    package init(error type: String, _ message: String, status: Int = 400) {
        self.init(error: type, status: status) { $0.write("message", message) }
    }

    /// Creates an error with its own fields. DynamoDB has `Message` in some errors, and `message` in the others.
    init(error type: String, status: Int = 400, fields: (inout JSONWriter) -> Void) {
        var json: JSONWriter = JSONWriter(escaping: .letters)
        json.object { json in
            json.write("__type", "\(Self.namespace(of: type))#\(type)")
            fields(&json)
        }
        (self.status, body, errorType) = (status, ByteBuffer(bytes: json.bytes), type)
    }

    package init(_ error: TableError) {
        let type: String =
            switch error.kind {
            case .validation: "ValidationException"
            case .conditionFailed: "ConditionalCheckFailedException"
            case .serialization: "SerializationException"
            case .notFound: "ResourceNotFoundException"
            case .inUse: "ResourceInUseException"
            case .limitExceeded: "LimitExceededException"
            case .damaged: "InternalServerError"
            }
        self.init(error: type, status: error.kind == .damaged ? 500 : 400) {
            $0.write(error.packedItem == nil ? "message" : "Message", error.message)
            $0.write("Item", error.item)
        }
    }

    package init(_ failure: TableFailure) {
        switch failure {
        case .refused(let error): self.init(error)
        case .notFound(let table): self.init(.absence(of: table))
        // Writes wait for each other, so this is a line that is too long, and SDKs have to try again.
        case .conflict: self.init(error: "ThrottlingException", "Too many writes wait for the item: try again later")
        case .transactionIsTooLarge: self.init(TransactionCalls.tooLarge)
        case .tokenIsUsed:
            self.init(error: "IdempotentParameterMismatchException") {
                $0.write("Message", "The ClientRequestToken was used with other parameters in the last ten minutes")
            }
        // SDKs do not retry an error with the status 400 whose type they do not know.
        case .replyIsDropped(let wasApplied):
            let outcome = wasApplied ? "was applied, once, by" : "was not applied: a condition has failed in"
            self.init(
                error: "ReplyNotKeptException",
                "The request \(outcome) an earlier attempt. The item in that reply is no longer kept: read the item")
        case .unknown(let cause):
            self.init(error: "InternalServerError", "The request may have been applied: \(cause.reason)", status: 500)
        case .notApplied(let cause):
            let (type, status): (String, Int) =
                switch cause.kind {
                case .busy: ("ThrottlingException", 400)
                case .tooLarge, .invalid: ("ValidationException", 400)
                case .damaged, .full: ("InternalServerError", 500)
                case .unavailable, .expired, .withdrawn: ("ServiceUnavailable", 503)
                }
            let isLoss = cause.kind == .damaged
            let reason = isLoss ? Self.loss : cause.reason
            self.init(error: type, status: status) {
                $0.write("message", "The request was not applied: \(reason)")
                if isLoss { $0.write("DataIsLost", literal: true) }
            }
        }
    }

    /// Returns the part of AWS that raises an error. SDKs ignore it, but other programs compare the whole type.
    private static func namespace(of type: String) -> String {
        switch type {
        case "ValidationException": "com.amazon.coral.validate"
        case "ThrottlingException": "com.amazon.coral.availability"
        case "SerializationException", "UnknownOperationException", "AccessDeniedException", "ExpiredTokenException",
            "IncompleteSignatureException", "InvalidSignatureException", "MissingAuthenticationTokenException",
            "UnrecognizedClientException":
            "com.amazon.coral.service"
        default: "com.amazonaws.dynamodb.v20120810"
        }
    }
}
