import StateMachines

@testable import RowGroups

func caseName(_ value: Any) -> String { Mirror(reflecting: value).children.first?.label ?? "\(value)" }

/// Three planes with one group, in a store that answers at once. Node 0 is the preferred runner.
///
/// A program is a line of commands, such as `set a 1, get a`. A semicolon begins a further step.
final class Nodes {
    var head: ByteBuffer?
    var pages: [PageName: ByteBuffer] = [:]
    /// The effects so far, as text.
    var log: [String] = []
    var outcomes: [GroupOutcome?] = []
    /// Effects whose text begins like this are held back.
    var holding: [String] = []
    var isStoreDown = false

    var isOwnerDown = false
    var isFull = false
    var isHeadLost = false
    /// The parts of the reserve that refuse pages, and `nil` for the room beside it.
    var refusingPages: [ReservePart?] = []
    /// The results of the next swaps, which are not applied.
    var swapResults: [StoreResult] = []
    var group = bytes("g")
    private var planes: [GroupPlane]
    private var now = Instant.zero
    private var waiting: [(node: Int, effect: GroupEffect)] = []

    init(_ limits: GroupLimits = .small) {
        planes = (0..<3).map { GroupPlane(own: Self.id($0), limits: limits, seed: UInt64($0)) }
        for node in 0..<3 { tell(node, .placementChanged { _ in (0..<3).map(Self.id) }) }
    }

    var isAtRest: Bool { planes.allSatisfy { $0.nextDeadline == nil } }

    /// Whether the store has exactly the pages that the head names.
    var hasExactPages: Bool {
        guard let census = try? GroupCensus(head: head, load: { pages[$0] }) else { return false }
        return census.missing.isEmpty && census.present.count == pages.count
    }

    /// Sends programs that run in one batch, and returns their outcomes.
    @discardableResult
    func send(together programs: [String]) -> [String] {
        holding.append("0 runs")
        for program in ["get a"] + programs { send(program) }
        holding.removeLast()
        settle()
        return outcomes.suffix(programs.count).map(\.text)
    }

    static func id(_ node: Int) -> NodeID { NodeID(high: 1, low: UInt64(node)) }

    /// Sends a request, and returns its outcome if it has one at once.
    @discardableResult
    func send(
        _ program: String, at node: Int = 0, patience: Int = 0, outlasts: GroupRequest.Endurance = .nothing,
        isDeferred: Bool = false, suitsAnyOwner: Bool = false
    )
        -> GroupOutcome?
    {
        var request = GroupRequest(
            program: bytes(program), isRead: ["get", "pins"].contains(where: program.hasPrefix),
            patience: .seconds(patience), outlasts: outlasts)
        request.isDeferred = isDeferred
        request.suitsAnyOwner = suitsAnyOwner
        outcomes.append(nil)
        tell(node, .requested(request, group: group, client: UInt64(outcomes.count - 1)))
        settle()
        return outcomes[outcomes.count - 1]
    }

    func withdraw(_ request: UInt64, at node: Int) {
        tell(node, .withdrawn(group: group, client: request))
        settle()
    }

    func wait(seconds: Double) {
        let end = now.advanced(by: .seconds(seconds))
        settle()
        while let next = planes.compactMap(\.nextDeadline).min(), next <= end {
            now = max(now, next)
            for node in planes.indices {
                var effects = Effects<GroupEffect>()
                planes[node].expire(at: now, into: &effects)
                waiting += effects.takeAll().map { (node, $0) }
            }
            settle()
        }
        now = end
    }

    func tell(_ node: Int, _ event: GroupEvent) {
        var effects = Effects<GroupEffect>()
        planes[node].receive(event, at: now, into: &effects)
        waiting += effects.takeAll().map { (node, $0) }
    }

    /// Performs the first of the effects that are held back, which has to be a call to the store.
    func releaseFirst() {
        let first = waiting.removeFirst()
        guard case .store(let call, _, let number, _) = first.effect else { preconditionFailure("\(first)") }
        tell(first.node, .stored(perform(call), call: number))
    }

    private func settle() {
        while let index = waiting.firstIndex(where: { !holding.contains(where: Self.text($0, $1).hasPrefix) }) {
            let (node, effect) = waiting.remove(at: index)
            log.append(Self.text(node, effect))
            switch effect {
            case .reply(let outcome, let client): outcomes[Int(client)] = outcome
            case .ask(let question, let peer):
                tell(Int(peer.low), .asked(question, by: GroupCaller(node: Self.id(node))))
            case .answer(let answer, let caller): tell(Int(caller.node.low), .answered(answer, by: Self.id(node)))
            case .store(.swapHead, _, let number, reserve: nil) where isFull:
                tell(node, .stored(.failed(GroupFailure(.full, "no room"), isCertain: true), call: number))
            case .store(.writePage, _, let number, let part) where refusingPages.contains(part):
                tell(node, .stored(.failed(GroupFailure(.full, "no room"), isCertain: true), call: number))
            case .store(let call, _, let number, _): tell(node, .stored(perform(call), call: number))
            case .run(let batch): tell(node, .ran(batch.perform(interpreter: Self.interpret) { [pages] in pages[$0] }))
            }
        }
    }

    private static func text(_ node: Int, _ effect: GroupEffect) -> String {
        switch effect {
        case .reply: "\(node) replies"
        case .ask(let question, let peer): "\(node) asks \(peer.low) \(caseName(question.kind))"
        case .answer(let answer, _): "\(node) answers \(caseName(answer.kind))"
        case .store(let call, _, _, _): "\(node) \(caseName(call))"
        case .run(let batch): "\(node) runs \(batch.jobs.count)"
        }
    }

    private func perform(_ call: StoreCall) -> StoreResult {
        guard !isStoreDown else { return .failed(GroupFailure(.unavailable, "no majority"), isCertain: true) }
        switch call {
        case .readHead: return isHeadLost ? .headIsLost : .read(head)
        case .buryHead:
            if isHeadLost { head = GroupKeys.lossMark }
            isHeadLost = false
        case .swapHead where isHeadLost: return .failed(.timeout, isCertain: true)
        case .readPage(_, isFromAll: true) where isOwnerDown: return .failed(.timeout, isCertain: true)
        case .readPage(let name, _): return .read(pages[name])
        case .listPages: return .listed(pages.keys.sorted { $0.number < $1.number }, next: nil)
        case .swapHead where !swapResults.isEmpty: return swapResults.removeFirst()
        case .swapHead(head, let new): head = new
        case .swapHead: return .outdated
        case .writePage(let name, let bytes): pages[name] = bytes
        case .deletePage(let name): pages[name] = nil
        }
        return .written
    }

    static func interpret(_ program: ByteBuffer, _ rows: GroupRows) throws(GroupFailure) -> ProgramEnd {
        var output = ByteBuffer()
        let steps = String(buffer: program).split(separator: ";", maxSplits: 1)
        for command in (steps.first ?? "").split(separator: ",") {
            let words = command.split(separator: " ").map(String.init) + ["", ""]
            let (name, number) = (bytes(words[1]), Int(words[1]) ?? 0)
            switch words[0] {
            case "get": output = try rows.value(for: name) ?? bytes("nil")
            case "set": try rows.set(name, to: bytes(words[2]))
            case "add":
                output = bytes(String(buffer: try rows.value(for: name) ?? ByteBuffer()) + words[2])
                try rows.set(name, to: output)
            case "take":
                guard let value = try rows.value(for: name) else { return ProgramEnd(bytes("nil"), awaiting: [name]) }
                try rows.remove(name)
                output = value
            case "outlast":
                var end = ProgramEnd(
                    rows.wakingKey ?? bytes("nil"), awaiting: try rows.value(for: name) == nil ? [] : [name])
                end.wakesAtRemoval = true
                return end
            case "fill": for row in 0..<number { try rows.set(bytes("\(row)"), to: bytes("0123456789")) }
            case "drain": for row in 0..<number { try rows.remove(bytes("\(row)")) }
            case "careless": _ = try? rows.set(name, to: ByteBuffer(repeating: 0, count: number))
            case "echo": output = ByteBuffer(repeating: 0x78, count: number)
            case "reserve", "work":
                var end = ProgramEnd(output)
                end.purpose = words[0] == "work" ? .work(jobs: 1) : .removal
                return end
            case "book":
                var end = ProgramEnd(output)
                end.purpose = .bookkeeping(kind: "any", bytesPerJob: 0)
                return end
            case "cut": try rows.remove(.all)
            case "clear": try rows.clear()
            case "pin": try rows.pin(as: UInt64(number))
            case "snap":
                try rows.pin(as: UInt64(number), for: UInt64(words[2]).map { .archive(term: $0) } ?? .reader)
            case "pins":
                output = bytes(rows.snapshotPins.map { "\($0.id)\($0.isCurrent ? "=" : "")" }.joined(separator: " "))
            case "release": try rows.release(UInt64(number))
            case "hold": rows.holdWrites(for: UInt64(number))
            case "freeze": rows.holdWrites(for: 0, upTo: .seconds(number))
            case "unhold": rows.endHold(of: UInt64(number))
            case "giveUp": try rows.giveUp([])
            case "draft": try rows.beginDraft(as: UInt64(number))
            case "select": try rows.select(UInt64(number))
            case "install": try rows.install(draft: UInt64(number))
            default: throw GroupFailure(.invalid, words[0])
            }
        }
        var end = ProgramEnd(output)
        end.rest = steps.dropFirst().first.map { bytes(String($0)) }
        return end
    }
}

extension GroupOutcome? {
    /// The output, or else the kind of the outcome and of its failure.
    var text: String {
        switch self {
        case .done(let output): String(buffer: output)
        case .notApplied(let failure): "not applied: \(failure.kind)"
        case .unknown(let failure): "unknown: \(failure.kind)"
        case nil: "pending"
        }
    }
}
