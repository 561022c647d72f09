import Causality
import Histories
import StateMachines

/// What the clients of several sites have done with one key. It checks each copy that they get against the promises of
/// local quorums.
final class SiteHistory {
    enum Scope: CaseIterable {
        case local, usual, atomic
    }

    /// Where and how a request was made.
    struct Origin {
        let site: Int
        let scope: Scope
        let isSloppy: Bool
        /// Whether it has the promises of a strict request, as a sloppy local one has at a healthy site.
        let isStrict: Bool
        var began: Int64

        /// The requests whose quorums have to meet this one's: those of a site, or -1 for all usual ones.
        fileprivate var circle: Int? { !isStrict || scope == .atomic ? nil : scope == .local ? site : -1 }
    }

    final class Write {
        let origin: Origin
        /// `nil` for a delete.
        let value: ByteBuffer?
        /// `nil` if it has no context.
        let context: CausalContext?
        /// What it has to replace without a context.
        fileprivate let replaces: CausalContext
        /// Whether it replaces all that it has to, whatever its outcome: it has a context, or reads first.
        fileprivate let isInformed: Bool
        fileprivate var dots: [Dot] = []
        /// The time after which it cannot take effect.
        fileprivate var ended: Int64 = .max
        fileprivate var isAcknowledged: Bool = false
        fileprivate var isRefused: Bool = false
        /// Whether it was seen to be replaced, by a write that may do so.
        fileprivate var isReplaced: Bool = false

        fileprivate init(
            _ origin: Origin, value: ByteBuffer?, context: CausalContext?, replaces: CausalContext, isInformed: Bool
        ) {
            (self.origin, self.value, self.context) = (origin, value, context)
            (self.replaces, self.isInformed) = (replaces, isInformed)
        }

        fileprivate var name: String {
            "the \(origin.isStrict ? "strict" : "sloppy") \(origin.scope) \(value.map { String(buffer: $0) } ?? "delete") "
                + "\(dots) of site \(origin.site) at \(Instant(nanoseconds: origin.began))"
        }
    }

    let name: String
    /// What reaped tombstones knew.
    var forgotten: CausalContext = CausalContext()
    private var writes: [Write] = []
    /// For each ``Origin/circle``, the writes that it has acknowledged or read. Never iterated.
    private var settled: [Int: CausalContext] = [:]
    private unowned let sites: SiteCluster

    init(_ name: String, in sites: SiteCluster) {
        (self.name, self.sites) = (name, sites)
    }

    var key: ByteBuffer { ByteBuffer(string: name) }

    /// Returns the writes that a request has to find.
    func settled(for origin: Origin) -> CausalContext { origin.circle.flatMap { settled[$0] } ?? CausalContext() }

    // MARK: - Writes

    /// Notes the beginning of a write. With `hasSites`, its node sees several sites, so that a local write is one.
    func begin(_ origin: Origin, isDelete: Bool, context: CausalContext?, hasSites: Bool) -> Write {
        let write = Write(
            origin, value: isDelete ? nil : ByteBuffer(string: "write \(writes.count)"), context: context,
            replaces: context ?? settled(for: origin),
            isInformed: origin.scope != .atomic && (context != nil || origin.scope == .local && hasSites))
        writes.append(write)
        return write
    }

    func acknowledge(_ write: Write, as dot: Dot) throws(Violation) {
        try note(dot, of: write)
        write.isAcknowledged = true
        end(write)
        if let circle = write.origin.circle { settled[circle, default: CausalContext()].insert(dot) }
    }

    /// Notes that a write has its response, whatever that says. A proposer can still take up an atomic write.
    func end(_ write: Write) {
        if write.origin.scope != .atomic { write.ended = sites.world.now }
    }

    func refuse(_ write: Write) throws(Violation) {
        write.isRefused = true
        if !write.dots.isEmpty { throw violation(.refusedIsNotWritten, "\(write.name) was refused") }
    }

    /// Gives up the writes that only a destroyed site has acknowledged.
    func lose(site: Int) {
        settled[site] = nil
        // A sloppy write can have all its copies at one site, wherever it was made.
        for write in writes where !write.origin.isStrict || write.origin.circle == site { write.isAcknowledged = false }
    }

    // MARK: - Reads

    /// Checks a copy that a read has returned, which has to know some writes.
    func check(_ object: Object, knowing wanted: CausalContext, for origin: Origin) throws(Violation) {
        var known: CausalContext = object.context
        known.merge(forgotten)
        guard known.descends(from: wanted) else {
            let missed: Write? = writes.last { $0.dots.contains { wanted.contains($0) && !known.contains($0) } }
            throw violation(
                origin.scope == .local ? .sitesReadTheirWrites : .readsRegular,
                "a \(origin.scope) read of site \(origin.site) at \(Instant(nanoseconds: origin.began)) misses \(missed?.name ?? "")"
            )
        }
        let shown: [Write] = try identify(object.siblings)
        // The read has written its result back. A proposer does that for the atomic writes alone.
        if let circle = origin.circle, !writes.contains(where: { $0.origin.scope == .atomic }) {
            settled[circle, default: CausalContext()].merge(object.context)
        }
        for write in writes where write.dots.contains(where: object.context.contains) {
            try checkReplacements(by: write, in: object)
            guard !write.isReplaced, write.value != nil, !shown.contains(where: { $0 === write }) else { continue }
            guard writes.contains(where: { mayReplace(write, by: $0, known) }) else {
                throw violation(
                    .concurrentWritesStay, "\(write.name) is gone from \(object), and no write may replace it")
            }
            // A sloppy read can show an atomic write that is never chosen.
            write.isReplaced = origin.isStrict
        }
    }

    /// Checks the copy that all owners have in the end.
    func checkFinal(_ object: Object) throws(Violation) {
        let origin = Origin(site: 0, scope: .usual, isSloppy: false, isStrict: true, began: sites.world.now)
        for write in writes where write.isAcknowledged {
            guard write.dots.contains(where: { object.context.contains($0) || forgotten.contains($0) }) else {
                throw violation(.acknowledgedIsPresent, "no owner knows \(write.name)")
            }
        }
        for sibling in object.siblings where sibling.content != .tombstone && forgotten.contains(sibling.dot) {
            throw violation(.reapedStaysGone, "\(sibling.dot) is back")
        }
        try check(object, knowing: CausalContext(), for: origin)
    }

    private func identify(_ siblings: [Sibling]) throws(Violation) -> [Write] {
        var shown: [Write] = []
        for sibling in siblings {
            guard case .value(let bytes, _) = sibling.content else { continue }
            guard let write = writes.last(where: { $0.value == bytes }) else {
                throw violation(.nothingInvented, "a read shows \(String(buffer: bytes))")
            }
            try note(sibling.dot, of: write)
            shown.append(write)
        }
        return shown
    }

    private func note(_ dot: Dot, of write: Write) throws(Violation) {
        guard !write.dots.contains(dot) else { return }
        write.dots.append(dot)
        if write.isRefused { throw violation(.refusedIsNotWritten, "\(write.name) was refused") }
        if write.origin.scope != .atomic, write.dots.count > 1 { throw violation(.dotsUnique, write.name) }
    }

    /// Checks that a copy which knows a write shows nothing that this has to replace.
    private func checkReplacements(by write: Write, in object: Object) throws(Violation) {
        // A usual write without a context is not acknowledged if it has missed something.
        guard write.context != nil || write.isInformed || write.isAcknowledged && write.origin.scope == .usual,
            let old = object.siblings.first(where: { write.replaces.contains($0.dot) && !forgotten.contains($0.dot) })
        else { return }
        throw violation(
            write.context == nil ? .localWritesReplace : .overwrittenStaysGone, "\(write.name) has left \(old.dot)")
    }

    /// Returns whether a write may be the reason why a copy that knows these dots has replaced another.
    private func mayReplace(_ write: Write, by other: Write, _ known: CausalContext) -> Bool {
        guard other !== write, !other.isRefused,
            other.origin.scope == .atomic || other.dots.allSatisfy(known.contains)
        else { return false }
        if let context = other.context { return write.dots.contains(where: context.contains) }
        let wasRead: Bool = other.origin.scope != .atomic && other.dots.contains { write.context?.contains($0) == true }
        return !wasRead && placesOfCoordinator(of: other).contains { other.ended >= arrival(of: write, at: $0) }
    }

    /// Returns the sites at which a write can have been made. A cut can part a usual write's client from its
    /// coordinator, which then still replaces what has reached its own site.
    private func placesOfCoordinator(of write: Write) -> [Int] {
        guard write.origin.scope == .usual, !write.isAcknowledged else { return [write.origin.site] }
        return (0..<sites.siteCount).filter { write.ended >= arrival(of: write, at: $0) }
    }

    private func arrival(of write: Write, at site: Int) -> Int64 {
        sites.arrival(from: write.origin.site, at: site, of: write.origin.began)
    }

    private func violation(_ rule: Invariant, _ what: String) -> Violation { Violation(rule, what, key: name) }
}
