import Causality
import Coordinator
import NodeCore

/// The service of another program, which has only gets and puts. Its keys have no votes.
struct ForeignKeyService: KeyService {
    let service: any NodeService

    func perform(
        _ request: KeyRequest, via interface: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void
    ) {
        let interface: ClientInterface = ClientInterface(interface)
        switch request {
        case .get(let get):
            service.serve(.get(get), via: interface) { completion(KeyResponse($0)) }
        case .put(let put):
            service.serve(.put(put), via: interface) { completion(KeyResponse($0)) }
        case .atomic(let command) where !command.operation.needsVote:
            completion(.failed(.invalid("the service behind this port has no atomic operations")))
        case .atomic(let command):
            service.serve(.get(GetRequest(key: command.key)), via: interface) { completion(KeyResponse($0)) }
        }
    }
}
