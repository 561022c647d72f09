import JSONText
import StateMachines
import TableEngine
import TableItems

/// The operations on several independent items. All are checked before the first is performed.
enum BatchCalls {
    /// The requests for one table, by the name or the ARN under which the client has given them.
    private struct Section {
        let label: String
        var options: [Parameter] = []
        /// The JSON of each request, and its place in the batch.
        var requests: [(json: ByteBuffer, place: Int)] = []

        func requests(at places: Set<Int>) -> [String] {
            requests.filter { places.contains($0.place) }.map { String(buffer: $0.json) }
        }
    }

    static let duplicates: TableError = .validation("Provided list of item keys contains duplicates")
    static let replyByteLimit: Int = 16 << 20

    static func get(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let usage: Usage = try Usage(given)
        var (accesses, sections, reads): ([DynamoCall.Access], [Section], [ItemRead]) = ([], [], [])
        for entry in try given.required("RequestItems").members(1...100).all {
            let table: Int = accesses.add(DynamoCall.Access(table: try entry.nameAsTable(), reads: true))
            let options: Parameters = try entry.members()
            let (projection, rate): (Projection?, Double) = try (ItemRead.projection(options), Usage.readRate(options))
            var section: Section = Section(label: entry.name, options: options.all.filter { $0.name != "Keys" })
            for key in try options.required("Keys").list(1...100) {
                guard reads.count < 100 else { throw .validation("Too many items requested for the BatchGetItem call") }
                section.requests.append((key.json, reads.count))
                reads.append(ItemRead(table: table, key: try key.item(), projection: projection, rate: rate))
            }
            sections.append(section)
        }
        return Translation(accesses, count: reads.count) { [reads] tables throws(TableError) in
            let addresses: [ItemAddress] = try reads.map { read throws(TableError) in try read.address(in: tables) }
            guard Set(addresses).count == reads.count else { throw duplicates }
            return addresses.map { .get([$0]) }
        } reply: { [reads, sections] tables, results, json in
            var (usage, left, byteCount): (Usage, Set<Int>, Int) = (usage, unprocessed(results), 0)
            try json.object("Responses") { json in
                for section in sections {
                    try json.list(section.label, section.requests.map(\.place)) { json, place in
                        guard !left.contains(place) else { return }
                        let stored: StoredItem? = try ItemRead.items(in: results[place])[0]
                        byteCount += stored?.byteCount ?? 0
                        // Escapes and short values make the JSON many times as large as its items.
                        if max(byteCount, json.bytes.count) > replyByteLimit {
                            left.insert(place)
                        } else if let item = try reads[place].item(stored, in: tables, usage: &usage) {
                            json.write(item)
                        }
                    }
                }
            }
            json.object("UnprocessedKeys") { json in
                for section in sections {
                    let keys: [String] = section.requests(at: left)
                    guard !keys.isEmpty else { continue }
                    json.object(section.label) { json in
                        json.list("Keys", keys) { $0.write(json: $1) }
                        for option in section.options { json.write(option.name, literal: String(buffer: option.json)) }
                    }
                }
            }
            usage.write(for: tables, to: &json)
        }
    }

    static func write(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let usage: Usage = try Usage(given)
        var (accesses, sections, writes): ([DynamoCall.Access], [Section], [ItemWrite]) = ([], [], [])
        for entry in try given.required("RequestItems").members(1...25).all {
            let table: String = try entry.nameAsTable()
            var section: Section = Section(label: entry.name)
            for request in try entry.list(1...25) {
                guard writes.count < 25 else {
                    throw .validation("Too many items requested for the BatchWriteItem call")
                }
                let (kind, members): (ItemWrite.Kind, Parameters) = try request.members().one(
                    of: ["PutRequest": .put, "DeleteRequest": .delete], in: "A WriteRequest")
                var write: ItemWrite = try ItemWrite(kind, members, usage: usage)
                guard write.change.condition == nil else { throw .validation("A WriteRequest cannot have a condition") }
                write.table = accesses.add(write.access(to: table))
                section.requests.append((request.json, writes.count))
                writes.append(write)
            }
            sections.append(section)
        }
        let names: [RequestName]? = origin.names(of: "batch", given, count: writes.count)
        return Translation(accesses, count: writes.count) { [writes] tables throws(TableError) in
            let steps: [(item: ItemAddress, change: ItemChange)] = try writes.map { write throws(TableError) in
                try write.step(in: tables)
            }
            guard Set(steps.map(\.item)).count == steps.count else { throw duplicates }
            return steps.indices.map { .write([steps[$0]], name: names?[$0]) }
        } reply: { [writes, sections] tables, results, json in
            // A write that may have been applied is not unprocessed: only a repetition of this request has its name.
            for case .failure(.unknown(let cause)) in results { throw TableFailure.unknown(cause) }
            for case .failure(let failure) in results where origin.isRetry {
                // If others were applied, the error must not say that the request was not.
                if case .notApplied(let cause) = failure, !unprocessed(results).isEmpty {
                    throw TableFailure.unknown(cause)
                }
                throw failure
            }
            let left: Set<Int> = unprocessed(results)
            var (usage, written): (Usage, [ItemWrite]) = (usage, [])
            for (place, write) in writes.enumerated() where !left.contains(place) {
                usage.add(try ItemWrite.report(in: results[place]), in: tables[write.table])
                written.append(write)
            }
            json.object("UnprocessedItems") { json in
                for section in sections {
                    let requests: [String] = section.requests(at: left)
                    if !requests.isEmpty { json.list(section.label, requests) { $0.write(json: $1) } }
                }
            }
            usage.write(for: tables, written: written, to: &json)
        }
    }

    /// Returns the places of the operations that have failed; none if all have, so that the first gives its error.
    private static func unprocessed(_ results: Translation.Results) -> Set<Int> {
        let failed: [Int] = results.indices.filter { place in
            switch results[place] {
            case .failure, .success(.rejected): true
            case .success: false
            }
        }
        return failed.count == results.count ? [] : Set(failed)
    }
}

extension [DynamoCall.Access] {
    /// Merges an access into that to the same table, or appends it. Returns its place.
    mutating func add(_ new: Element) -> Int {
        guard let place = firstIndex(where: { $0.table == new.table }) else {
            append(new)
            return count - 1
        }
        let old: Element = self[place]
        self[place] = Element(table: new.table, reads: old.reads || new.reads, writes: old.writes || new.writes)
        return place
    }
}
