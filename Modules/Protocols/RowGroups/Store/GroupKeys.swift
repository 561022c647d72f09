import Causality
import Coordinator
import StateMachines

/// Turns the calls of groups into requests for keys.
///
///     head   prefix · length of the group's name, a varint · the name · 0
///     page   prefix · length of the group's name, a varint · the name · 1 · the page's name
package struct GroupKeys: Sendable {
    package enum Request: Equatable, Sendable {
        case key(KeyRequest)
        case listing(ListRequest)
    }

    /// Well below a request's usual timeout, so that its sender has time for another runner.
    private static let timeout: Int64 = Duration.seconds(2).nanoseconds

    private let prefix: ByteBuffer

    /// Creates the keys that begin with some bytes. Nothing else may write such keys.
    package init(prefix: ByteBuffer) {
        self.prefix = prefix
    }

    package func head(of group: ByteBuffer) -> ByteBuffer { key(of: group, kind: 0) }

    package func page(_ name: PageName, of group: ByteBuffer) -> ByteBuffer {
        var key: ByteBuffer = key(of: group, kind: 1)
        name.encode(into: &key)
        return key
    }

    package func request(for call: StoreCall, of group: ByteBuffer) -> Request {
        var options: RequestOptions = RequestOptions(
            read: .quorum, write: .quorum, sloppy: false, timeout: Self.timeout)
        func atomic(_ change: AtomicOperation.Change, if condition: AtomicOperation.Condition) -> Request {
            let operation: AtomicOperation = AtomicOperation(change, if: condition, siblings: .all)
            return .key(.atomic(AtomicCommand(operation, on: head(of: group), timeout: Self.timeout)))
        }
        func put(_ content: Sibling.Content, as name: PageName) -> Request {
            .key(.put(PutRequest(key: page(name, of: group), content: content, options: options)))
        }
        switch call {
        case .readHead(let isAtomic):
            return isAtomic
                ? atomic(.none, if: .always) : .key(.get(GetRequest(key: head(of: group), options: options)))
        case .swapHead(let old, let new):
            // The bytes of a head include its ID and version, so they never return.
            return atomic(
                new.map { .set($0, contentType: "", .never) } ?? .delete, if: old.map { .equals($0) } ?? .absent)
        case .readPage(let name, let isFromAll):
            if isFromAll { options.read = .all }
            return .key(.get(GetRequest(key: page(name, of: group), options: options)))
        case .writePage(let name, let bytes):
            options.durableWrite = .quorum
            return put(.value(bytes, contentType: ""), as: name)
        case .deletePage(let name):
            return put(.tombstone, as: name)
        case .listPages(let cursor):
            return .listing(ListRequest(prefix: key(of: group, kind: 1), cursor: cursor, options: options))
        }
    }

    package func result(of response: KeyResponse) -> StoreResult {
        switch response {
        case .found(let object): .read(Self.value(of: object))
        case .absent: .read(nil)
        case .written, .returned: .written
        case .failed(.preconditionFailed): .outdated
        case .failed(let failure): Self.result(of: failure)
        case .fellBack: .failed(GroupFailure(.invalid, "an owner has not run an atomic operation"), isCertain: true)
        }
    }

    package func result(of response: ListResponse) -> StoreResult {
        switch response {
        case .success(let part): .listed(part.keys.compactMap { try? name(ofPage: $0) }, next: part.next)
        case .failure(let failure): .failed(GroupFailure(.unavailable, failure.description), isCertain: true)
        }
    }

    /// Returns the bytes of a head or a page. All values of a page are the same, and a head has only one.
    package static func value(of object: Object) -> ByteBuffer? {
        for sibling in object.liveSiblings(at: 0) {
            if case .value(let bytes, _) = sibling.content { return bytes.detached }
        }
        return nil
    }

    private static func result(of failure: KeyFailure) -> StoreResult {
        let kind: GroupFailure.Kind =
            switch failure {
            case .tooLarge: .tooLarge
            case .unsupported, .invalid: .invalid
            default: .unavailable
            }
        return .failed(GroupFailure(kind, failure.description), isCertain: failure.outcome == .notApplied)
    }

    private func key(of group: ByteBuffer, kind: UInt8) -> ByteBuffer {
        var key: ByteBuffer = prefix
        key.writePrefixed(group)
        key.writeInteger(kind)
        return key
    }

    package func name(ofPage key: ByteBuffer) throws(DecodingFailure) -> PageName {
        var rest: ByteBuffer = key
        guard rest.readSlice(length: prefix.readableBytes) == prefix else { throw .invalid("prefix") }
        _ = try rest.decodePrefixed(limit: GroupLimits.nameBytes, "group")
        _ = try rest.decodeInteger(as: UInt8.self, "kind")
        return try PageName(decoding: &rest)
    }
}
