import StateMachines

/// The port to a folder, or to a prefix in an S3 bucket. Names consist of `a-z`, `0-9`, `-` and at most one `/`.
///
/// Each call ends within a bounded time. One that has failed may still take effect, even much later.
package protocol Bucket: AnyObject {
    /// Stores a file durably, and whole or not at all. A name is only ever used for one content.
    func put(_ bytes: ByteBuffer, as name: String, then next: @escaping ArchiveCompletion<Void>)
    /// Reads a file, or the bytes that it has of a range. Gives `nil` if there is no such file.
    func get(_ name: String, range: Range<Int>?, then next: @escaping ArchiveCompletion<ByteBuffer?>)
    /// Lists some of the files in a folder such as `points`, in the order of their names. Gives none only at the end.
    func list(_ folder: String, after name: String?, then next: @escaping ArchiveCompletion<[BucketFile]>)
    /// Removes a file, if it exists.
    func delete(_ name: String, then next: @escaping ArchiveCompletion<Void>)
}

package struct BucketFile: Equatable, Sendable {
    /// The whole name, with its folder.
    package let name: String
    package let byteCount: Int

    package init(name: String, byteCount: Int) {
        self.name = name
        self.byteCount = byteCount
    }
}
