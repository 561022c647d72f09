import ClusterArchive
import NIOCore
import NIOHTTP1
import Testing

@testable import ArchivePlaces

struct S3WireTests {
    #if TLS
    /// The examples of https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html
    @Test func signaturesAreThoseOfAWS() throws {
        let examples: [String: S3Request] = [
            "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41":
                S3Request(method: .GET, key: "test.txt", headers: ["range": "bytes=0-9"]),
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd":
                S3Request(
                    method: .PUT, key: "test$file.text",
                    headers: ["date": "Fri, 24 May 2013 00:00:00 GMT", "x-amz-storage-class": "REDUCED_REDUNDANCY"],
                    body: ByteBuffer(string: "Welcome to Amazon S3.")),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543":
                S3Request(method: .GET, query: ["lifecycle": ""]),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7":
                S3Request(method: .GET, query: ["prefix": "J", "max-keys": "2"]),
        ]
        let id = "AKIAIOSFODNN7EXAMPLE"
        let secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"
        let keys = try #require(S3Keys(["AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": secret]))
        let endpoint = S3Endpoint(
            region: "us-east-1", scheme: "https", host: "examplebucket.s3.amazonaws.com", path: "")
        for (signature, request) in examples {
            let field = request.signedHeaders(for: endpoint, by: keys, at: 1_369_353_600)["authorization"].joined()
            #expect(field.hasPrefix("AWS4-HMAC-SHA256 Credential=\(id)/20130524/us-east-1/s3/aws4_request, "))
            #expect(field.hasSuffix(", Signature=\(signature)"))
        }
    }
    #endif

    @Test func onlyAWholeListingInOrderCounts() {
        let text = """
            <?xml version="1.0"?><ListBucketResult xmlns="s3"><KeyCount>1</KeyCount><IsTruncated>true</IsTruncated>
            <NextContinuationToken>&lt;&#39;&#xE9;</NextContinuationToken><Delimiter/>
            <Contents><Key>p/data/b</Key><Size>7</Size></Contents></ListBucketResult>
            """
        func listing(_ text: some StringProtocol, after name: String? = nil) -> S3Listing? {
            S3Listing(XMLContent(bytes: ArraySlice(text.utf8)), prefix: "p/", after: name)
        }
        #expect(listing(text)?.files == [BucketFile(name: "data/b", byteCount: 7)])
        #expect(listing(text)?.continuation == "<'é")
        #expect(listing(text, after: "data/b") == nil)
        for end in text.indices { #expect(listing(text[..<end]) == nil) }
        for (right, wrong) in [("&lt;", "&"), ("xE9", "xD800"), (">7", ">-7"), ("p/", "q/"), ("Next", "")] {
            #expect(listing(text.replacing(right, with: wrong)) == nil, "\(right)")
        }
    }
}
