import Causality
import ClusterClient
import Coordinator
import FoundationEssentials
import RedisCommands
import StateMachines

/// A key of an export, with its values.
package struct ImportedKey: Sendable {
    /// What an import did with a key.
    package enum Outcome: Equatable {
        case written(hasOtherValues: Bool)
        /// The key had all of its values already.
        case unchanged
        /// All of its values have expired.
        case expired
        /// Its line has no value, as `get --json` prints for an absent key.
        case empty
    }

    /// The number of its line, from 1.
    package let line: Int
    package let key: ByteBuffer
    /// The newest first.
    package let values: [ExportLine.Value]
    /// Whether the last write was a delete, or had expired.
    var isHidden: Bool = false

    package init(line: Int, key: ByteBuffer, values: [ExportLine.Value], isHidden: Bool = false) {
        self.line = line
        self.key = key
        self.values = values
        self.isHidden = isHidden
    }

    /// Whether it has more values than one node accepts from clients, whatever its settings are, and nothing else is
    /// wrong with them. The sides of a partition make such a key.
    var exceedsLimitsOfWrites: Bool {
        let limits: SiblingLimits = SiblingLimits()
        let byteCount: Int = values.reduce(0) { $0 + $1.value.count + ($1.contentType?.utf8.count ?? 0) }
        let count: Int = values.count + (isHidden ? 1 : 0)
        guard count > limits.siblings || values.count > 1 && byteCount > limits.objectBytes else { return false }
        return values.allSatisfy {
            $0.contentType?.utf8.count ?? 0 <= CausalityLimits.contentTypeBytes
                && PutRequest(key: key, content: $0.content).flawOfCollection == nil
        }
    }

    /// Writes the values that the key lacks, the oldest first, so that the latest one stays the latest. Repeating this
    /// adds no siblings. If the last write is not among them, a delete that replaces nothing takes its place.
    /// `time` is the cluster's, in milliseconds since 1970.
    package func write(
        to store: some KeyValueStore, replacing: Bool, options: RequestOptions, at time: UInt64
    ) async throws(ClientFailure) -> Outcome {
        let (puts, outcome) = try await plan(for: store, replacing: replacing, options: options, at: time)
        for put in puts { _ = try await store.perform(put) }
        return outcome
    }

    /// Reads the key, and returns the puts of ``write(to:replacing:options:at:)`` and their outcome.
    func plan(
        for store: some KeyValueStore, replacing: Bool, options: RequestOptions, at time: UInt64
    ) async throws(ClientFailure) -> (puts: [PutRequest], outcome: Outcome) {
        let live = Array(values.filter { $0.isLive(at: time) }.reversed())
        guard !live.isEmpty else { return ([], values.isEmpty ? .empty : .expired) }
        let read = try await store.get(key, options: RequestOptions(readBefore: options))
        var others = read.values
        var lacking: [ExportLine.Value] = []
        for value in live {
            if let index = others.firstIndex(where: value.matches) {
                others.remove(at: index)
            } else {
                lacking.append(value)
            }
        }
        let replacesAll = read.values.isEmpty || replacing && !others.isEmpty
        let needsDelete: Bool = isHidden || !values[0].isLive(at: time)
        // An earlier attempt may have ended before its delete.
        let lacksDelete: Bool = needsDelete && read.latest.map { last in live.contains { $0.matches(last) } } == true
        guard replacesAll || !lacking.isEmpty || lacksDelete else { return ([], .unchanged) }
        var puts: [PutRequest] = (replacesAll ? live : lacking).enumerated().map { index, value in
            // The coordinator may have a write of an earlier attempt that the read has not seen.
            let precondition: Precondition = index == 0 && read.values.isEmpty ? .absent : .none
            var put: PutRequest = PutRequest(
                key: key, content: value.content,
                seeing: index == 0 && replacesAll ? read.seen : .seen(CausalContext()),
                precondition: precondition, expiry: value.expiresMilliseconds.map { .at(milliseconds: $0) } ?? .never,
                options: options)
            put.isPlain = true
            return put
        }
        if needsDelete {
            puts.append(PutRequest(key: key, content: .tombstone, seeing: .seen(CausalContext()), options: options))
        }
        return (puts, .written(hasOtherValues: !replacesAll && !others.isEmpty))
    }
}

extension ExportLine.Value {
    fileprivate var content: Sibling.Content { .value(ByteBuffer(bytes: value), contentType: contentType ?? "") }

    fileprivate func isLive(at time: UInt64) -> Bool { expiresMilliseconds.map { $0 > time } ?? true }

    fileprivate func matches(_ stored: StoredValue) -> Bool {
        stored.contentType == (contentType ?? "") && stored.expiry == expiresMilliseconds
            && Data(stored.bytes.readableBytesView) == value
    }
}
