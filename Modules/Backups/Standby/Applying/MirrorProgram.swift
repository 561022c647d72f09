import GroupSnapshots
import RowGroups
import StateMachines
import TableItems

/// A follower's program for a database. It copies rows without knowing what they mean.
///
///     program   240 · pass 8 · work
///     output    the ID of a new draft 8,  or  the number of written rows 8 if others are left,  or  nothing
package struct MirrorProgram {
    /// No other program of a database begins with this byte.
    private static let tag: UInt8 = 240

    let pass: UInt64
    let work: ApplyRequest.DatabaseWork

    /// Runs a program, or returns `nil` if it is of another kind.
    package static func run(_ program: ByteBuffer, on rows: GroupRows) throws(GroupFailure) -> ProgramEnd? {
        var rest = program
        guard rest.readInteger(as: UInt8.self) == tag else { return nil }
        guard let pass: UInt64 = rest.readInteger(), let work = try? ApplyRequest.DatabaseWork(packed: rest) else {
            throw GroupFailure(.invalid, "the node that runs this database cannot read the request: upgrade it")
        }
        let number = try MirrorProgram(pass: pass, work: work).run(on: rows)
        var end = ProgramEnd(number.map { ByteBuffer(integer: $0) } ?? ByteBuffer())
        // A full disk must not prevent a promotion.
        if pass == StandbyMark.closed { end.purpose = .removal }
        return end
    }

    /// Sends the program to a group, and again with the rows for which it had no room.
    func send(to group: ByteBuffer, through port: any GroupPort, then next: @escaping (ApplyAnswer) -> Void) {
        var program = ByteBuffer(integer: Self.tag)
        program.pack(pass, work)
        port.perform(GroupRequest(program: program), on: group) { outcome in
            let number: UInt64?
            switch outcome {
            case .done(var output): number = output.readInteger()
            case .notApplied(let failure), .unknown(let failure): return next(answer(for: failure))
            }
            switch (work, number) {
            case (.begin, let draft?):
                next(.begun(draft: draft))
            case (.write(let changes, let draft), let count?):
                let rest = Array(changes.dropFirst(Int(clamping: count)))
                MirrorProgram(pass: pass, work: .write(rest, draft: draft)).send(to: group, through: port, then: next)
            default:
                next(.done)
            }
        }
    }

    private func answer(for failure: GroupFailure) -> ApplyAnswer {
        switch (work, failure.kind) {
        case (.discard, .expired): .done
        case (.write(_, _?), .expired), (.install, .expired): .failed(ApplyFailure(.needsLoad, failure.reason))
        default: .failed(ApplyFailure(failure))
        }
    }

    private func run(on rows: GroupRows) throws(GroupFailure) -> UInt64? {
        var mark = try StandbyMark.raise(to: pass, in: rows)
        switch work {
        case .write(let changes, let draft):
            try rows.select(draft)
            for (count, row) in changes.enumerated() where row.key != StandbyMark.key {
                guard count == 0 || rows.hasRoom else { return UInt64(count) }
                if let value = row.value { try rows.set(row.key, to: value) } else { try rows.remove(row.key) }
            }
        case .begin:
            guard !mark.isLoaded else { break }
            try rows.beginDraft(as: rows.seed)
            return rows.seed
        case .install(let draft):
            guard !mark.isLoaded else { break }
            try rows.install(draft: draft)
            mark.isLoaded = true
            try mark.store(in: rows)
        case .discard(let draft):
            try rows.release(draft)
        }
        return nil
    }
}
