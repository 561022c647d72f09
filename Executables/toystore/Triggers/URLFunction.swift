import ArchivePlaces
import HTTPPosting
import NIOCore
import NIOHTTP1
import NIOPosix
import StateMachines
import TableTriggers

/// Posts each batch on a connection of its own, and closes that at the deadline.
final class URLFunction: FunctionPort {
    private let url: FunctionURL
    private let loop: JobLoop
    private weak var post: JSONPost?

    init(_ url: FunctionURL, on loop: JobLoop) { (self.url, self.loop) = (url, loop) }

    func deliver(_ records: [TriggerRecord], until deadline: Instant, then next: @escaping (DeliveryOutcome) -> Void) {
        guard let eventLoop = MultiThreadedEventLoopGroup.currentEventLoop else {
            preconditionFailure("a function is called outside of its job's loop")
        }
        let post = JSONPost(on: eventLoop, bodyByteLimit: LambdaFormat.responseByteLimit) { [loop] outcome in
            loop.after(.zero) { next(Self.judge(outcome)) }
        }
        self.post = post
        move(deadline: deadline)
        post.send(ByteBuffer(bytes: LambdaFormat.event(records)), to: url.destination)
    }

    func move(deadline: Instant) { post?.end(in: loop.now.duration(to: deadline)) }

    private static func judge(_ outcome: PostOutcome) -> DeliveryOutcome {
        switch outcome {
        case .unsent(.deadline): .unavailable("it cannot be reached in time")
        case .unsent(.error(let reason)): .unavailable("it cannot be reached: \(reason)")
        case .unanswered(.deadline), .incomplete(_, .deadline): .overdue
        // A relay takes the connection even if the function is down.
        case .unanswered(.error(let reason)): .interrupted("it has not responded: \(reason)")
        case .incomplete(_, .error(let reason)): .failed("its response is incomplete: \(reason)")
        case .responded(let response):
            LambdaFormat.outcome(
                ofStatus: response.status, hasFunctionError: response.headers.contains(name: "X-Amz-Function-Error"),
                body: response.body)
        }
    }
}
