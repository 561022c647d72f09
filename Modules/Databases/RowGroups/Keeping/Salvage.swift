import StateMachines

/// Copies the newest state that a member keeps of a damaged group into a draft. It changes none of the group's rows.
///
/// It copies rows rather than pages, because the kept pages may have been deleted, and a page's name never returns.
/// Its driver sends one request at a time, and installs the draft.
package struct Salvage {
    package enum Step: Equatable {
        /// Send a request to a member, or with `nil` to any.
        case ask(SalvageRequest, of: NodeID?)
        case install(draft: UInt64, keptBy: NodeID)
        /// The end of a salvage that only looks. The state lacks at least this many commits.
        case offer(keptBy: NodeID, commitsBehind: UInt64)
        /// The group is intact, or no member keeps a state that can be read.
        case leave
        case fail(GroupFailure)
    }

    private typealias Source = (member: NodeID, state: KeptState.Summary)

    private enum Phase {
        case locating
        case describing(NodeID, rest: ArraySlice<NodeID>)
        case scrubbing
        case dating(Source)
        case reading(Source)
        /// The draft is begun or written. Without a next key, it is complete then.
        case writing(Source, next: ByteBuffer?)
    }

    private let group: ByteBuffer
    private let onlyLooks: Bool
    private var draft: UInt64
    private var phase: Phase = .locating
    /// The states that have not been tried, the newest last.
    private var sources: [Source] = []
    /// Why a replica has not said what it keeps.
    private var silence: GroupFailure?

    /// The IDs of its drafts follow from `seed`, which has to be random.
    package init(of group: ByteBuffer, onlyLooks: Bool = false, seed: UInt64) {
        self.group = group
        self.onlyLooks = onlyLooks
        draft = seed
    }

    package var firstStep: Step { .ask(SalvageRequest(.locate, of: group), of: nil) }

    /// Takes the answer to the last request.
    package mutating func handle(_ answer: SalvageRequest.Answer) -> Step {
        switch (phase, answer) {
        case (.locating, .success(var output)):
            var replicas: [NodeID] = []
            while let replica = try? output.decodeNodeID("replica") { replicas.append(replica) }
            return describe(replicas[...])
        case (.describing(let member, let rest), .success(var output)):
            if let version: UInt64 = output.readInteger(), let checksum: UInt64 = output.readInteger() {
                sources.append((member, KeptState.Summary(version: version, checksum: checksum)))
                sources.sort { $0.state.version < $1.state.version }
            }
            return describe(rest)
        case (.describing(_, let rest), .failure(let failure)):
            silence = failure
            return describe(rest)
        case (.scrubbing, .success(let next)):
            return next.readableBytes == 0 ? .leave : enter(.scrubbing, .scrub, bytes: next)
        case (.scrubbing, .failure(let failure)) where failure.kind == .damaged,
            (.reading, .failure(let failure)) where failure.kind == .damaged:
            // Whatever makes the group whole would end the state that the silent replica may keep.
            if let silence { return .fail(silence) }
            guard let source = sources.popLast() else { return .leave }
            guard !onlyLooks else { return enter(.dating(source), .date) }
            draft &+= 1
            return enter(.writing(source, next: ByteBuffer()), .beginDraft, number: draft)
        case (.dating(let source), _):
            var output: ByteBuffer? = try? answer.get()
            let version: UInt64 = output?.readInteger(as: UInt64.self) ?? 0
            return .offer(keptBy: source.member, commitsBehind: version - min(source.state.version, version))
        case (.writing(let source, let next), .success):
            guard let next else { return .install(draft: draft, keptBy: source.member) }
            return enter(.reading(source), .read, number: source.state.checksum, bytes: next, of: source.member)
        case (.reading(let source), .success(var rows)):
            guard let next = try? rows.decodePrefixed(limit: .max, "key") else {
                return .fail(GroupFailure(.invalid, "a member's answer is malformed"))
            }
            return enter(
                .writing(source, next: next.readableBytes > 0 ? next : nil), .write, number: draft, bytes: rows)
        case (_, .failure(let failure)):
            return .fail(failure)
        }
    }

    private mutating func describe(_ replicas: ArraySlice<NodeID>) -> Step {
        if let member = replicas.first {
            return enter(.describing(member, rest: replicas.dropFirst()), .describe, of: member)
        }
        return sources.isEmpty && silence == nil ? .leave : enter(.scrubbing, .scrub)
    }

    private mutating func enter(
        _ next: Phase, _ action: SalvageRequest.Action, number: UInt64 = 0, bytes: ByteBuffer = ByteBuffer(),
        of member: NodeID? = nil
    ) -> Step {
        phase = next
        return .ask(SalvageRequest(action, of: group, number: number, bytes: bytes), of: member)
    }
}
