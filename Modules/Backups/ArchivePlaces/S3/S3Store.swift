#if TLS
import ClusterArchive
import Crypto
import FoundationEssentials
import NIOCore
import NIOHTTP1

/// The files of a bucket as objects of S3. It uses only what the services like S3 have in common.
struct S3Store: FileStore {
    let client: S3Client

    func put(_ bytes: ByteBuffer, as name: String) async throws {
        // A bucket with Object Lock demands this header.
        let md5 = bytes.withUnsafeReadableBytes { Data(Insecure.MD5.hash(data: $0)).base64EncodedString() }
        let reply = try await client.send(
            S3Request(method: .PUT, key: prefix + name, headers: ["content-md5": md5], body: bytes))
        guard reply.isSuccess else { throw failure(reply, to: "write", name) }
    }

    func get(_ name: String, range: Range<Int>?) async throws -> ByteBuffer? {
        var request = S3Request(method: .GET, key: prefix + name)
        // HTTP does not have empty ranges.
        if let range { request.headers["range"] = "bytes=\(range.lowerBound)-\(range.last ?? range.lowerBound)" }
        let reply = try await client.send(request)
        let bytes = reply.body.readableBytesView
        switch (reply.status, range) {
        case (200, nil):
            return reply.body
        case (200, let range?):
            return ByteBuffer(bytes.dropFirst(range.lowerBound).prefix(range.count))
        case (206, let range?)
        where reply.headers.first(name: "content-range")?.hasPrefix("bytes \(range.lowerBound)-") == true:
            return ByteBuffer(bytes.prefix(range.count))
        case (416, .some):
            return ByteBuffer()
        default:
            guard reply.isMissingFile else { throw failure(reply, to: "read", name) }
            return nil
        }
    }

    func list(_ folder: String, after name: String?) async throws -> [BucketFile] {
        var request = S3Request(method: .GET, query: ["list-type": "2", "prefix": "\(prefix)\(folder)/"])
        request.query["start-after"] = name.map { prefix + $0 }
        // A page may be empty although more follow, as after many deletions in a bucket with versions.
        while true {
            let reply = try await client.send(request)
            guard reply.isSuccess else { throw failure(reply, to: "list", folder) }
            guard let page = S3Listing(reply.document, prefix: prefix, after: name) else {
                throw ArchiveFailure(
                    .inaccessible,
                    "cannot list \(client.location): \(client.endpoint.origin) does not answer ListObjectsV2 with "
                        + "sorted keys. Check that it offers the API of S3")
            }
            guard page.files.isEmpty, let continuation = page.continuation else { return page.files }
            request.query["continuation-token"] = continuation
        }
    }

    func delete(_ name: String) async throws {
        let reply = try await client.send(S3Request(method: .DELETE, key: prefix + name))
        guard reply.isSuccess || reply.isMissingFile else { throw failure(reply, to: "delete", name) }
    }

    private var prefix: String { client.location.prefix }

    private func failure(_ reply: S3Reply, to verb: String, _ name: String) -> ArchiveFailure {
        reply.failure(to: "\(verb) \(client.location)/\(name)", at: client.endpoint)
    }
}
#endif
