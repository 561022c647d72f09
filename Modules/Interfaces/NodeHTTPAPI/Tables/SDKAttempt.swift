import HTTPServing
import NIOHTTP1

/// What the header fields of one of AWS's SDKs say about an attempt of a call.
struct SDKAttempt {
    let invocation: String
    /// Also true for an attempt without a number, as the SDK for Ruby sends it in its legacy mode.
    let mayBeRetry: Bool

    /// Returns `nil` if the request has no invocation ID. The SDKs for PHP and Android write `aws-` for `amz-`.
    init?(_ fields: HTTPHeaders) {
        guard let id = fields.first(name: "amz-sdk-invocation-id") ?? fields.first(name: "aws-sdk-invocation-id"),
            !id.isEmpty
        else { return nil }
        invocation = id
        // Such as `attempt=2; max=4`.
        let parts = fields.first(name: "amz-sdk-request")?.parts(separatedBy: ";")
        if let attempt = parts?.first(where: { $0.utf8.starts(with: "attempt=".utf8) }) {
            mayBeRetry = attempt != "attempt=1"
        } else {
            // Such as `1/25`: the retries so far, and the delay. Older SDKs for Java send only this.
            let retries = fields.first(name: "amz-sdk-retry") ?? fields.first(name: "aws-sdk-retry")
            mayBeRetry = retries?.prefix { $0 != "/" } != "0"
        }
    }
}
