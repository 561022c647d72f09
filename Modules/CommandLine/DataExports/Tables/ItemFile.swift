import CommandSupport
import FoundationEssentials
import Glibc

/// A file whose items are to be imported.
package struct ItemFile: Equatable {
    package let path: String
    /// The number of its items by a manifest.
    package var itemCount: Int?

    package init(path: String, itemCount: Int? = nil) {
        self.path = path
        self.itemCount = itemCount
    }

    /// Returns the files that a path stands for: itself, those of an export, or those in a folder.
    package static func all(at path: String, on console: Console) throws(CommandFailure) -> [ItemFile] {
        guard path != "-" else { return [ItemFile(path: path)] }
        // This fails before any file is imported. Opening each one would end the writer of a named pipe.
        if access(path, R_OK) != 0 { _ = try LineFile(path, flags: O_RDONLY) }
        let exports = S3Export.all(at: path)
        guard exports.count <= 1 else {
            let folders = exports.map { "“\($0.folder)”" }.joined(separator: ", ")
            throw CommandFailure(.usage, "“\(path)” has several exports. Give one of them: \(folders).")
        }
        if let export = exports.first { return try export.files(on: console) }
        guard let names = names(in: path) else { return [ItemFile(path: path)] }
        guard names != ["data"] else { return try all(at: "\(path)/data", on: console) }
        let other = names.first { !$0.contains(#/\.(json|jsonl|ndjson|ion|gz)$/#) }
        guard other == nil, !names.isEmpty else {
            throw CommandFailure(
                .usage,
                "the folder “\(path)” is not an export of a table: it \(other.map { "has “\($0)”" } ?? "is empty"). "
                    + "Name the files to import. For a backup, use toystore restore.")
        }
        console.remark("toystore: “\(path)” comes without manifests, so a missing file would not be noticed.\n")
        return names.map { ItemFile(path: "\(path)/\($0)") }
    }

    /// Returns the names in a folder that are not hidden, sorted; `nil` if it is not a folder.
    static func names(in folder: String) -> [String]? {
        var status = stat()
        guard stat(folder, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else { return nil }
        return try? FileManager.default.contentsOfDirectory(atPath: folder + "/").filter { !$0.hasPrefix(".") }.sorted()
    }
}
