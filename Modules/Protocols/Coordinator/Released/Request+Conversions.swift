import Causality
import Ring
import StateMachines

// The public enums cannot get further cases. Public entry points and codecs convert between them and those inside.
// Programs may relay requests that they do not understand, so in its public form, a put carries an atomic operation.

extension PutRequest {
    /// A condition that no copy meets, so that a program which takes the request for a plain write stores nothing.
    private static let never: Precondition = .unchanged(
        since: CausalContext([Dot(actor: ActorID(node: .zero, epoch: 1), counter: Dot.counterLimit)]))

    package init(_ request: WriteRequest) {
        switch request {
        case .plain(let put):
            self = put
        case .atomic(let command):
            let isDelete: Bool = command.operation.change == .delete
            self.init(
                key: command.key, content: isDelete ? .tombstone : .value(ByteBuffer(), contentType: ""),
                precondition: Self.never, options: command.options)
            carried = command.operation
        }
    }
}

extension WriteRequest {
    package init(_ put: PutRequest) {
        self = put.carried.map { .atomic(AtomicCommand($0, on: put.key, timeout: put.options.timeout)) } ?? .plain(put)
    }
}

extension KeyRequest {
    package init(_ request: Request) {
        switch request {
        case .get(let get): self = .get(get)
        case .put(let put): self.init(writing: WriteRequest(put))
        }
    }

    package init(writing request: WriteRequest) {
        switch request {
        case .plain(let put): self = .put(put)
        case .atomic(let command): self = .atomic(command)
        }
    }
}

extension Request {
    /// Returns `nil` for a kind of request that has no public form.
    package init?(_ request: KeyRequest) {
        switch request {
        case .get(let get): self = .get(get)
        case .put(let put): self = .put(put)
        case .atomic(let command): self = .put(PutRequest(.atomic(command)))
        }
    }
}

extension PeerRequest {
    package init(_ request: ReplicaRequest) {
        self =
            switch request {
            case .read(let key, let view, let generation): .read(key: key, view: view, generation: generation)
            case .store(let key, let object, let purpose, let generation):
                .store(key: key, object: object, purpose: purpose, generation: generation)
            case .coordinate(let put, let view, let lease): .coordinate(WriteRequest(put), view: view, lease: lease)
            case .time: .time
            }
    }
}

extension ReplicaRequest {
    package init(_ request: PeerRequest) {
        self =
            switch request {
            case .read(let key, let view, let generation, _): .read(key: key, view: view, generation: generation)
            case .store(let key, let object, let purpose, let generation):
                .store(key: key, object: object, purpose: purpose, generation: generation)
            case .coordinate(let write, let view, let lease): .coordinate(PutRequest(write), view: view, lease: lease)
            case .time: .time
            }
    }
}
