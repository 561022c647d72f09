import Causality
import ClusterArchive
import ClusterBackup
import DynamoProtocol
import GroupSnapshots
import KeyQueries
import PlantedBugs
import ReplicaSync
import Ring
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Serves an ``ApplyRequest`` at a node. It keeps no state, so each request can go to another one.
package struct ApplyDesk {
    package typealias Completion = (ApplyAnswer) -> Void

    private let port: any ApplyPort
    private let logbook: Logbook?
    /// Whether this node has `--archive`.
    private let hasArchive: Bool

    package init(at port: any ApplyPort, logbook: Logbook? = nil, hasArchive: Bool = false) {
        self.port = port
        self.logbook = logbook
        self.hasArchive = hasArchive
    }

    /// Serves a request. It may call `next` before it returns.
    package func serve(_ request: ApplyRequest, then next: @escaping Completion) {
        switch (request, port.ring.role) {
        case (.draft, .standby), (.claim, .standby), (.logbook, .standby):
            next(.refusal("the cluster is a standby: run toystore promote first"))
        case (.draft(let draft), _): serve(draft, at: nil, then: next)
        case (.claim(let archive, let wanted), _): claim(wanted, for: archive, then: next)
        case (.logbook(let request), _):
            guard let logbook else { return next(LogbookRequest.withoutArchive) }
            request.serve(in: logbook, of: port.ring.members, hasArchive: hasArchive, then: next)
        case (.readRole, let role): next(.role(role))
        case (.readValueLimit, _): next(.limit(port.valueByteLimit))
        case (.findData, _): DataSearch(port: port, completion: next).run()
        case (.becomeStandby, .promoted): next(.failed(.promoted))
        case (.becomeStandby, _): advance(to: .standby, then: next)
        case (.readEarlierRecord, _): serve(.readRecord) { next($0.inFirstFormat) }
        case (.readRecord, .ordinary): next(.record(nil))
        case (_, .ordinary): next(.failed(.notStandby))
        case (.readRecord, _): perform(.standby(.readRecord), then: next)
        case (.swapRecord(let old, let new), _):
            if let objection = new.objection(toReplacing: old) { return next(.refusal(objection)) }
            swap(old, for: new, then: next)
        case (.follow(.mergeKeys(let merge), let pass), _):
            follow(.mergeKeys(merge), at: pass, then: port.pendingMerges.add(at: pass, until: next))
        case (.follow(let work, let pass), _): follow(work, at: pass, then: next)
        case (.promote, _): promote(then: next)
        }
    }

    private func claim(_ wanted: RestoreClaim?, for archive: UInt64, then next: @escaping Completion) {
        port.perform(.standby(.claim(archive: archive, wanted?.packed))) { outcome in
            guard case .success(.standby(.record(let bytes))) = outcome else { return next(Self.answer(for: outcome)) }
            do { next(.claim(try bytes.map { try RestoreClaim(packed: $0) })) } catch { next(.failed(.malformed)) }
        }
    }

    /// A sender of only format 1 may have used `readEarlierRecord`, and so not seen the details of the stored record.
    private func swap(_ old: StandbyRecord?, for new: StandbyRecord, then next: @escaping Completion) {
        perform(.standby(.swapRecord(old: old?.packed, new: new.packed))) { answer in
            guard old == old?.inFirstFormat, new == new.inFirstFormat else { return next(answer) }
            guard case .record(let stored?) = answer, let old, stored != old, stored.inFirstFormat == old else {
                return next(answer.inFirstFormat)
            }
            perform(.standby(.swapRecord(old: stored.packed, new: new.packed))) { next($0.inFirstFormat) }
        }
    }

    // MARK: - The role

    private func advance(to role: ClusterRole, then next: Completion) {
        port.advance(to: role)
        next(.role(port.ring.role))
    }

    private func promote(then next: @escaping Completion) {
        perform(.standby(.readRecord)) { answer in
            guard case .record(let record) = answer else { return next(answer) }
            guard record?.isPromoted == true || port.ring.role == .promoted else {
                return next(.refusal("the record of the standby is not promoted yet"))
            }
            perform(.standby(.close)) { closed in
                if closed == .done { close(port.databases[...], then: next) } else { next(closed) }
            }
        }
    }

    /// Closes databases, and then lets clients in. One that has lost its mark takes no follower's write either.
    private func close(_ databases: ArraySlice<ByteBuffer>, then next: @escaping Completion) {
        guard let group = databases.first else { return advance(to: .promoted, then: next) }
        let closing = MirrorProgram(pass: StandbyMark.closed, work: .write([], draft: nil))
        closing.send(to: group, through: port) { answer in
            if case .failed(let failure) = answer, failure.kind != .damaged { return next(answer) }
            close(databases.dropFirst(), then: next)
        }
    }

    // MARK: - Following

    private func follow(_ work: ApplyRequest.Work, at pass: Int, then next: @escaping Completion) {
        // This precedes the check of the pass, and so each delete that comes after that pass.
        let generation = port.generation
        check(pass, else: next) { record in
            serve(work, at: UInt64(pass), by: record.actor, under: generation) { answer in
                guard case .failed(let failure) = answer, failure.kind == .refused else { return next(answer) }
                // If a mark has refused it, the record has moved on.
                check(pass, else: next) { _ in next(answer) }
            }
        }
    }

    private func check(_ pass: Int, else fail: @escaping Completion, then next: @escaping (StandbyRecord) -> Void) {
        perform(.standby(.readRecord)) { answer in
            guard case .record(let record) = answer else { return fail(answer) }
            guard let record, record.pass == pass, !record.isPromoted, port.ring.role == .standby else {
                return fail(.failed(ApplyFailure(.overtaken, "the standby is not in pass \(pass)")))
            }
            next(record)
        }
    }

    private func serve(
        _ work: ApplyRequest.Work, at pass: UInt64, by actor: ActorID, under generation: ReapGeneration,
        then next: @escaping Completion
    ) {
        switch work {
        case .listTables: perform(.standby(.list(pass: pass)), then: next)
        case .draft(let draft): serve(draft, at: pass, then: next)
        case .changeTable(let table, let rows):
            do { try DraftRules.check(table) } catch { return next(.refusal(error.message)) }
            let changes: [StandbyRequest.Change] = rows.map { (key: $0.key, value: $0.value) }
            perform(.standby(.change(table, changes, pass: pass)), then: next)
        case .removeTable(let name): perform(.standby(.remove(table: name, pass: pass)), then: next)
        case .database(let number, let work):
            guard port.databases.indices.contains(number) else {
                return next(.refusal("database \(number) does not exist"))
            }
            MirrorProgram(pass: pass, work: work).send(to: port.databases[number], through: port, then: next)
        case .listKeys(var request):
            request.includesDeleted = true
            port.list(request) { next(.keys($0)) }
        case .awaitMerges:
            guard port.pendingMerges.hasAny(before: Int(pass)) else { return next(.done) }
            next(.failed(ApplyFailure(.unavailable, "it still merges keys of an earlier pass")))
        case .mergeKeys(var request):
            guard case .merge(let entries, _) = request.operation else { return next(.refusal("it is not a merge")) }
            let own = entries.map { TransferEntry(key: $0.key, object: $0.object.reissued(by: actor, inRound: pass)) }
            request.operation = .merge(own, readUnder: PlantedBug.lateMergeIsStampedAnew.isPlanted ? nil : generation)
            // A repetition checks its pass again, under a later generation.
            port.merge(request) { next(.merged($0 == .tooOld ? .busy : $0)) }
        }
    }

    // MARK: - Tables

    /// Serves a request about the draft of a follower in some pass, or about that of a restore.
    private func serve(_ draft: ApplyRequest.TableDraft, at pass: UInt64?, then next: @escaping Completion) {
        let request: DraftRequest
        switch draft {
        case .lookUp(let table): return perform(.describe(table, withSizes: false), then: next)
        case .findSource(let table): request = .findSource(table: table)
        case .begin(let table):
            do { try DraftRules.check(table) } catch { return next(.refusal(error.message)) }
            request = .begin(table.definition)
        case .load(let name, let items): request = .loadPacked(name, items)
        case .install(let name, let count, let source, _) where pass != nil:
            request = .install(name, itemCount: count, source: source) { _ in }
        case .install(let name, let count, let source, let replaced):
            request = .install(name, itemCount: count, source: source, DraftRules.consent { $0.schema.id == replaced })
        case .discard(let name): request = .discard(name)
        }
        guard let pass else { return perform(.draft(request), then: next) }
        perform(.standby(.draft(request, pass: pass)), then: next)
    }

    private func perform(_ request: TableRequest, then next: @escaping Completion) {
        port.perform(request) { next(Self.answer(for: $0)) }
    }

    package static func answer(for outcome: TableOutcome) -> ApplyAnswer {
        switch outcome {
        case .success(.draft(.done)), .success(.standby(.done)): return .done
        case .success(.draft(.source(let source))): return .source(source)
        case .success(.draft(.begun(let name))): return .begun(draft: name.id)
        case .success(.names(let names)): return .names(names)
        case .success(.table(let table, _)): return .table(table)
        case .success(.standby(.needsLoad)):
            return .failed(ApplyFailure(.needsLoad, "the standby does not have the table with this schema"))
        case .success(.standby(.record(nil))): return .record(nil)
        case .success(.standby(.record(let bytes?))):
            guard let record = try? StandbyRecord(packed: bytes) else {
                return .refusal("this node cannot read the record of the standby: upgrade it")
            }
            return .record(record)
        case .success: return .failed(.malformed)
        case .failure(.notFound): return .table(nil)
        case .failure(let failure): return .failed(ApplyFailure(failure))
        }
    }
}
