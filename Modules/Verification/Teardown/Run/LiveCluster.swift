import Coordinator
import Histories
import NIOCore
import NIOPosix
import StateMachines

/// The real cluster of a run: passes its events to a ``RunJudge`` one after another, and does what the clients want.
///
/// Each request is sent by a task of its own, and its response becomes an event. So many requests are in flight, but
/// the judge handles one event at a time.
struct LiveCluster {
    let description: RunDescription
    let bed: TestBed
    let input: AsyncStream<RunEvent>.Continuation
    let progress: RunProgress

    /// Handles events until there are no more, or a rule is broken.
    func judge(_ events: AsyncStream<RunEvent>, recorder: RunRecorder?) async -> RunVerdict {
        let judge = RunJudge(description)
        let timers = MultiThreadedEventLoopGroup.singleton.next()
        let begin = ContinuousClock.now
        await withDiscardingTaskGroup { group in
            var clients: [Int: any SystemClient] = [:]
            for await event in events {
                guard !judge.isIrrelevant(event) else { continue }
                let now = begin.duration(to: .now).nanoseconds
                recorder?.add(event, at: now)
                if let host = host(of: event), let client = clients.removeValue(forKey: host) {
                    group.addTask { await client.close() }
                }
                if case .started(let host, _) = event {
                    clients[host] = await client(of: host)
                }
                // Only an event of another run is misplaced.
                for order in (try? judge.handle(event, at: now)) ?? [] {
                    switch order {
                    case .submit(let recorded, let operation, let node):
                        guard let client = clients[node] else { continue }
                        let request: KeyRequest = description.options.sites?.localize(recorded) ?? recorded
                        group.addTask {
                            // Without a response, the client gives up at its deadline.
                            guard let response = await client.send(request) else { return }
                            input.yield(.response(response, operation: operation))
                        }
                    case .timer(let timer, let nanoseconds):
                        timers.scheduleTask(in: .nanoseconds(nanoseconds)) { input.yield(.timer(timer)) }
                    }
                }
                progress.note(judge, event)
                guard judge.violation == nil else { break }
            }
            recorder?.write()
            // Their requests in flight fail, so that the tasks end.
            for client in clients.values {
                group.addTask { await client.close() }
            }
        }
        judge.finish()
        return RunVerdict(judge, of: description)
    }

    /// Returns the host whose process has started or ended. The client of an earlier process is of no use.
    private func host(of event: RunEvent) -> Int? {
        switch event {
        case .started(let host, _), .ended(let host): host
        default: nil
        }
    }

    private func client(of host: Int) async -> (any SystemClient)? {
        let hosts = await bed.hosts
        return hosts.indices.contains(host) ? bed.system.client(of: hosts[host]) : nil
    }
}
