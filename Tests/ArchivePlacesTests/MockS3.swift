#if TLS
import ArchivePlaces
import FoundationEssentials
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import Testing

/// A server on loopback with the bucket `backups`, whose listings have two keys on a page.
struct MockS3: Sendable {
    enum Answer: Sendable {
        case reply(Int, String, HTTPHeaders = [:])
        case silence
        case hangUp

        static func error(_ status: Int, _ code: String, _ more: String = "") -> Answer {
            .reply(status, "<Error><Code>\(code)</Code><Message>hidden</Message>\(more)</Error>")
        }
    }

    struct State: Sendable {
        var objects: [String: String] = [:]
        /// The answers to the next requests, instead of the right ones.
        var script: [Answer] = []
        var requests: [HTTPRequestHead] = []
    }

    let site: Site
    let port: Int
    let state: NIOLockedValueBox<State>

    static func with(_ body: (MockS3) async throws -> Void) async throws {
        let state = NIOLockedValueBox(State())
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.configureHTTPServerPipeline(withPipeliningAssistance: false)
                    try pipeline.addHandler(NIOHTTPServerRequestAggregator(maxContentLength: 4 << 20))
                    try pipeline.addHandler(Handler(state))
                }
            }.bind(host: "127.0.0.1", port: 0).get()
        defer { listener.close(promise: nil) }
        let port = try #require(listener.localAddress?.port)
        try await Site.with { try await body(MockS3(site: $0, port: port, state: state)) }
    }

    var requests: [HTTPRequestHead] { state.withLockedValue { $0.requests } }

    func script(_ answers: [Answer]) { state.withLockedValue { $0.script = answers } }

    func files(
        _ place: String = "s3://backups", variables: [String: String] = [:], scheme: String = "http",
        timeout: Duration = PlaceBucket.timeout
    ) throws -> Files {
        var environment = ["AWS_ACCESS_KEY_ID": "dummy", "AWS_SECRET_ACCESS_KEY": "hidden"].merging(variables) { $1 }
        environment["AWS_ENDPOINT_URL_S3"] = "\(scheme)://127.0.0.1:\(port)"
        let bucket = try ArchivePlace(place)
            .bucket(for: .writing, environment: environment, on: site.loop, timeout: timeout)
        return Files(bucket: bucket, loop: site.loop)
    }
}

extension MockS3.State {
    fileprivate mutating func answer(_ head: HTTPRequestHead, body: String) -> MockS3.Answer {
        requests.append(head)
        if !script.isEmpty { return script.removeFirst() }
        guard let url = URLComponents(string: head.uri) else { return .error(400, "InvalidURI") }
        let path = url.path.split(separator: "/", maxSplits: 1)
        guard path.first == "backups" else { return .error(404, "NoSuchBucket") }
        guard path.count == 2 else { return listing(url.queryItems ?? []) }
        let key = String(path[1])
        guard head.method == .GET else {
            objects[key] = head.method == .PUT ? body : nil
            return .reply(head.method == .PUT ? 200 : 204, "")
        }
        guard let text = objects[key] else { return .error(404, "NoSuchKey") }
        guard let range = head.headers.first(name: "range") else { return .reply(200, text) }
        let bounds = range.split { !$0.isNumber }.compactMap { Int($0) }
        guard bounds[0] < text.count else { return .error(416, "InvalidRange") }
        let last = min(bounds[1], text.count - 1)
        return .reply(
            206, String(Array(text)[bounds[0]...last]), ["content-range": "bytes \(bounds[0])-\(last)/\(text.count)"])
    }

    private func listing(_ query: [URLQueryItem]) -> MockS3.Answer {
        func value(_ name: String) -> String? { query.first { $0.name == name }?.value }
        let start: String = value("continuation-token") ?? value("start-after") ?? ""
        let prefix: String = value("prefix") ?? ""
        let rest = objects.filter { $0.key.hasPrefix(prefix) && $0.key > start }.sorted { $0.key < $1.key }
        var text = "<IsTruncated>\(rest.count > 2)</IsTruncated>"
        if rest.count > 2 { text += "<NextContinuationToken>\(rest[1].key)</NextContinuationToken>" }
        for (key, value) in rest.prefix(2) {
            text += "<Contents><Key>\(key)</Key><Size>\(value.count)</Size></Contents>"
        }
        return .reply(200, "<ListBucketResult xmlns=\"s3\">\(text.replacing("&", with: "&amp;"))</ListBucketResult>")
    }
}

private final class Handler: ChannelInboundHandler {
    typealias InboundIn = NIOHTTPServerRequestFull
    typealias OutboundOut = HTTPServerResponsePart

    private let state: NIOLockedValueBox<MockS3.State>

    init(_ state: NIOLockedValueBox<MockS3.State>) {
        self.state = state
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let request = unwrapInboundIn(data)
        switch state.withLockedValue({ $0.answer(request.head, body: String(buffer: request.body ?? ByteBuffer())) }) {
        case .silence: break
        case .hangUp: context.close(promise: nil)
        case .reply(let status, let text, var headers):
            if !headers.contains(name: "content-length") {
                headers.add(name: "content-length", value: "\(text.utf8.count)")
            }
            let head = HTTPResponseHead(version: .http1_1, status: .init(statusCode: status), headers: headers)
            context.write(wrapOutboundOut(.head(head)), promise: nil)
            context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))), promise: nil)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }
    }
}
#endif
