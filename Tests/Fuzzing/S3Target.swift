import StateMachines

@testable import ArchivePlaces

extension FuzzTarget {
    /// The XML of S3's listings.
    static func s3() -> FuzzTarget {
        let listing: String = """
            <ListBucketResult xmlns="s3"><IsTruncated>true</IsTruncated>
            <NextContinuationToken>&lt;&#39;&#xE9;</NextContinuationToken>
            <Contents><Key>p/data/b</Key><Size>7</Size></Contents></ListBucketResult>
            """
        return FuzzTarget(seeds: [ByteBuffer(string: listing)]) { input in
            _ = S3Listing(XMLContent(bytes: ArraySlice(input.readableBytesView)), prefix: "p/", after: "data/a")
        }
    }
}
