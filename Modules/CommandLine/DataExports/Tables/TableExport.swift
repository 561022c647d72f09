import CommandSupport
import Glibc
import ProcessOutput
import StateMachines

/// Writes the items of a table in the format of DynamoDB's exports.
package struct TableExport {
    package let name: String
    package let links: MemberLinks
    /// Whether it does without one instant for any reason. Otherwise it does so only to save the rest of lost data.
    package let isPartial: Bool

    package init(name: String, links: MemberLinks, isPartial: Bool) {
        self.name = name
        self.links = links
        self.isPartial = isPartial
    }

    /// Returns what the scan does. A whole export has no last line, so a file gets its name only when it is complete.
    package func write(to path: String, _ kind: ExportTarget.Kind, on console: Console) async throws
        -> TableScan.Outcome
    {
        let table = RemoteTable(name, through: links)
        let live = try await table.existingDefinition()
        let draft: String = "\(path).\(String(UInt32.random(in: 0 ... .max), radix: 16)).incomplete"
        let file: LineFile? =
            switch kind {
            case .standardOutput: nil
            case .stream: try LineFile(path, flags: O_WRONLY | O_NOCTTY)
            case .file: try LineFile(draft, flags: O_WRONLY | O_CREAT | O_EXCL)
            }
        defer { if kind == .file { unlink(draft) } }
        let gzip: Gzip? = path.hasSuffix(".gz") ? Gzip() : nil
        func emit(_ objects: [JSONSlice], isLast: Bool) throws(CommandFailure) {
            var bytes: [UInt8] = []
            for object in objects { bytes += object.bytes + [UInt8(ascii: "\n")] }
            if let gzip { bytes = gzip.compress(bytes, isLast: isLast) }
            if let file { try file.write(bytes: bytes) } else { try console.write(ByteBuffer(bytes: bytes)) }
        }
        let result: TableScan.Outcome
        do {
            result = try await read(table, definedAs: live, on: console) { items in
                try emit(items.map { JSONSlice(members: [("Item", $0)]) }, isLast: false)
            }
        } catch let lack as RemoteSnapshot.Lack {
            throw CommandFailure(
                .cannotServe,
                """
                the table \(name) cannot be exported as it is at one instant: \(lack.reason)
                \(kind == .file ? "No file was written." : "Discard the output.") Try again, or with --partial accept \
                an export that can have a part of a transaction.
                """)
        }
        try emit(result.lack == nil ? [] : [ExportDefects(isTorn: true, gaps: result.gaps.count).line], isLast: true)
        guard kind == .file else { return result }
        try file?.sync()
        guard rename(draft, path) == 0 else {
            throw CommandFailure(.notWritten, "cannot write to “\(path)”: \(OutputFailure(code: errno)).")
        }
        return result
    }

    private func read(
        _ table: RemoteTable, definedAs live: TableDefinition, on console: Console, _ body: ([JSONSlice]) throws -> Void
    ) async throws -> TableScan.Outcome {
        try await RemoteSnapshot.with(
            table: name, tolerating: isPartial ? .everything : .loss, through: links, on: console
        ) {
            (snapshot) -> TableScan.Outcome in
            var scan = TableScan(table: table, definition: live, snapshot: nil, skipsLoss: true)
            var lack: String?
            do {
                guard let pinned = try await snapshot.tables().first?.definition else {
                    throw CommandFailure(.no, "the table \(name) was deleted while it was read.")
                }
                scan = TableScan(table: table, definition: pinned, snapshot: snapshot, skipsLoss: true)
            } catch let found as RemoteSnapshot.Lack {
                lack = try snapshot.tolerate(found)
            }
            var outcome = try await scan.run(on: console) { try body($0) }
            if let lack { outcome.lack = lack }
            return outcome
        }
    }
}
