import Glibc
import ProcessOutput
import StateMachines

/// Writes the items of a table in the format of DynamoDB's exports.
struct TableExport {
    let table: RemoteTable

    /// Returns what the scan does. The format has no last line, so a file gets its name only when it is complete.
    func write(to path: String, _ kind: ExportTarget.Kind, on console: Console) async throws -> (
        count: Int, gaps: [String]
    ) {
        let scan: TableScan = TableScan(table: table, definition: try await table.existingDefinition(), skipsLoss: true)
        let draft: String = "\(path).\(String(UInt32.random(in: 0 ... .max), radix: 16)).incomplete"
        let file: LineFile? =
            switch kind {
            case .standardOutput: nil
            case .stream: try LineFile(path, flags: O_WRONLY | O_NOCTTY)
            case .file: try LineFile(draft, flags: O_WRONLY | O_CREAT | O_EXCL)
            }
        defer { if kind == .file { unlink(draft) } }
        let gzip: Gzip? = path.hasSuffix(".gz") ? Gzip() : nil
        func emit(_ items: [JSONSlice], isLast: Bool) throws(CommandFailure) {
            var bytes: [UInt8] = []
            for item in items { bytes += JSONSlice(members: [("Item", item)]).bytes + [UInt8(ascii: "\n")] }
            if let gzip { bytes = gzip.compress(bytes, isLast: isLast) }
            if let file { try file.write(bytes: bytes) } else { try console.write(ByteBuffer(bytes: bytes)) }
        }
        console.ifInterrupted(say: "The export is incomplete." + (kind == .file ? " Remove “\(draft)”." : ""))
        let result = try await scan.run(on: console) { try emit($0, isLast: false) }
        try emit([], isLast: true)
        guard kind == .file else { return result }
        try file?.sync()
        guard rename(draft, path) == 0 else {
            throw CommandFailure(.notWritten, "cannot write to “\(path)”: \(OutputFailure(code: errno)).")
        }
        return result
    }
}
