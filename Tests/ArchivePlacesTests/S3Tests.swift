#if TLS
import ClusterArchive
import NIOConcurrencyHelpers
import NIOHTTP1
import Testing

struct S3Tests {
    @Test func aPutIsPortable() async throws {
        try await MockS3.with { server in
            let files = try server.files("s3://backups/a+b", variables: ["AWS_SESSION_TOKEN": "hidden\n"])
            try await files.put("rows", as: "data/a")
            let head = try #require(server.requests.first)
            #expect(head.uri == "/backups/a%2Bb/data/a")
            #expect(head.headers["content-md5"] == ["3zR6NzuPkqoK492SCl7C9g=="])
            #expect(head.headers["content-length"] == ["4"])
            #expect(head.headers["host"] == ["127.0.0.1:\(server.port)"])
            let signed = "=content-md5;host;x-amz-content-sha256;x-amz-date;x-amz-security-token,"
            #expect(head.headers["authorization"].joined().contains(signed))
        }
    }

    @Test func aMissingBucketIsNotAMissingFile() async throws {
        try await MockS3.with { server in
            let files = try server.files("s3://other")
            await expectFailure(.absent, "does not exist") { try await files.get("data/a") }
            await expectFailure(.absent, "does not exist") { try await files.names(in: "data") }
            await expectFailure(.absent, "does not exist") { try await files.put("", as: "data/a") }
            await expectFailure(.absent, "does not exist") { try await files.delete("data/a") }
        }
    }

    @Test func aRefusalSaysWhatToDoAndIsNotRepeated() async throws {
        let refusals: [(MockS3.Answer, String)] = [
            (.reply(301, "", ["x-amz-bucket-region": "eu-west-1"]), "AWS_REGION=eu-west-1"),
            (.error(400, "AuthorizationHeaderMalformed", "<Region>eu-west-2</Region>"), "AWS_REGION=eu-west-2"),
            (.reply(307, "", ["location": "/backups/elsewhere"]), "Redirects are not followed"),
            (.error(403, "SignatureDoesNotMatch"), "its secret"),
            (.error(403, "AccessDenied"), "s3:GetObject"),
            (.reply(404, "<html>hidden</html>"), "API of S3"),
            (.reply(206, "r", ["content-range": "bytes 0-0/4"]), "API of S3"),
        ]
        try await MockS3.with { server in
            let files = try server.files()
            for (answer, words) in refusals {
                server.script([answer])
                await expectFailure(.inaccessible, words) { try await files.get("data/a", range: 1..<2) }
            }
            #expect(server.requests.count == refusals.count)
        }
    }

    @Test func aTransientFailureIsRepeatedTwice() async throws {
        try await MockS3.with { server in
            let files = try server.files()
            server.script([.hangUp, .error(500, "InternalError")])
            try await files.put("rows", as: "data/a")
            server.script(Array(repeating: .error(503, "SlowDown"), count: 3))
            await expectFailure(.unavailable, "503 SlowDown") { try await files.get("data/a") }
            #expect(try await files.get("data/a") == "rows")
            server.script([.error(409, "ObjectLockedByBucketPolicy")])
            await expectFailure(.inaccessible, "A lock on the bucket") { try await files.put("new", as: "data/a") }
        }
    }

    @Test(arguments: [MockS3.Answer.silence, .reply(200, "ro", ["content-length": "4"])])
    func aStallEnds(answer: MockS3.Answer) async throws {
        try await MockS3.with { server in
            server.script([answer])
            let files = try server.files(timeout: .milliseconds(500))
            await expectFailure(.unavailable, "has not answered") { try await files.get("data/a") }
        }
    }

    @Test func oddAnswersGiveNoWrongResult() async throws {
        try await MockS3.with { server in
            let files = try server.files()
            server.script([
                .reply(200, "rows"), .reply(200, "<html/>"), .reply(200, "", ["content-length": "999999999"]),
            ])
            #expect(try await files.get("data/a", range: 1..<3) == "ow")
            await expectFailure(.inaccessible, "ListObjectsV2") { try await files.names(in: "data") }
            await expectFailure(.damaged, "larger") { try await files.get("data/a") }
        }
    }

    @Test func aListingGoesOnAfterPagesOfOtherKeys() async throws {
        try await MockS3.with { server in
            for key in ["data/", "data/A&B", "data/a.txt", "data/a/b", "data/c"] {
                server.state.withLockedValue { $0.objects[key] = "" }
            }
            let names = try await server.files().names(in: "data")
            #expect(names == ["data/c"])
        }
    }

    @Test func flawsOfTLSNameTheBundle() async throws {
        try await MockS3.with { server in
            let bundle = try server.site.write("hidden", to: "bundle")
            await expectFailure(.invalid, "AWS_CA_BUNDLE") { try server.files(variables: ["AWS_CA_BUNDLE": bundle]) }
            await expectFailure(.inaccessible, "AWS_CA_BUNDLE") {
                try await server.files(scheme: "https").get("data/a")
            }
        }
    }
}
#endif
