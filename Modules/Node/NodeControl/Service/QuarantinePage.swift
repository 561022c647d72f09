import Causality
import Coordinator
import ReplicaSync
import StateMachines

/// Some keys in the quarantine of one node, without their values: the JSON of `/v1/quarantine`.
///
/// The quarantine has values that a backup or a damaged store had, and that the other holders did not know of. Most
/// were deleted. A few may be writes that no other node has received.
package struct QuarantinePage: Hashable, Sendable, Codable {
    /// A key in the quarantine.
    package struct Entry: Hashable, Sendable, Codable {
        /// The key as text, with invalid UTF-8 replaced; `nil` if its record cannot be read.
        package var key: String?
        /// The bytes of the key, if they are not valid UTF-8.
        package var keyBytes: [UInt8]?
        /// The key's token in decimal.
        package var token: String
        /// Its versions.
        package var versions: [KeyExplanation.Version]
        /// Whether the disk has failed to read the record, which may be intact; `nil` if it has not.
        package var readFailed: Bool?

        /// Describes an object at a time in milliseconds since 1970.
        package init(token: UInt64, _ loaded: LoadedEntry, at time: UInt64) {
            (self.token, versions) = ("\(token)", [])
            if loaded == .failedRead { readFailed = true }
            guard case .found(let entry) = loaded else { return }
            key = String(decoding: entry.key.readableBytesView, as: UTF8.self)
            if key?.utf8.elementsEqual(entry.key.readableBytesView) == false {
                keyBytes = Array(entry.key.readableBytesView)
            }
            versions = entry.object.versions(at: time)
        }
    }

    /// The approximate maximum number of keys in a page.
    package static let keyLimit = 100

    /// The keys in the order of their tokens. After an action, those on which it has succeeded.
    package var keys: [Entry] = []
    /// The token at which the next page begins, in decimal; `nil` after the last one.
    package var next: String?
    /// The number of keys that the node's quarantine has now.
    package var quarantined = 0
    /// Why the page could not be read, or why the action has failed on a key, which stays in the quarantine.
    package var failure: String?

    /// Creates an empty page.
    package init(failure: String? = nil) {
        self.failure = failure
    }
}

/// A request for a ``QuarantinePage``. RPC carries its encoding as JSON.
package struct QuarantineRequest: Hashable, Sendable, Codable {
    /// What an operator can do with the keys of a page.
    package enum Action: String, CaseIterable, Sendable, Codable {
        /// Write their values again, as siblings of what the keys have now, and remove them from the quarantine.
        case restore
        /// Remove them for good.
        case discard
    }

    /// What to do with the keys, if anything.
    package var action: Action?
    /// The only key that the page may have, or `nil` for any.
    package var key: [UInt8]?
    /// The token at which a page of any keys begins.
    package var from: UInt64

    /// Creates a request.
    package init(action: Action? = nil, key: [UInt8]? = nil, from: UInt64 = 0) {
        self.action = action
        self.key = key
        self.from = from
    }
}

extension TransferEntry {
    /// Returns the writes that restore the values of a quarantined object, except those that have expired by a time in
    /// milliseconds since 1970. They get new dots, because a reaped tombstone may have covered the old ones.
    ///
    /// The oldest comes first. Send them one after another, so that the latest value stays the latest. If a delete
    /// or an expired value hides the others from clients that get the last write, a delete comes last, to do the same.
    package func restoringWrites(at time: UInt64) -> [PutRequest] {
        let values: [PutRequest] = object.liveSiblings(at: time).sorted {
            ($0.timestamp, $0.dot) < ($1.timestamp, $1.dot)
        }.map {
            PutRequest(
                key: key, content: $0.content, seeing: .seen(CausalContext()),
                expiry: $0.expiry == 0 ? .never : .at(milliseconds: $0.expiry))
        }
        guard !values.isEmpty, object.latest(at: time) == nil else { return values }
        return values + [PutRequest(key: key, content: .tombstone, seeing: .seen(CausalContext()))]
    }
}

extension Object {
    /// Creates one copy with some puts of a key, in their order. Owners merge it whatever the limits of writes are.
    ///
    /// - Parameters:
    ///   - issuer: A random ID for the dots, which no node has.
    ///   - latest: The timestamp of the key's latest value, which the puts follow.
    ///   - time: The cluster's time in milliseconds since 1970.
    package init(of puts: some Sequence<PutRequest>, by issuer: NodeID, after latest: HybridTimestamp?, at time: UInt64)
    {
        self.init()
        let start: UInt64 = max(HybridTimestamp(milliseconds: time), latest ?? .zero).rawValue
        for (place, put) in puts.enumerated() {
            write(
                put.content, expiry: put.expiry.time(from: time),
                timestamp: HybridTimestamp(rawValue: start &+ UInt64(place + 1)), seeing: put.seeing,
                as: ActorID(node: issuer, epoch: 1))
        }
    }
}
