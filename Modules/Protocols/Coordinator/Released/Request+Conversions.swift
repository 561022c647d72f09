import Causality

// The public enums cannot get further cases. Public entry points and codecs convert between them and those inside.

extension KeyRequest {
    package init(_ request: Request) {
        switch request {
        case .get(let get): self = .get(get)
        case .put(let put): self = .put(put)
        }
    }
}

extension Request {
    /// Returns `nil` for an atomic operation.
    package init?(_ request: KeyRequest) {
        switch request {
        case .get(let get): self = .get(get)
        case .put(let put): self = .put(put)
        case .atomic: return nil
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
            case .coordinate(let put, let view, let lease): .coordinate(.plain(put), view: view, lease: lease)
            case .time: .time
            }
    }
}

extension ReplicaRequest {
    /// Returns `nil` for an atomic operation.
    package init?(_ request: PeerRequest) {
        switch request {
        case .read(let key, let view, let generation): self = .read(key: key, view: view, generation: generation)
        case .store(let key, let object, let purpose, let generation):
            self = .store(key: key, object: object, purpose: purpose, generation: generation)
        case .coordinate(.plain(let put), let view, let lease): self = .coordinate(put, view: view, lease: lease)
        case .coordinate(.atomic, _, _): return nil
        case .time: self = .time
        }
    }
}
