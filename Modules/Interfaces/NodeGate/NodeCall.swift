import AccessControl
import ClusterMessages
import Coordinator
import NIOCore
import NodeControl

/// A method of `NodeService` with its arguments, and the operation that the ``Gate`` sees for it. Only this file pairs
/// the two, so an interface cannot describe one operation and perform another.
package struct NodeCall<Answer: Sendable> {
    typealias Begin = (any NodeService, @escaping @Sendable (Answer) -> Void) -> Void

    let operation: ClientOperation
    let begin: Begin

    private init(_ kind: ClientOperation.Kind, of keys: ClientOperation.Keys? = nil, begin: @escaping Begin) {
        operation = ClientOperation(kind, of: keys)
        self.begin = begin
    }

    package static func list(_ request: ListRequest) -> Self where Answer == ListResponse {
        Self(.list, of: .prefix(request.prefix)) { $0.list(request, completion: $1) }
    }

    /// Lists a page, and leaves out the keys of Redis's databases 1 to 15. So it needs no grant for these.
    package static func listDatabaseZero(_ request: ListRequest) -> Self where Answer == ListResponse {
        let scope: KeyScope = KeyScope(prefix: request.prefix, onlyInDatabaseZero: true)
        return Self(.list, of: .init(prefix: request.prefix, onlyInDatabaseZero: true)) { node, completion in
            node.list(request) { response in
                completion(
                    response.map { page in
                        KeyPage(keys: page.keys.filter { scope.contains($0) }, next: page.next, missing: page.missing)
                    })
            }
        }
    }

    package static func readiness() -> Self where Answer == Readiness {
        Self(.readiness) { $0.readiness(completion: $1) }
    }

    /// Gets the readiness of a node that has to reach a majority of every partition, or else a local quorum.
    package static func localReadiness() -> Self where Answer == Readiness {
        Self(.readiness) { node, completion in
            node.readiness { readiness in
                guard case .ready(hasQuorum: false, _) = readiness else { return completion(readiness) }
                node.knownStatus { status in
                    let reason = "this node cannot reach a local quorum of some partitions: see toystore status"
                    completion(status.ownSite?.localQuorum == true ? readiness : .notReady(reason))
                }
            }
        }
    }

    /// Gets the status, without the tables that the caller may not use. Only an administrator gets the names of keys.
    package static func clusterStatus(for caller: Requester?) -> Self where Answer == ClusterStatus {
        Self(.status) { node, completion in
            node.clusterStatus { whole in
                var status = whole
                status.keepTables { caller?.mayUse(table: $0) ?? true }
                if caller?.writablePrefixes != nil { status.removeKeys() }
                completion(status)
            }
        }
    }

    package static func knownStatus() -> Self where Answer == ClusterStatus {
        Self(.status) { $0.knownStatus(completion: $1) }
    }

    package static func ringStatus() -> Self where Answer == RingStatus {
        Self(.ring) { $0.ringStatus(completion: $1) }
    }

    package static func locate(_ key: ByteBuffer) -> Self where Answer == KeyLocation {
        Self(.locate, of: .key(key)) { $0.locate(key, completion: $1) }
    }

    package static func explain(_ key: ByteBuffer) -> Self where Answer == KeyExplanation {
        Self(.explain, of: .key(key)) { $0.explain(key, completion: $1) }
    }

    package static func plan(_ request: PlanRequest) -> Self where Answer == MembershipAnswer {
        Self(.plan) { $0.plan(request, completion: $1) }
    }

    package static func commit(_ request: CommitRequest) -> Self where Answer == MembershipAnswer {
        Self(.commit) { $0.commit(request, completion: $1) }
    }

    package static func repair(_ request: RepairRequest) -> Self where Answer == RepairStatus {
        Self(request.action == nil && request.loss == nil ? .repairStatus : .repairAction) {
            $0.repair(request, completion: $1)
        }
    }

    package static func quarantine(_ request: QuarantineRequest) -> Self where Answer == QuarantinePage {
        let keys = request.key.map { ClientOperation.Keys.key(ByteBuffer(bytes: $0)) } ?? .all
        return Self(request.action == nil ? .quarantineListing : .quarantineAction, of: keys) {
            $0.quarantine(request, completion: $1)
        }
    }
}
