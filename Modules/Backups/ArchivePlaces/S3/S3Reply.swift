import ClusterArchive
import NIOCore
import NIOHTTP1

/// What S3 has answered.
struct S3Reply: Sendable {
    let status: UInt
    let headers: HTTPHeaders
    let body: ByteBuffer

    var document: XMLContent { XMLContent(bytes: [UInt8](buffer: body)[...]) }
    var isSuccess: Bool { (200..<300).contains(status) }
    /// A missing bucket, and a server that is not S3, have the same status.
    var isMissingFile: Bool { status == 404 && code == "NoSuchKey" }

    var isTransient: Bool {
        switch status {
        case 400: ["RequestTimeout", "BadDigest", "IncompleteBody"].contains(code ?? "")
        // That is how R2 refuses to change a locked object.
        case 409: code != "ObjectLockedByBucketPolicy"
        case 408, 429, 500, 502...: true
        default: false
        }
    }

    /// Returns the failure of an attempt. It omits the server's message, which may quote the session token.
    func failure(to attempt: String, at endpoint: S3Endpoint) -> ArchiveFailure {
        let answer = code.map { "\(status) \($0)" } ?? "\(status)"
        let advice = isTransient ? "Try again later" : advice(inRegion: endpoint.region)
        return ArchiveFailure(
            isTransient ? .unavailable : code == "NoSuchBucket" ? .absent : .inaccessible,
            "cannot \(attempt): \(endpoint.origin) answers \(answer). \(advice)")
    }

    private var code: String? { document["Code"].flatMap { S3Endpoint.isWord($0) ? $0 : nil } }

    private func advice(inRegion own: String) -> String {
        if let region = headers.first(name: "x-amz-bucket-region") ?? document["Region"], region != own,
            S3Endpoint.isWord(region)
        {
            return "The bucket is not in \(own): set AWS_REGION=\(region)"
        }
        return switch (status, code) {
        case (300..<400, _): "Redirects are not followed: set AWS_REGION or AWS_ENDPOINT_URL_S3 to the bucket's own"
        case (_, "NoSuchBucket"): "The bucket does not exist: create it, or correct its name"
        case (_, "InvalidAccessKeyId"), (_, "SignatureDoesNotMatch"): "Check the access key and its secret"
        case (_, "ExpiredToken"), (_, "InvalidToken"): "Renew the session token"
        case (_, "RequestTimeTooSkewed"): "Correct the clock of this host"
        case (_, "InvalidObjectState"): "Bring the archive's files back from cold storage"
        case (_, "SecondLevelDomainForbidden"), (_, "PathStyleDomainForbidden"):
            "The service needs the bucket in the host: set AWS_S3_ADDRESSING_STYLE=virtual"
        case (401, _), (403, _), (409, _):
            "The keys need s3:ListBucket and s3:GetObject, and those of a node also s3:PutObject and s3:DeleteObject. "
                + "A lock on the bucket has to be shorter than --archive-keep"
        default: "Check AWS_REGION, and that the server offers the API of S3"
        }
    }
}
