import ClusterArchive
import FoundationEssentials

/// Where the requests for a bucket go.
struct S3Endpoint: Sendable {
    let region: String
    let scheme: String
    /// The host, with its port unless that is the scheme's default.
    let host: String
    /// The path of the bucket. It is empty if the host names the bucket.
    let path: String

    var origin: String { "\(scheme)://\(host)" }
}

extension S3Endpoint {
    init(bucket: String, environment: [String: String]) throws(ArchiveFailure) {
        let region = environment.setting("AWS_REGION") ?? environment.setting("AWS_DEFAULT_REGION") ?? "us-east-1"
        guard Self.isWord(region) else {
            throw ArchiveFailure(.invalid, "AWS_REGION or AWS_DEFAULT_REGION is not a region, such as eu-west-1")
        }
        self.region = region
        let variable = environment.setting("AWS_ENDPOINT_URL_S3") == nil ? "AWS_ENDPOINT_URL" : "AWS_ENDPOINT_URL_S3"
        guard let custom = environment.setting(variable) else {
            let service =
                "s3.\(region).amazonaws.\(region.hasPrefix("cn-") ? "com.cn" : region.hasPrefix("eusc-") ? "eu" : "com")"
            // The certificate of AWS does not cover a bucket with dots.
            let isLabel = FileRules.isPlain(bucket)
            scheme = "https"
            host = isLabel ? "\(bucket).\(service)" : service
            path = isLabel ? "" : "/\(bucket)"
            return
        }
        guard let url = URLComponents(string: custom), let scheme = url.scheme?.lowercased(),
            let usualPort = ["http": 80, "https": 443][scheme], let name = url.encodedHost, !name.isEmpty,
            case let port = url.port ?? usualPort, (1...65_535).contains(port),
            url.user == nil, url.password == nil, url.query == nil, url.fragment == nil
        else {
            throw ArchiveFailure(
                .invalid, "\(variable) must be a URL such as https://s3.example.com:9000, without a login or a query")
        }
        self.scheme = scheme
        let isVirtual = environment.setting("AWS_S3_ADDRESSING_STYLE") == "virtual"
        host = (isVirtual ? "\(bucket)." : "") + (port == usualPort ? name : "\(name):\(port)")
        path = url.path.split(separator: "/").map { "/\($0)" }.joined() + (isVirtual ? "" : "/\(bucket)")
    }

    /// Returns whether a text can be a region, or the code of an error.
    static func isWord(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) }
    }
}
