import Causality
import Coordinator
import HTTPServing
import KeyQueries
import NIOHTTP1
import NodeControl
import NodeMetrics
import StateMachines

/// A parsed request without its body. It is determined from the head alone, so that a body is read only if the request
/// may have one, and only up to its limit.
enum ParsedRequest {
    /// Reads a key.
    case get(GetRequest, Presentation)
    /// Reads a key once it has changed.
    indirect case wait(WaitingRead)
    /// Writes, deletes or increments a key. The content of a put is empty until its body has arrived.
    case put(KeyWrite, Presentation)
    /// Runs the operations that are in the body.
    case batch
    /// Lists a page of keys.
    case list(ListRequest, note: String?)
    /// Lists that page and all that follow it.
    case listAll(ListRequest, note: String?)
    /// Lists a page in the order of the keys.
    indirect case range(RangeRequest, PageStyle)
    /// Lists that page and all that follow it.
    indirect case rangeAll(RangeRequest, PageStyle)
    /// Reads a page of a feed.
    indirect case changes(ChangesRequest, PageStyle)
    /// Streams that page and all that follow it.
    indirect case changeStream(ChangesRequest, PageStyle)
    /// Reads the databases of the Redis ports.
    indirect case databases(DatabaseRequest)
    /// Plans the changes to the membership that are in the body.
    case plan
    /// Applies the plan that is in the body.
    case commit
    /// Cancels the departure of the member that is in the body.
    case cancel
    /// Shows or directs anti-entropy.
    case repair(RepairRequest)
    /// Lists, restores or discards quarantined keys.
    case quarantine(QuarantineRequest)
    /// Streams the node's events.
    case events(withStatus: Bool)
    /// Reads the node's metrics.
    case metrics(MetricsSnapshot.Format)
    /// Asks whether the node is ready.
    case readiness(needsQuorum: Bool, mayBeLocal: Bool)
    /// Anything that does not concern values.
    case status(Route)

    var isBatch: Bool {
        if case .batch = self { true } else { false }
    }

    var isEventStream: Bool {
        switch self {
        case .changeStream, .events: true
        default: false
        }
    }

    /// Whether the response may contain values, or many keys.
    var mayAnswerMuch: Bool {
        switch self {
        case .get, .batch, .list, .listAll, .wait, .range, .rangeAll, .changes, .changeStream, .databases: true
        case .put(let write, _): write.put.returnsObject
        case .plan, .commit, .cancel, .repair, .quarantine, .events, .metrics, .readiness, .status: false
        }
    }

    /// Whether a failure has to tell if anything was changed.
    var isWrite: Bool {
        switch self {
        case .put, .batch, .plan, .commit, .cancel: true
        case .repair(let request): request.action != nil
        case .quarantine(let request): request.action != nil
        case .get, .list, .listAll, .events, .metrics, .readiness, .status: false
        case .wait, .range, .rangeAll, .changes, .changeStream, .databases: false
        }
    }

    /// Whether the body is part of the request.
    var hasBody: Bool {
        switch self {
        case .put(let write, _): write.put.content != .tombstone
        case .batch, .plan, .commit, .cancel: true
        case .get, .list, .listAll, .repair, .quarantine, .events, .metrics, .readiness, .status: false
        case .wait, .range, .rangeAll, .changes, .changeStream, .databases: false
        }
    }

    init(_ head: RequestHead, limits: HTTPAPIConfiguration) throws(Problem) {
        let target = head.target
        do throws(Problem) {
            if let field = head.unknownField { throw .unknown(field, known: ["X-Toystore-Context"]) }
            let route = try Route(path: target.path)
            guard route.methods.contains(head.method) else { throw .methodNotAllowed(route.methods) }
            switch (route, head.method) {
            case (.keyValue(let key), .PUT), (.keyValue(let key), .DELETE), (.keyValue(let key), .POST):
                self = try Self.write(key, head, target, limits)
            case (.keyValue(let key), _):
                self = try Self.read(key, head, target, limits)
            case (.batch, _), (.plan, _), (.commit, _), (.cancel, _):
                _ = try QueryParameters(query: target.query, known: [], limits: limits)
                try Self.checkJSON(head)
                switch route {
                case .plan: self = .plan
                case .commit: self = .commit
                case .cancel: self = .cancel
                default: self = .batch
                }
            case (.keys, _):
                self = try Self.listing(head, limits)
            case (.changes, _):
                self = try Self.feed(head, limits)
            case (.databases(let resource), _):
                self = .databases(try DatabaseRequest(resource, query: target.query))
            case (.repair, _):
                let parameters = try Self.parameters(ofAction: head, target, known: [.local], limits)
                let action = head.method == .POST ? try parameters.action(or: RepairRequest.Action.compare) : nil
                self = .repair(RepairRequest(action: action, local: parameters.isLocal))
            case (.quarantine(let key), _):
                let parameters = try Self.parameters(ofAction: head, target, known: key == nil ? [.from] : [], limits)
                var request = QuarantineRequest(key: key.map { Array($0.readableBytesView) }, from: parameters.from)
                if head.method == .POST { request.action = try parameters.action(or: nil) as QuarantineRequest.Action }
                self = .quarantine(request)
            case (.events, _):
                let parameters = try QueryParameters(query: target.query, known: [.status], limits: limits)
                self = .events(withStatus: parameters.wantsStatus)
            case (.readiness, _):
                let parameters = try QueryParameters(query: target.query, known: [.quorum], limits: limits)
                self = .readiness(needsQuorum: parameters.needsQuorum, mayBeLocal: parameters.acceptsLocalQuorum)
            case (.metrics, _):
                _ = try QueryParameters(query: target.query, known: [], limits: limits)
                self = .metrics(MediaType.prefersOpenMetrics(accept: head.accept) ? .openMetrics : .prometheus)
            default:
                _ = try QueryParameters(query: target.query, known: [], limits: limits)
                self = .status(route)
            }
        } catch {
            throw error.notApplied(!head.method.isSafe)
        }
    }

    /// Checks that the body is JSON. Web pages may send some other types to any address without a preflight request,
    /// but not this one.
    private static func checkJSON(_ head: RequestHead) throws(Problem) {
        try checkCoding(head, because: "send the JSON uncompressed")
        let type = head.contentType?.prefix { $0 != ";" }.trimmed.lowercased()
        guard type == "application/json" else {
            var problem = Problem.invalid("Content-Type", "must be application/json")
            problem.status = .unsupportedMediaType
            throw problem
        }
    }

    private static func read(
        _ key: ByteBuffer, _ head: RequestHead, _ target: Target, _ limits: HTTPAPIConfiguration
    ) throws(Problem) -> ParsedRequest {
        let parameters = try QueryParameters(query: target.query, known: QueryParameters.Name.singleGet, limits: limits)
        var presentation = try presentation(head, isRead: true)
        presentation.resolution = parameters.resolution
        let get: GetRequest = GetRequest(key: key, options: parameters.options)
        guard let wait = parameters.wait else { return .get(get, presentation) }
        return .wait(WaitingRead(get, as: presentation, for: wait))
    }

    private static func listing(_ head: RequestHead, _ limits: HTTPAPIConfiguration) throws(Problem) -> ParsedRequest {
        let parameters: QueryParameters = try QueryParameters(
            query: head.target.query, known: QueryParameters.Name.listing, limits: limits)
        let listing: ListingParameters = parameters.listing
        let wantsAll: Bool = MediaType.prefersLines(accept: head.accept)
        if listing.isOrderedByKey {
            var request: RangeRequest = try listing.rangeRequest(options: parameters.options)
            request.isOfLastWrites = parameters.resolution == .latest
            return wantsAll ? .rangeAll(request, parameters.pageStyle) : .range(request, parameters.pageStyle)
        }
        var request: ListRequest = try listing.listRequest(options: parameters.options)
        request.isOfLastWrites = parameters.resolution == .latest
        return wantsAll ? .listAll(request, note: listing.note) : .list(request, note: listing.note)
    }

    private static func feed(_ head: RequestHead, _ limits: HTTPAPIConfiguration) throws(Problem) -> ParsedRequest {
        let parameters: QueryParameters = try QueryParameters(
            query: head.target.query, known: QueryParameters.Name.feed, limits: limits)
        let listing: ListingParameters = parameters.listing
        var request: ChangesRequest = listing.changesRequest(wait: parameters.wait ?? .zero)
        guard MediaType.prefersEvents(accept: head.accept) else { return .changes(request, parameters.pageStyle) }
        // A browser that connects again repeats the address, whose cursor is then out of date.
        request.cursor = try ListingParameters.cursor(head.lastEventID ?? "", named: "Last-Event-ID") ?? request.cursor
        return .changeStream(request, parameters.pageStyle)
    }

    private static func write(
        _ key: ByteBuffer, _ head: RequestHead, _ target: Target, _ limits: HTTPAPIConfiguration
    ) throws(Problem) -> ParsedRequest {
        let known: [QueryParameters.Name] =
            switch head.method {
            case .PUT: QueryParameters.Name.put
            case .POST: QueryParameters.Name.post
            default: QueryParameters.Name.delete
            }
        let parameters = try QueryParameters(query: target.query, known: known, limits: limits)
        if head.method == .POST, parameters.increment == nil {
            throw .postWithoutIncrement
        }
        // RFC 9110, 13.1.4: with If-Match, it is to be ignored.
        if head.ifUnmodifiedSince != nil, head.ifMatch == nil {
            throw .invalid(
                "If-Unmodified-Since", "a date cannot tell writes apart: send the ETag of a read in If-Match")
        }
        let type = head.method == .PUT ? try contentType(of: head) : ""
        let fields = KeyWrite.Fields(
            ifMatch: head.ifMatch, ifNoneMatch: head.ifNoneMatch, context: head.context,
            contextName: "X-Toystore-Context")
        let write = try KeyWrite(
            key: key, content: head.method == .DELETE ? .tombstone : .value(ByteBuffer(), contentType: type),
            fields: fields, parameters: parameters)
        return .put(write, try presentation(head, isRead: false))
    }

    private static func presentation(_ head: RequestHead, isRead: Bool) throws(Problem) -> Presentation {
        var presentation = Presentation()
        presentation.prefersJSON = MediaType.prefersJSON(accept: head.accept)
        if isRead {
            presentation.ifMatch = try tags(head.ifMatch, named: "If-Match")
            presentation.ifNoneMatch = try tags(head.ifNoneMatch, named: "If-None-Match")
        }
        return presentation
    }

    private static func tags(_ field: String?, named name: String) throws(Problem) -> EntityTags? {
        guard let field else { return nil }
        guard let tags = EntityTags(field) else { throw .invalid(name, "must be * or a list of quoted ETags") }
        return tags
    }

    private static func checkCoding(_ head: RequestHead, because reason: String) throws(Problem) {
        guard let coding = head.contentEncoding, coding.lowercased() != "identity" else { return }
        var problem = Problem.invalid("Content-Encoding", "not supported: \(reason)")
        problem.status = .unsupportedMediaType
        throw problem
    }

    private static func contentType(of head: RequestHead) throws(Problem) -> String {
        // The store does not keep the coding, so the bytes would come back as something else.
        try checkCoding(head, because: "values are stored as they are")
        guard head.contentRange == nil else {
            throw .invalid("Content-Range", "not supported: a value can only be written as a whole")
        }
        let type = head.contentType ?? ""
        guard type.utf8.count <= CausalityLimits.contentTypeBytes else {
            var problem = Problem.invalid(
                "Content-Type", "must be at most \(CausalityLimits.contentTypeBytes) bytes long")
            problem.limit = CausalityLimits.contentTypeBytes
            throw problem
        }
        return type
    }
}

extension HTTPMethod {
    /// Whether requests with this method never write.
    var isSafe: Bool { self == .GET || self == .HEAD || self == .OPTIONS }
}

extension ParsedRequest {
    /// Parses the query of a route whose POST has an action and no body.
    private static func parameters(
        ofAction head: RequestHead, _ target: Target, known: [QueryParameters.Name], _ limits: HTTPAPIConfiguration
    ) throws(Problem) -> QueryParameters {
        guard head.method == .POST else {
            return try QueryParameters(query: target.query, known: known, limits: limits)
        }
        guard head.transferEncoding == nil, head.contentLength ?? "0" == "0" else {
            throw .invalid("body", "must be empty: give the action in the query, after ?action=")
        }
        return try QueryParameters(query: target.query, known: [.action] + known, limits: limits)
    }
}
