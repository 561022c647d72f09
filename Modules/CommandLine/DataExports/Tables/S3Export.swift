import CommandSupport
import Glibc
import StateMachines

/// A copy of the folder `AWSDynamoDB/ID` that DynamoDB's export to S3 writes.
///
/// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/S3DataExport.Output.html
package struct S3Export {
    private static let summary: String = "manifest-summary.json"
    private static let list: String = "manifest-files.json"

    let folder: String

    /// Returns the export of which a path is the folder, the `data` or a manifest, or else the exports below it.
    package static func all(at path: String) -> [S3Export] {
        guard let names = ItemFile.names(in: path) else {
            guard let name = [summary, list].first(where: { "/\(path)".hasSuffix("/\($0)") }) else { return [] }
            return [S3Export(folder: path == name ? "." : String(path.dropLast(name.count + 1)))]
        }
        if isExport(path) { return [S3Export(folder: path)] }
        if isExport("\(path)/.."), ItemFile.names(in: "\(path)/../data") == names {
            return [S3Export(folder: "\(path)/..")]
        }
        if names.contains("AWSDynamoDB") { return all(at: "\(path)/AWSDynamoDB") }
        return names.map { "\(path)/\($0)" }.filter(isExport).map(S3Export.init)
    }

    /// An export that has not finished has only `_started`.
    private static func isExport(_ folder: String) -> Bool {
        [summary, list, "_started"].contains { access("\(folder)/\($0)", F_OK) == 0 }
    }

    /// Returns the files that the manifests list. Throws unless all are there, and have whole items in JSON.
    func files(on console: Console) throws(CommandFailure) -> [ItemFile] {
        let total = try itemCount()
        var unlisted = Set(ItemFile.names(in: "\(folder)/data") ?? [])
        var files: [ItemFile] = []
        for entry in try objects(in: Self.list) {
            guard let name = entry["dataFileS3Key"]?.string?.split(separator: "/").last.map(String.init),
                let count = entry["itemCount"]?.wholeNumber
            else { throw incomplete("has an entry without a dataFileS3Key or a numeric itemCount in its \(Self.list)") }
            // It may have been unpacked.
            guard let found = unlisted.remove(name) ?? unlisted.remove(name.replacing(".gz", with: "")) else {
                throw incomplete("lacks the file \(Key(bytes: ByteBuffer(string: "data/\(name)")).quoted)")
            }
            files.append(ItemFile(path: "\(folder)/data/\(found)", itemCount: count))
        }
        let listed: Int128 = files.reduce(0) { $0 + Int128($1.itemCount ?? 0) }
        guard listed == total else {
            throw incomplete("has \(Quantity.items(total)) by its \(Self.summary), but \(listed) by its \(Self.list)")
        }
        for name in unlisted.sorted() {
            console.remark("toystore: ignored “\(folder)/data/\(name)”, which the manifest does not list.\n")
        }
        return files
    }

    private func itemCount() throws(CommandFailure) -> Int {
        let summary = try objects(in: Self.summary).first
        let flaw: LineFlaw? =
            summary?["exportType"]?.string == "INCREMENTAL_EXPORT"
            ? ItemFormat.incremental : summary?["outputFormat"]?.string == "ION" ? ItemFormat.ion : nil
        if let flaw { throw CommandFailure(.usage, "“\(folder)” \(flaw.predicate)") }
        guard let count = summary?["itemCount"]?.wholeNumber else {
            throw incomplete("lacks a numeric itemCount in its \(Self.summary)")
        }
        return count
    }

    private func objects(in manifest: String) throws(CommandFailure) -> [JSONSlice] {
        guard access("\(folder)/\(manifest)", F_OK) == 0 else { throw incomplete("lacks its \(manifest)") }
        var json = JSONStream(try LineFile("\(folder)/\(manifest)", flags: O_RDONLY, gunzip: Gunzip()).nextBytes)
        var objects: [JSONSlice] = []
        do {
            while try json.hasMore() {
                objects.append(try json.value(limit: 1 << 20))
                guard objects.last?.members != nil else { throw JSONStream.malformed }
            }
        } catch {
            throw error as? CommandFailure
                ?? incomplete("has something other than a JSON object in UTF-8 in line \(json.line) of its \(manifest)")
        }
        return objects
    }

    private func incomplete(_ predicate: String) -> CommandFailure {
        CommandFailure(
            .no,
            "nothing was imported: the export in “\(folder)” \(predicate). Copy all of it again, or name its data "
                + "files to import them unchecked.")
    }
}
