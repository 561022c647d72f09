import Coordinator
import KeyQueries
import Ring
import RowGroups
import StateMachines
import TableEngine

/// Looks for any data in a cluster that is to become a standby.
struct DataSearch {
    let port: any ApplyPort
    let completion: ApplyDesk.Completion

    func run() {
        // A client's tombstone would stay beside the archive's value, and hide it as the later write.
        var request = RangeRequest(limit: 1, options: RequestOptions(read: .all))
        request.includesDeleted = true
        searchKeys(request)
    }

    private func searchKeys(_ request: RangeRequest) {
        port.list(request) { answer in
            switch ApplyAnswer.keys(answer).asPageOfAllMembers {
            case .failure(let failure):
                completion(.failed(failure))
            case .success(let page) where !page.entries.isEmpty:
                completion(.names(["plain keys, or deleted ones that are not reaped yet"]))
            case .success(let page):
                var rest = request
                rest.after = page.next
                if page.next == nil { searchDatabases(from: 0) } else { searchKeys(rest) }
            }
        }
    }

    private func searchDatabases(from number: Int) {
        guard number < port.databases.count else { return searchTables() }
        port.countKeys(inDatabase: number) { result in
            switch result {
            case .success(0): searchDatabases(from: number + 1)
            case .success: completion(.names(["keys in database \(number)"]))
            case .failure(let failure): completion(.failed(ApplyFailure(failure)))
            }
        }
    }

    private func searchTables() {
        port.perform(.list) { outcome in
            let answer = ApplyDesk.answer(for: outcome)
            guard case .names(let names) = answer else { return completion(answer) }
            completion(.names(names.prefix(1).map { "the table \($0)" }))
        }
    }
}
