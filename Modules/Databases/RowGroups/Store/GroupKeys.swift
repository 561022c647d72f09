import Causality
import Coordinator
import Hashing
import StateMachines

/// Turns the calls of groups into requests for keys.
///
///     head   closed prefix 16 · 0 · place 2 · length of the group's name, a varint · the name
///     page   closed prefix 16 · 1 · place 2 · length of the group's name, a varint · the name · the page's name
///
/// The place is the top of the name's Murmur3 hash, so all keys of a group are in one partition (`ClosedKeys`).
package struct GroupKeys: Sendable {
    package enum Request: Equatable, Sendable {
        case key(KeyRequest)
        case listing(ListRequest)
    }

    /// Well below a request's usual timeout, so that its sender has time for another runner.
    private static let timeout: Int64 = Duration.seconds(2).nanoseconds

    package static let standard: GroupKeys = GroupKeys()
    static let lossMark: ByteBuffer = AtomicOperation.lossMark

    package func head(of group: ByteBuffer) -> ByteBuffer { key(of: group, kind: .head) }

    package func page(_ name: PageName, of group: ByteBuffer) -> ByteBuffer {
        var key: ByteBuffer = key(of: group, kind: .page)
        name.encode(into: &key)
        return key
    }

    /// Returns the request for a call. A page or a head may be allowed a part of each replica's reserve.
    package func request(for call: StoreCall, of group: ByteBuffer, reserve: ReservePart? = nil) -> Request {
        let contentType: String = reserve?.rawValue ?? ""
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
                new.map { .set($0, contentType: contentType, .never) } ?? .delete,
                if: old.map { .equals($0) } ?? .absent)
        case .buryHead:
            // A damaged copy does not vote, so only a plain write replaces it. This one has seen no value to remove.
            let write = PutRequest(
                key: head(of: group), content: .value(Self.lossMark, contentType: contentType),
                seeing: .seen(CausalContext()), options: options)
            return .key(.put(write))
        case .readPage(let name, let isFromAll):
            if isFromAll { options.read = .all }
            return .key(.get(GetRequest(key: page(name, of: group), options: options)))
        case .writePage(let name, let bytes):
            // Stores sync a page as they do a vote, whatever their durability is.
            return put(.value(bytes, contentType: contentType), as: name)
        case .deletePage(let name):
            return put(.tombstone, as: name)
        case .listPages(let cursor):
            return .listing(ListRequest(prefix: key(of: group, kind: .page), cursor: cursor, options: options))
        }
    }

    package func result(of response: KeyResponse) -> StoreResult {
        switch response {
        case .found(let object): .read(Self.value(of: object))
        case .absent: .read(nil)
        case .written, .returned: .written
        case .failed(.preconditionFailed): .outdated
        case .failed(let failure): Self.result(of: failure)
        }
    }

    package func result(of response: ListResponse) -> StoreResult {
        switch response {
        case .success(let part): .listed(part.keys.compactMap { try? name(ofPage: $0) }, next: part.next)
        case .failure(let failure): .failed(GroupFailure(.unavailable, failure.description), isCertain: true)
        }
    }

    /// Returns the bytes of a head or a page. All values of a page are the same. A head has one, besides loss marks.
    package static func value(of object: Object) -> ByteBuffer? { slice(of: object)?.detached }

    /// Returns the same without a copy, for an object that does not share its memory with other messages.
    package static func slice(of object: Object) -> ByteBuffer? {
        var mark: ByteBuffer?
        for sibling in object.liveSiblings(at: 0) {
            guard case .value(let bytes, _) = sibling.content else { continue }
            guard bytes == lossMark else { return bytes }
            mark = bytes
        }
        return mark
    }

    private static func result(of failure: RequestFailure) -> StoreResult {
        let kind: GroupFailure.Kind =
            switch failure {
            case .tooLarge: .tooLarge
            case .full: .full
            case .invalid: .invalid
            default: .unavailable
            }
        // A page may be stored although its program is not applied, so the reason must not speak of an outcome.
        let cause: RequestFailure =
            switch failure {
            case .full(let what, _): .full(what, outcome: .notApplied)
            case .storage(let what, _): .storage(what, outcome: .notApplied)
            case .timeout(let required, let available, let missing, _):
                .timeout(required: required, available: available, missing: missing, outcome: .notApplied)
            case .unavailable(let required, let available, let missing, _):
                .unavailable(required: required, available: available, missing: missing, outcome: .notApplied)
            default: failure
            }
        return .failed(GroupFailure(kind, cause.description), isCertain: failure.outcome == .notApplied)
    }

    private func key(of group: ByteBuffer, kind: ClosedKeys.Kind) -> ByteBuffer {
        var key: ByteBuffer = ClosedKeys.start(of: kind, at: UInt16(Murmur3.hash128(group).0 >> 48))
        key.writePrefixed(group)
        return key
    }

    /// Returns the group of a head or a page, as a slice of its key.
    package func group(of key: ByteBuffer) -> ByteBuffer? {
        var rest: ByteBuffer = key
        guard ClosedKeys.contains(key), rest.readSlice(length: ClosedKeys.startByteCount) != nil else { return nil }
        return try? rest.decodePrefixed(limit: GroupLimits.nameBytes, "group")
    }

    package func name(ofPage key: ByteBuffer) throws(DecodingFailure) -> PageName {
        var rest: ByteBuffer = key
        guard ClosedKeys.isPage(key), rest.readSlice(length: ClosedKeys.startByteCount) != nil else {
            throw .invalid("prefix")
        }
        _ = try rest.decodePrefixed(limit: GroupLimits.nameBytes, "group")
        return try PageName(decoding: &rest)
    }
}
