import ClusterArchive

/// A page of `ListObjectsV2`.
struct S3Listing {
    /// The objects whose keys have a valid name after the prefix.
    private(set) var files: [BucketFile] = []
    /// The token for the next page; `nil` on the last.
    let continuation: String?

    /// Returns `nil` for anything but a whole page of keys in order, so that nothing else passes for an empty archive.
    init?(_ document: XMLContent, prefix: String, after name: String?) {
        guard let page = document.all("ListBucketResult").first, let isTruncated = Bool(page["IsTruncated"] ?? "")
        else { return nil }
        continuation = isTruncated ? page["NextContinuationToken"] : nil
        if isTruncated, continuation?.isEmpty != false { return nil }
        var last = name ?? ""
        for object in page.all("Contents") {
            guard let key = object["Key"]?.utf8, key.starts(with: prefix.utf8),
                let byteCount = Int(object["Size"] ?? ""), byteCount >= 0
            else { return nil }
            let name = String(decoding: key.dropFirst(prefix.utf8.count), as: UTF8.self)
            guard FileRules.isName(name) else { continue }
            guard name > last else { return nil }
            files.append(BucketFile(name: name, byteCount: byteCount))
            last = name
        }
    }
}
