import PlantedBugs
import StateMachines

/// Deletes the pages that no head needs.
///
/// What the runner's own swaps have replaced goes at once, or with the last pin that has it. A *full sweep* finds the
/// rest: it lists the pages, has the head swapped, and spares what that head names. The swap makes every flush fail
/// that had written a listed page.
struct Sweeper {
    private enum FullSweep {
        case none
        case listing
        case awaitingSwap
        /// The pages of the swapped head whose children are not known yet.
        case marking([PageReference])
    }

    private enum Call {
        case listing
        case marking(PageReference)
        /// A read of a page whose children are garbage too.
        case opening(PageReference, SharedPages)
        /// A read for the first of the ended pins.
        case comparing(PageReference)
        case deleting
    }

    private enum Health {
        case sound
        /// Something has failed since the last full sweep began.
        case failed
        /// The last full sweep makes up for a failure.
        case repeating
    }

    /// The most names that wait for their deletion, and that one round of a full sweep judges.
    private static let nameLimit: Int = 1 << 17
    private static let endedPinLimit: Int = 16

    private var sweep: FullSweep = .none
    /// The ticks since a full sweep was asked for.
    private var overdueTicks: Int?
    private var cursor: UInt64 = 0
    /// Where the current round of a full sweep has begun.
    private var firstCursor: UInt64 = 0
    private var listed: [PageName] = []
    private var named: Set<PageName> = []
    /// Garbage whose children are not known yet, and what other roots shared when it became garbage.
    private var subtrees: [(top: PageReference, shared: SharedPages)] = []
    private var endedPins: [EndedPin] = []
    private var doomed: [PageName] = []
    private var calls: [UInt64: Call] = [:]
    private var isReading: Bool = false
    private var health: Health = .sound
    /// Why a repeated sweep has failed too, until one has ended without a failure.
    private(set) var setback: GroupFailure?

    var isIdle: Bool { calls.isEmpty && !needsSwap && firstCursor == 0 }

    var needsSwap: Bool {
        if case .awaitingSwap = sweep { true } else { false }
    }

    mutating func requestFullSweep() { overdueTicks = overdueTicks ?? 0 }

    mutating func tick() { overdueTicks? += 1 }

    mutating func note(_ failure: GroupFailure) {
        if health == .repeating { setback = failure }
        health = .failed
    }

    /// Gives up the current round of a full sweep, for a later one.
    mutating func postpone() {
        (sweep, cursor, listed, named, overdueTicks) = (.none, firstCursor, [], [], 0)
    }

    /// Takes the pages that a swap has replaced, and those of the pins that it has ended.
    mutating func collect(_ garbage: [Garbage], between old: GroupHead?, and new: GroupHead?) {
        guard let old else { return collect(unpinned: garbage) }
        let trees = new?.trees ?? GroupTrees()
        var pinned: UInt64 = 0
        var keptPins = 0
        for copy in old.trees.copies {
            if trees.copies.contains(where: copy.isSame) {
                if copy.pinnedVersion != nil { keptPins += 1 }
            } else {
                // The pages of a draft can pass for those of a pin. Only a snapshot pin knows that it has met none.
                if copy.record == nil || copy.record?.state == .replaced { requestFullSweep() }
                let later = PlantedBug.endOfPinIgnoresLaterPin.isPlanted ? nil : trees.pins.dropFirst(keptPins).first
                if let version = copy.pinnedVersion {
                    add(EndedPin(copy.root, version: version, after: pinned, before: later?.root ?? trees.root))
                }
            }
            if !PlantedBug.sweepIgnoresPins.isPlanted { pinned = copy.pinnedVersion ?? pinned }
        }
        guard !garbage.isEmpty else { return }
        if let newPin = trees.pins.dropFirst(keptPins).first {
            // It has only what the batch has replaced after it. So the old root counts as a pin that has ended.
            add(EndedPin(old.trees.root, version: old.version, after: pinned, before: newPin.root))
        } else {
            add(garbage, except: SharedPages(pinnedVersion: pinned))
        }
    }

    /// Takes replaced pages that no pin has.
    mutating func collect(unpinned garbage: [Garbage]) { add(garbage, except: SharedPages(pinnedVersion: 0)) }

    /// Takes pages that no head can ever name.
    mutating func discard(_ names: [PageName]) {
        if doomed.count < Self.nameLimit { doomed += names } else { requestFullSweep() }
    }

    /// Goes on with the head that a batch has left which began after the listing.
    mutating func mark(from head: GroupHead?) {
        var trees: GroupTrees = head?.trees ?? GroupTrees()
        if PlantedBug.sweepIgnoresDrafts.isPlanted { trees.copies.removeAll { $0.pinnedVersion == nil } }
        // There are later versions only if the register has gone back, and it may still regain them.
        if let head, !PlantedBug.sweepOnlyReadsHead.isPlanted {
            listed.removeAll { $0.head == head.id && $0.version > head.version }
        }
        sweep = .marking(spare(trees.tops))
    }

    mutating func handle(_ result: StoreResult, of number: UInt64) {
        guard let call = calls.removeValue(forKey: number) else { return }
        if case .failed(let failure, _) = result { note(failure) }
        switch call {
        case .deleting:
            if result != .written { requestFullSweep() }
            return
        case .listing:
            if case .listed(let names, let next) = result { add(listed: names, next: next) } else { postpone() }
        case .marking(let page):
            if case .marking(let rest) = sweep, let children = Self.children(of: page, in: result) {
                sweep = .marking(rest + spare(children))
            } else {
                postpone()
            }
        case .opening(let page, let shared):
            open(page, with: Self.children(of: page, in: result), except: shared)
        case .comparing(let page):
            compare(Self.children(of: page, in: result))
        }
        isReading = false
    }

    mutating func advance(_ context: inout GroupContext) {
        while !isReading, !endedPins.isEmpty { advanceComparison(&context) }
        if !isReading { beginRead(&context) }
        // A comparison and the marking need the pages of their heads, which later swaps replace.
        guard endedPins.isEmpty else { return }
        if case .marking = sweep { return }
        while calls.count < GroupLimits.pagesInFlight, let name = doomed.popLast() {
            calls[context.call(.deletePage(name))] = .deleting
        }
        if case .none = sweep, calls.isEmpty, health != .failed {
            health = .sound
            setback = nil
        }
    }

    private mutating func beginRead(_ context: inout GroupContext) {
        switch sweep {
        case .listing:
            read(.listPages(cursor: cursor), for: .listing, &context)
        case .awaitingSwap:
            break
        case .marking(var rest):
            if let page = rest.popLast() {
                sweep = .marking(rest)
                return read(.readPage(page.name, isFromAll: false), for: .marking(page), &context)
            }
            doomed += listed.filter { !named.contains($0) }
            (sweep, firstCursor, listed, named) = (.none, cursor, [], [])
            if cursor != 0 { requestFullSweep() }
            beginRead(&context)
        case .none:
            while doomed.count < Self.nameLimit / 2, let (top, shared) = subtrees.popLast() {
                guard let children = Self.children(of: top, in: context.cache) else {
                    return read(.readPage(top.name, isFromAll: false), for: .opening(top, shared), &context)
                }
                open(top, with: children, except: shared)
            }
            if doomed.count < Self.nameLimit / 2, let ticks = overdueTicks, ticks >= context.limits.sweepTicks {
                (sweep, overdueTicks) = (.listing, nil)
                health = health == .failed ? .repeating : .sound
                beginRead(&context)
            }
        }
    }

    private mutating func advanceComparison(_ context: inout GroupContext) {
        guard let page = endedPins[0].unread.popLast() else {
            let pin = endedPins.removeFirst()
            return add([Garbage(page: pin.top, isWhole: true)], except: pin.shared)
        }
        if let children = Self.children(of: page, in: context.cache) { return compare(children) }
        read(.readPage(page.name, isFromAll: false), for: .comparing(page), &context)
    }

    /// Goes on with the children of a page. After a failure, or beyond a limit, a full sweep takes over.
    private mutating func compare(_ children: [PageReference]?) {
        if let children, endedPins.count < Self.endedPinLimit, endedPins[0].shared.tops.count < Self.nameLimit {
            endedPins[0].note(children)
        } else {
            endedPins = []
            requestFullSweep()
        }
    }

    private mutating func open(_ page: PageReference, with children: [PageReference]?, except shared: SharedPages) {
        if children == nil { requestFullSweep() }
        add((children ?? []).map { Garbage(page: $0, isWhole: true) }, except: shared)
        doomed.append(page.name)
    }

    private mutating func read(_ request: StoreCall, for call: Call, _ context: inout GroupContext) {
        calls[context.call(request)] = call
        isReading = true
    }

    private mutating func add(listed names: [PageName], next: UInt64?) {
        listed += names
        cursor = next ?? 0
        if next == nil || listed.count >= Self.nameLimit { sweep = .awaitingSwap }
    }

    private mutating func add(_ pin: EndedPin?) {
        guard let pin else { return }
        if endedPins.count < Self.endedPinLimit { endedPins.append(pin) } else { requestFullSweep() }
    }

    private mutating func add(_ garbage: [Garbage], except shared: SharedPages) {
        guard doomed.count + subtrees.count < Self.nameLimit else { return requestFullSweep() }
        for entry in garbage where !shared.contains(entry.page.name) {
            if entry.isWhole, entry.page.height > 0 {
                subtrees.append((entry.page, shared))
            } else {
                doomed.append(entry.page.name)
            }
        }
    }

    /// Notes that the head names some pages, and returns those of them that have to be read.
    private mutating func spare(_ pages: [PageReference]) -> [PageReference] {
        pages.filter { named.insert($0.name).inserted && $0.height > 0 }
    }

    private static func children(of page: PageReference, in cache: PageCache) -> [PageReference]? {
        cache.page(page)?.page.children.compactMap(\.reference)
    }

    private static func children(of page: PageReference, in result: StoreResult) -> [PageReference]? {
        guard case .read(let bytes?) = result else { return nil }
        return Page(bytes, of: page)?.children.compactMap(\.reference)
    }
}
