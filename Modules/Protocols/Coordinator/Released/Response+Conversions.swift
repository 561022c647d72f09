import Causality
import Ring
import StateMachines

// The public responses are also the forms on the wire, which every release reads. Some of their cases stand for several
// of those inside, and the request tells which one is meant.

extension Response {
    /// What an atomic operation returns becomes the only value of an object.
    package init(_ response: consuming KeyResponse) {
        switch consume response {
        case .found(let object): self = .found(object)
        case .absent: self = .absent
        case .written(let dot, let object): self = .written(dot: dot, object: object)
        case .failed(let failure): self = .failed(RequestFailure(failure))
        case .returned(let bytes, let contentType, let dot):
            let carrier: Sibling = Sibling(
                dot: dot ?? Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1), timestamp: .zero,
                content: .value(bytes, contentType: contentType))
            self = dot.map { .written(dot: $0, object: Object(carrier)) } ?? .found(Object(carrier))
        }
    }
}

extension KeyResponse {
    /// Converts the response to a get or a put. That to an atomic operation also needs ``answering(_:)``.
    package init(_ response: consuming Response) {
        switch consume response {
        case .found(let object): self = .found(object)
        case .absent: self = .absent
        case .written(let dot, let object): self = .written(dot: dot, object: object)
        case .failed(let failure): self = .failed(KeyFailure(failure))
        }
    }

    /// Returns what a response that has come from the wire means for an operation.
    package func answering(_ operation: AtomicOperation) -> KeyResponse {
        func unpacked(_ object: Object, dot: Dot?) -> KeyResponse {
            guard case .value(let bytes, let contentType) = object.siblings.first?.content else { return self }
            return .returned(bytes, contentType: contentType, dot: dot)
        }
        return switch self {
        case .found(let object) where operation.change != .none && !operation.needsVote: unpacked(object, dot: nil)
        case .written(let dot, let object?) where operation.returned != .object || operation.isProgram:
            unpacked(object, dot: dot)
        default: self
        }
    }
}

extension ReplicaResponse {
    package init(_ response: consuming PeerResponse) {
        switch consume response {
        case .copy(let object): self = .copy(object)
        case .nonVotingCopy(let object): self = .coordinated(object.map(Response.found) ?? .absent, at: nil)
        case .stored(let isDurable): self = .stored(durable: isDurable)
        case .coordinated(let response, let time): self = .coordinated(Response(response), at: time)
        case .tooLate(let time), .farewell(let time): self = .tooLate(time)
        case .time(let time): self = .time(time)
        case .differentView(let epoch): self = .differentView(epoch)
        case .busy, .storedButUnseen: self = .busy
        case .damaged: self = .damaged
        // A public request has no hash.
        case .failed, .lacksRoom, .same: self = .failed
        }
    }
}

extension PeerResponse {
    /// What a response answers.
    package enum Question: Sendable {
        /// A read, or the write-back of its result.
        case read
        case write
        case forward
        /// None: the response is the last one of a node that stops.
        case none
    }

    package init(_ response: consuming ReplicaResponse, to question: Question) {
        switch consume response {
        case .copy(let object):
            self = question == .write && object != nil ? .storedButUnseen : .copy(object)
        case .coordinated(let response, let time):
            switch (question, response) {
            case (.read, .found(let object)): self = .nonVotingCopy(object)
            case (.read, .absent): self = .nonVotingCopy(nil)
            default: self = .coordinated(KeyResponse(response), at: time)
            }
        case .stored(let isDurable): self = .stored(durable: isDurable)
        case .tooLate(let time): self = question == .none ? .farewell(time) : .tooLate(time)
        case .time(let time): self = .time(time)
        case .differentView(let epoch): self = .differentView(epoch)
        case .busy: self = .busy
        case .damaged: self = .damaged
        case .failed: self = .failed
        }
    }
}
