import Causality
import Coordinator
import NIOHTTP1
import StateMachines

/// The response to one operation of a batch: the status, context and body that a separate request would have got.
struct BatchAnswer {
    private var status: HTTPResponseStatus
    private var context: String?
    private var values: [Sibling] = []
    /// The JSON of the problem, if there is one.
    private var problem: ByteBuffer?
    private var wall: UInt64?

    private init(_ status: HTTPResponseStatus) {
        self.status = status
    }

    init(_ problem: Problem) {
        self.init(problem.status)
        self.problem = Reply(.ok, json: problem).body
    }

    /// So common that its JSON is encoded only once.
    private static let noValue = BatchAnswer(Problem.noValue)

    init(_ request: Coordinator.Request, _ response: Response, as resolution: Resolution, at wall: UInt64) {
        switch response {
        case .found(let object):
            self.init(object, key: request.key, as: resolution, at: wall)
        case .absent:
            self = .noValue
        case .written(let dot, let object):
            if case .put(let put) = request, put.returnsObject, let object {
                self.init(object, key: put.key, as: resolution, at: wall)
                return
            }
            self.init(.noContent)
            if case .put(let put) = request {
                context = ContextToken(following: dot, of: put).text
            }
        case .failed(let failure):
            self.init(Problem(failure, of: request))
        }
    }

    private init(_ object: Object, key: ByteBuffer, as resolution: Resolution, at wall: UInt64) {
        let live = resolution.values(of: object, at: wall)
        self = live.isEmpty ? .noValue : BatchAnswer(live.count == 1 ? HTTPResponseStatus.ok : .multipleChoices)
        values = live
        self.wall = wall
        if !object.isEmpty {
            context = ContextToken(reading: object, key: key).text
        }
    }

    /// The response as an object of JSON.
    var json: ByteBuffer {
        var json = ByteBuffer()
        json.reserveCapacity(values.reduce(128) { $0 + $1.content.byteCount / 3 * 4 + 192 })
        json.writeStaticString("{")
        if let context {
            json.writeString(#""context":"\#(context)","#)
        }
        if let problem {
            json.writeStaticString(#""problem":"#)
            json.writeImmutableBuffer(problem)
            json.writeStaticString(",")
        }
        json.writeString(#""status":\#(status.number)"#)
        if !values.isEmpty {
            json.writeStaticString(#","values":"#)
            json.writeJSON(values, at: wall)
        }
        json.writeStaticString("}")
        return json
    }
}
