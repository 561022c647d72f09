/// Returns a completion that passes a value to `body`, and any failure, also one that `body` throws, to `next`.
package func unlessFailed<Value, Final>(
    _ next: @escaping ArchiveCompletion<Final>, _ body: @escaping (Value) throws(ArchiveFailure) -> Void
) -> ArchiveCompletion<Value> {
    { result in
        do throws(ArchiveFailure) { try body(result.get()) } catch { next(.failure(error)) }
    }
}

extension Bucket {
    /// Passes each file of a folder after a name to `visit`, in the order of the names.
    func forEachFile(
        in folder: String, after name: String? = nil, _ visit: @escaping (BucketFile) -> Void,
        then next: @escaping ArchiveCompletion<Void>
    ) {
        let listed: ArchiveCompletion<[BucketFile]> = unlessFailed(next) { files in
            guard let last = files.last else { return next(.success(())) }
            files.forEach(visit)
            self.forEachFile(in: folder, after: last.name, visit, then: next)
        }
        list(folder, after: name, then: listed)
    }

    /// Lists the names in a folder after a name, and leaves out those that `parse` does not know.
    package func names<Name>(
        in folder: String, after name: String? = nil, parse: @escaping (String) -> Name?,
        then next: @escaping ArchiveCompletion<[Name]>
    ) {
        var names: [Name] = []
        forEachFile(in: folder, after: name) { file in
            if let name = parse(file.name) { names.append(name) }
        } then: { result in
            next(result.map { names })
        }
    }
}
