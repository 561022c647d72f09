import RowGroups
import StateMachines
import TableItems

/// Checks that a draft is whole, and puts it in the place of its table.
struct DraftInstallation {
    let name: DraftName
    let itemCount: Int
    let source: UInt64
    /// Throws unless the draft may take the place of a table, or with `nil` a free name.
    let consent: (Table?) throws(TableError) -> Void
    let drafts: Drafts
    let deadline: Instant
    let completion: Completion<DraftAnswer>

    private var calls: Calls { drafts.calls }

    func run() {
        drafts.findSharding { result in
            if let sharding = result.value(else: completion) { count(in: sharding.shards) }
        }
    }

    /// Counts before it looks at the draft. If that is not the table by then, no client has changed the count.
    private func count(in shards: [Int]) {
        gatherAll(shards) {
            calls.send(Measure(spaces: [name.id]), to: .shard($0), then: $1)
        } then: { result in
            guard let sizes = result.value(else: completion) else { return }
            install(counted: sizes.joined().reduce(0) { $0 + $1.itemCount })
        }
    }

    private func install(counted: Int) {
        drafts.renew(name) { draft in
            drafts.catalogue.lookUp(LookUp(names: [name.table])) { result in
                guard let excerpt = result.value(else: completion) else { return }
                let current: Table? = excerpt.tables.first
                guard current?.schema.id != name.id else { return spreadFence() }
                guard draft.value(else: completion) != nil else { return }
                do throws(TableError) {
                    guard counted == itemCount else {
                        throw .validation("The draft of the table has \(counted) items, and not \(itemCount)")
                    }
                    try consent(current?.isDeleting == true ? nil : current)
                    replace(current)
                } catch {
                    completion(.failure(.failed(.refused(error))))
                }
            }
        }
    }

    private func replace(_ old: Table?) {
        let step = InstallDraft(name: name, old: old, source: source)
        calls.send(step, to: .catalogue, pass: drafts.pass) { result in
            switch result.value(else: completion) {
            case .installed: spreadFence()
            case .outdated:
                if calls.now < deadline { install(counted: itemCount) } else { completion(.failure(.timeout)) }
            case .tooManyTables: completion(.failure(.failed(.refused(Table.tooMany))))
            case nil: break
            }
        }
    }

    /// Answers once no node can use the old table any more.
    private func spreadFence() {
        drafts.catalogue.open([name.table]) { result in
            guard case .success(let excerpt) = result else {
                let reason: String = "the new table is in place, but some of its shards do not answer"
                return completion(.failure(.failed(.unknown(GroupFailure(.unavailable, reason)))))
            }
            guard let table = excerpt.tables.first else { return completion(.success(.done)) }
            drafts.catalogue.complete(table, at: excerpt.version) { _ in completion(.success(.done)) }
        }
    }
}
