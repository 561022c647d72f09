import JSONText
import StateMachines
import TableEngine
import TableItems

/// A page of a `SELECT`. It reads the ranges of keys that its condition admits, or else scans.
struct SelectCall: Sendable {
    private let request: StatementRequest
    private let source: PageSource
    private let limit: Int
    private let token: NextToken?
    private let usage: Usage

    init(_ request: StatementRequest, limit: Int, token: NextToken?, usage: Usage) {
        (self.request, self.limit, self.token, self.usage) = (request, limit, token, usage)
        let statement = request.statement
        source = PageSource(
            indexName: statement.index, filter: statement.condition, projection: statement.projection,
            selection: statement.projection == nil ? .projected : .specific, rate: request.rate)
    }

    var translation: Translation {
        Translation([request.access]) { tables throws(TableError) in
            [.page(try page(of: tables[0]))]
        } reply: { tables, results, json in
            guard case .page(let rows, let isCut) = try results[0].get() else { throw Translation.mismatch }
            let schema = tables[0].schema
            var usage = usage
            _ = try source.write(rows, of: schema, usage: &usage, to: &json)
            if isCut, let last = try source.lastKey(of: rows, in: schema), try !ends(at: last, in: schema.key) {
                json.write("NextToken", NextToken(after: last, of: request, in: schema).text)
            }
            usage.write(for: tables[0], to: &json)
        }
    }

    private func page(of table: Table) throws(TableError) -> PageRequest {
        guard source.indexName == nil || source.index(in: table.schema) != nil else {
            throw .validation("The table does not have the specified index")
        }
        if let token, token != NextToken(after: token.key, of: request, in: table.schema) { throw NextToken.mismatch }
        return try source.request(for: table, after: token?.key, limit: limit) { key, after throws(TableError) in
            guard let (parts, isReversed) = try request.statement.ranges(in: key) else { return .segment(0, of: 1) }
            try checkFilter(in: table.schema)
            guard let after else { return .partitions(parts, isReversed: isReversed) }
            let rest = parts.drop { $0.partition != after.partition || !$0.sort.contains(after.sort) }
            guard !rest.isEmpty else { throw NextToken.mismatch }
            return .partitions(Array(rest), isReversed: isReversed)
        }
    }

    /// Throws if the condition reads an attribute that a global index lacks. DynamoDB allows that only in a scan.
    private func checkFilter(in schema: TableSchema) throws(TableError) {
        guard let index = source.index(in: schema), index.isGlobal,
            let names = schema.names(in: index)?.map({ ByteBuffer(string: $0) }),
            let lacking = source.filter?.attributes.first(where: { !names.contains($0) })
        else { return }
        throw .parameter(
            "Secondary index \(index.name) does not project one or more filter attributes: [\(String(buffer: lacking))]"
        )
    }

    /// Returns whether the ranges end with a key, which saves an empty page. The keys of an index are not unique.
    private func ends(at last: Item, in schema: KeySchema) throws(TableError) -> Bool {
        guard source.indexName == nil, let (parts, isReversed) = try request.statement.ranges(in: schema),
            let key = schema.key(of: last), let part = parts.last, part.partition == key.partition,
            part.sort.contains(key.sort)
        else { return false }
        let rest = part.sort.after(key.sort, isReversed: isReversed)
        return schema.sort.isEmpty || !rest.contains(rest.start)
    }
}
