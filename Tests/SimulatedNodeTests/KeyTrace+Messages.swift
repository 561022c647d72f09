import Causality
import Coordinator
import NodeControl
import NodeRequests
import RPCFraming
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines

@testable import ClusterSimulator

/// The texts of messages.
extension KeyTrace {
    /// Identifies a request between two nodes.
    struct Call: Hashable {
        var sender: Int
        var receiver: Int
        var kind: UInt8
        var id: UInt64

        init(_ frame: Frame, from sender: Int, to receiver: Int) {
            self.sender = sender
            self.receiver = receiver
            kind = frame.kind.rawValue
            id = frame.requestID
        }
    }

    func note(_ effect: NodeEffect, of index: Int) {
        let name = name(of: cluster.hosts[index].id)
        switch effect {
        case .ask(let frame, let node, _):
            guard let text = text(ofRequest: frame), let other = cluster.hosts.firstIndex(where: { $0.id == node })
            else { return }
            let call = Call(frame, from: index, to: other)
            calls[call, default: 0] += 1
            // A copy that differs comes in a frame of its own.
            for (id, _) in frame.kind == .reads ? (try? ReadBundles.unpack(reads: frame.payload)) ?? [] : [] {
                let alone = Frame(header: FrameHeader(kind: .replica, requestID: id), payload: ByteBuffer())
                calls[Call(alone, from: index, to: other), default: 0] += 1
            }
            var payload = frame.payload
            guard frame.kind == .handoff, case .reap? = try? HandoffRequest(decoding: &payload) else {
                return add("\(name) → \(self.name(of: node))", text)
            }
            reapCalls.insert(call)
            add(ofRound: text, from: name, to: self.name(of: node))
        case .answer(let frame, let connection):
            let other = cluster.world.connections.requester(over: Int(connection))
            let call = Call(frame, from: other, to: index)
            guard let count = calls[call] else { return }
            calls[call] = count > 1 ? count - 1 : nil
            let receiver = self.name(of: cluster.hosts[other].id)
            guard reapCalls.contains(call) else { return add("\(name) → \(receiver)", text(ofResponse: frame)) }
            add(ofRound: text(ofReapAnswer: frame) ?? text(ofResponse: frame), from: name, to: receiver)
        case .reply(let response, _):
            add("\(name) → client", text(of: response))
        default:
            break
        }
    }

    func noteRollback(in effects: [NodeEffect], of index: Int) {
        for case .observe(.control(.rolledBack)) in effects {
            add(
                name(of: cluster.hosts[index].id),
                "learns that its disk was rolled back: takes a new actor, and gives up its partitions")
        }
    }

    // MARK: - Clients

    func text(of request: KeyRequest) -> String {
        let mode = request.options.sloppy ? "" : ", strict"
        switch request {
        case .get(let get):
            return "get \(Self.key), R \((get.options.read ?? .quorum).resolved(owners: cluster.ring.replicas))\(mode)"
        case .put(let put):
            let count = (put.options.write ?? .quorum).resolved(owners: cluster.ring.replicas)
            return "\(text(of: put)), W \(put.options.writesLocally ? "local" : "\(count)")\(mode)"
        case .atomic:
            return "an atomic operation on \(Self.key)"
        }
    }

    private func text(of put: PutRequest) -> String {
        "put \(Self.key) = \(text(of: put.content))"
    }

    private func text(of content: Sibling.Content) -> String {
        switch content {
        case .value(let bytes, _): "\"\(String(buffer: bytes))\""
        case .tombstone: "deleted"
        }
    }

    func text(of response: KeyResponse) -> String {
        switch response {
        case .found(let object): object.siblings.map { text(of: $0.content) }.joined(separator: " and ")
        case .absent: "there is no \(Self.key)"
        case .written(let dot, _): "written as \(name(of: dot))"
        case .returned(let bytes, _, _): "returns \"\(String(buffer: bytes))\""
        case .failed(let failure):
            failure.outcome == .unknown
                ? "failed: the write may or may not have taken effect" : "failed without effect"
        }
    }

    // MARK: - Replicas

    /// Returns the key with the dots of its siblings.
    func text(of object: Object) -> String {
        "\(Self.key) {\(object.siblings.map { name(of: $0.dot) }.joined(separator: ", "))}"
    }

    /// Returns `nil` if the request is not about the key.
    private func text(ofRequest frame: Frame) -> String? {
        var payload = frame.payload
        switch frame.kind {
        case .replica: return (try? PeerRequest(decoding: &payload)).flatMap { text(of: $0) }
        case .reads: return "is your copy of \(Self.key) the one with this hash?"
        case .handoff: return (try? HandoffRequest(decoding: &payload)).flatMap { text(of: $0) }
        default: return nil
        }
    }

    private func text(of request: PeerRequest) -> String? {
        switch request {
        case .read: return "read \(Self.key)"
        case .store(_, let object, .write, _): return "store \(text(of: object))"
        case .store(_, let object, .fallback, _): return "store \(text(of: object)) in place of an owner"
        case .store(_, let object, .repair, _): return "store \(text(of: object)) as a repair"
        case .coordinate(.atomic, _, _): return "coordinate an atomic operation on \(Self.key)"
        case .coordinate(.plain(let put), _, let lease):
            let lease = lease.map { ", lease \($0.duration / 1_000_000) ms" } ?? ""
            return "coordinate \(text(of: put))\(lease)"
        case .time: return "what is your time?"
        }
    }

    private func text(of request: HandoffRequest) -> String? {
        switch request {
        case .pull(let pull): pull.partitions.contains(partition) ? "pull the partition of \(Self.key)" : nil
        case .bulk(let bulk) where !bulk.partitions.contains(partition): nil
        case .bulk(let bulk):
            if case .begin = bulk.step {
                "begin a bulk copy of the partition of \(Self.key)"
            } else {
                "read on in that range"
            }
        case .offer(let offer):
            offer.partition == partition ? "compare our copies of \(Self.key)" : nil
        case .offerDigest(let offer):
            offer.partition == partition ? "compare the digests of our copies" : nil
        case .inspect(.digests(let partitions, let size), _):
            "digests of \(partitions.count) partitions, in groups of \(size)?"
        case .inspect(.cells(_, let range, _), _): "cells \(range)?"
        case .inspect(.load, _): "send me your copy of \(Self.key)"
        case .reap(.poll(let generation, _), _): "poll: enter generation \(generation.number), and survey your store"
        case .reap(.confirm, _): "confirm the tombstone of \(Self.key)"
        case .reap(.drop, _): "drop the tombstone of \(Self.key)"
        case .inspect, .direct: nil
        case .deliver(let entries, _):
            entries.isEmpty ? nil : "store " + entries.map { text(of: $0.object) }.joined(separator: ", ")
        }
    }

    private func text(ofReapAnswer frame: Frame) -> String? {
        var payload = frame.payload
        return switch (try? HandoffResponse(decoding: &payload)).flatMap({ ReapRequest.reply(in: $0).answer }) {
        case .confirmed(except: []): "confirmed"
        case .dropped: "dropped"
        default: nil
        }
    }

    private func text(ofResponse frame: Frame) -> String {
        var payload = frame.payload
        if !frame.flags.contains(.failure) {
            if frame.kind == .reads { return "the same as yours" }
            if frame.kind == .replica, let response = try? PeerResponse(decoding: &payload, to: .forward) {
                return text(of: response)
            }
            if frame.kind == .handoff, let response = try? HandoffResponse(decoding: &payload) {
                return text(of: response)
            }
        }
        return "failed"
    }

    private func text(of response: PeerResponse) -> String {
        switch response {
        case .same: "the same as yours"
        case .storedButUnseen: "stored, but I knew more"
        case .copy(let object), .nonVotingCopy(let object): object.map { text(of: $0) } ?? "no copy"
        case .stored(let isDurable): isDurable ? "stored on disk" : "stored in memory"
        case .coordinated(let response, _): text(of: response)
        case .tooLate: "too late: not applied"
        case .farewell: "I stop"
        case .time: "my time"
        case .differentView: "rejected: my ring differs"
        case .busy: "busy"
        case .damaged: "my copy is damaged"
        case .failed, .lacksRoom: "failed"
        }
    }

    private func text(of response: HandoffResponse) -> String {
        switch response {
        case .pulled(let batch):
            batch.refused.contains(partition)
                ? "refused" : (batch.entries.map { text(of: $0.object) } + ["that is all"]).joined(separator: "; ")
        case .bulk(.ranges(let ranges, _)): ranges.isEmpty ? "not worth it" : "the ranges of my log"
        case .bulk(.batch(let entries, _)): entries.decoded.map { text(of: $0.object) }.joined(separator: "; ")
        case .wanted(let places): places.isEmpty ? "the same, on disk" : "different: send me yours"
        case .inspected(.loaded(let entries, _)): entries.map { text(of: $0.object) }.joined(separator: ", ")
        case .inspected(.cells): "my cells"
        case .inspected(.surveyed(let survey)):
            "survey: generation \(survey.generation.number), \(survey.used.contains(partition) ? "objects" : "nothing") in that partition"
        case .inspected: "my digests"
        case .delivered: "stored on disk"
        case .differentView: "rejected: my ring differs"
        case .busy: "busy"
        case .failed: "failed"
        }
    }
}

extension EncodedEntries {
    fileprivate var decoded: [TransferEntry] {
        var entries: [TransferEntry] = []
        forEach { entries.append($0) }
        return entries
    }
}
