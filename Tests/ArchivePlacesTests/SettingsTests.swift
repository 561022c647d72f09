import ClusterArchive
import Testing

@testable import ArchivePlaces

struct SettingsTests {
    @Test func placesHaveOneSpelling() throws {
        #expect(try ArchivePlace("/mnt/archive//") == .folder("/mnt/archive"))
        for path in ["/", "s3", "./s3://a", "monday-10:30"] { #expect(try ArchivePlace(path) == .folder(path)) }
        #expect(try ArchivePlace("S3://backups/a//b/").description == "s3://backups/a/b")
        #expect(try ArchivePlace("s3://backups/") == ArchivePlace("s3://backups"))
    }

    @Test(arguments: [
        "", "gs://backups", "file:///mnt", "server:/export", "https://me:hidden@host", "s3:/backups", "s3:backups",
        "s3://",
        "s3://me:hidden@backups", "s3://backups/../a", "s3://backups/a?key=hidden", "s3://backups/a\n",
    ])
    func otherPlacesAreRefused(text: String) async {
        await expectFailure(.invalid, "s3://BUCKET/PREFIX") { try ArchivePlace(text) }
    }

    @Test func variablesChooseTheEndpoint() async throws {
        func url(_ environment: [String: String], bucket: String = "shop") throws -> String {
            let endpoint = try S3Endpoint(bucket: bucket, environment: environment)
            return endpoint.origin + endpoint.path
        }
        #expect(try url(["AWS_REGION": "a-1", "AWS_DEFAULT_REGION": "b-1"]) == "https://shop.s3.a-1.amazonaws.com")
        #expect(try url(["AWS_REGION": "", "AWS_DEFAULT_REGION": "cn-1"]) == "https://shop.s3.cn-1.amazonaws.com.cn")
        #expect(try url([:], bucket: "a.b") == "https://s3.us-east-1.amazonaws.com/a.b")
        #expect(try url(["AWS_ENDPOINT_URL": "https://host:443/s3/"]) == "https://host/s3/shop")
        #expect(try url(["AWS_ENDPOINT_URL": "a", "AWS_ENDPOINT_URL_S3": "http://[::1]:90"]) == "http://[::1]:90/shop")
        for text in ["host:9000", "ftp://host", "http://", "http://me:hidden@host", "http://host:99999"] {
            await expectFailure(.invalid, "AWS_ENDPOINT_URL must") { try url(["AWS_ENDPOINT_URL": text]) }
        }
        await expectFailure(.invalid, "AWS_REGION") { try url(["AWS_REGION": "a/b"]) }
    }

    @Test func keysFollowTheirFile() async throws {
        try await Site.with { site in
            let first = "[default]\r\naws_access_key_id=a\r\naws_secret_access_key=hidden\r\naws_session_token = t=\r\n"
            let second = "[shop]\naws_access_key_id = b\n# aws_access_key_id = x\nAWS_SECRET_ACCESS_KEY = hidden\n"
            let file = try site.write(first + second, to: ".aws/credentials")
            let usual = try await S3Credentials(environment: ["HOME": site.path]).keys()
            #expect([usual.id, usual.secret, usual.sessionToken] == ["a", "hidden", "t="])
            #expect(!"\(usual)".contains("hidden"))

            let shop = try S3Credentials(environment: ["AWS_SHARED_CREDENTIALS_FILE": file, "AWS_PROFILE": "shop"])
            #expect(try await shop.keys().id == "b")
            #expect(try await shop.keys().sessionToken == nil)
            for text in [second.replacing("= b", with: "= c"), first] {
                try site.write(text, to: ".aws/credentials")
                #expect(try await shop.keys().id == "c")
            }

            let lacking: [[String: String]] = [
                [:], ["HOME": site.path, "AWS_PROFILE": "shop"],
                ["HOME": site.path, "AWS_SECRET_ACCESS_KEY": "hidden"],
                ["AWS_ACCESS_KEY_ID": "a\nb", "AWS_SECRET_ACCESS_KEY": "hidden"],
            ]
            for environment in lacking {
                await expectFailure(.inaccessible, "no keys") { try S3Credentials(environment: environment) }
            }
        }
    }

    #if !TLS
    @Test func s3AndKeysNeedTheTrait() async throws {
        try await Site.with { site in
            await expectFailure(.invalid, "--traits TLS") { try ArchiveKey.cipher(fromFile: site.path) }
            await expectFailure(.invalid, "--traits TLS") {
                try ArchivePlace("s3://backups").bucket(for: .reading, environment: [:], on: site.loop)
            }
        }
    }
    #endif
}
