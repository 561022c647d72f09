import Causality
import Coordinator
import HTTPServing
import NIOHTTP1
import StateMachines

/// The response to one operation of a batch: the status, context and body that a separate request would have got.
struct BatchAnswer {
    private var status: HTTPResponseStatus
    private var context: String?
    private var values: [Sibling] = []
    /// The JSON of the problem, if there is one.
    private var problem: ByteBuffer?
    /// The time from which the seconds that a value has left are counted.
    private var now: UInt64?
    private var isAtomic: Bool?

    private init(_ status: HTTPResponseStatus) {
        self.status = status
    }

    init(_ problem: Problem) {
        self.init(problem.status)
        self.problem = Reply(.ok, json: problem).body
        isAtomic = problem.isAtomic
    }

    /// So common that its JSON is encoded only once.
    private static let noValue = BatchAnswer(Problem.noValue)

    /// Creates the result of a read. Expiry is judged at `time`, or else `now`.
    init(_ response: KeyResponse, key: ByteBuffer, as resolution: Resolution, at time: UInt64?, now: UInt64) {
        switch response {
        case .found(let object): self.init(object, key: key, as: resolution, at: time ?? now, now: now)
        case .absent, .written, .returned: self = .noValue
        case .failed(let failure): self.init(Problem(failure, isWrite: false))
        }
    }

    /// Creates the result of a write.
    init(_ answer: WriteAnswer, key: ByteBuffer, now: UInt64) {
        switch answer.content {
        case .written(let context):
            self.init(.noContent)
            self.context = context
        case .object(let object), .sum(let object):
            self.init(object, key: key, as: .none, at: answer.timeOfExpiry(now: now), now: now)
        case .problem(let problem):
            self.init(problem)
        }
        isAtomic = answer.isAtomic
    }

    private init(_ object: Object, key: ByteBuffer, as resolution: Resolution, at time: UInt64, now: UInt64) {
        let live = resolution.values(of: object, at: time)
        self = live.isEmpty ? .noValue : BatchAnswer(live.count == 1 ? HTTPResponseStatus.ok : .multipleChoices)
        values = live
        self.now = now
        if !object.isEmpty {
            context = ContextToken(reading: object, key: key).text
        }
    }

    /// The response as an object of JSON.
    var json: ByteBuffer {
        var json = ByteBuffer()
        json.reserveCapacity(values.reduce(128) { $0 + $1.content.byteCount / 3 * 4 + 192 })
        json.writeStaticString("{")
        if let isAtomic {
            json.writeString(#""atomic":\#(isAtomic),"#)
        }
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
            json.writeJSON(values, at: now)
        }
        json.writeStaticString("}")
        return json
    }
}
