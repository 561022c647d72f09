import PlantedBugs
import StateMachines
import TableItems

/// Writes items and their entries into a draft. Nobody else uses its spaces, so this needs no transaction.
final class DraftLoad {
    private let name: DraftName
    private let drafts: Drafts
    private let completion: Completion<DraftAnswer>
    /// The packed items that may lack a row.
    private var rest: ArraySlice<ByteBuffer>
    /// The time until which the current slice is repeated.
    private var deadline: Instant

    init(
        of items: [ByteBuffer], into name: DraftName, among drafts: Drafts, then next: @escaping Completion<DraftAnswer>
    ) {
        self.name = name
        self.drafts = drafts
        completion = next
        rest = items[...]
        deadline = drafts.calls.now.advanced(by: drafts.calls.limits.timeout)
    }

    private var calls: Calls { drafts.calls }

    func run() {
        drafts.renew(name) { [self] result in
            guard let (table, version) = result.value(else: completion) else { return }
            do throws(TableError) {
                try writeSlice(of: table.schema, at: version)
            } catch {
                completion(.failure(.failed(.refused(error))))
            }
        }
    }

    private func writeSlice(of schema: TableSchema, at version: Int) throws(TableError) {
        var later = rest
        var batch = RowBatch(for: schema)
        while batch.hasRoom, let bytes = later.popFirst() {
            let item = try LoadedItem(bytes, in: schema)
            batch.change(item.row, to: item)
            batch.changeEntries(of: item.row, from: nil, to: item)
        }
        let fenced: Int? = PlantedBug.lateLoadEntersTable.isPlanted ? nil : version
        batch.write(through: calls, version: fenced, pass: drafts.pass) { [self, later] result in
            if case .failure(.outdated) = result, calls.now < deadline { return run() }
            guard result.value(else: completion) != nil else { return }
            rest = later
            deadline = calls.now.advanced(by: calls.limits.timeout)
            if rest.isEmpty { completion(.success(.done)) } else { run() }
        }
    }
}
