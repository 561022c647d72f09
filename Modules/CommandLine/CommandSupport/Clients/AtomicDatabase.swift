import ArgumentParser
import ClusterClient
import RedisCommands
import Ring
import StateMachines

/// A database of the atomic Redis port, which the command line reaches through the base port.
package struct AtomicDatabase: Sendable {
    package static let numbers: Range<Int> = DatabaseStep.databases

    package let number: Int
    let client: ToystoreClient
    let timeout: Duration

    package var name: String { "atomic database \(number)" }

    /// Parses the value of `--atomic-db`.
    package static func parse(_ text: String) throws -> Int {
        guard let number = Int(text), numbers.contains(number) else { throw ValidationError("give 0 to 15.") }
        return number
    }

    package func survey() async throws -> CopyAnswer { try await send(CopyRequest(.survey, in: number)) }

    /// Has the runner read all rows, and returns whether some are lost.
    package func isDamaged() async throws -> Bool {
        do { try await read(.checkRows) { _ in true } } catch let failure as CommandFailure where failure.isLoss {
            return true
        }
        return false
    }

    /// Passes the answers of a read, up to the last one, or until `body` returns `false`.
    package func read(
        _ action: CopyRequest.Action, from pin: UInt64 = 0, prefix: ByteBuffer = ByteBuffer(),
        _ body: (CopyAnswer) async throws -> Bool
    ) async throws {
        var request: CopyRequest = CopyRequest(action, in: number, copy: pin)
        request.bytes = prefix
        repeat {
            let answer: CopyAnswer = try await send(request)
            request.cursor = try await body(answer) ? answer.next : ByteBuffer()
        } while request.cursor.readableBytes > 0
    }

    /// Lets `fill` write the draft with an ID, and installs that. Returns `false` if the database has keys that stay.
    package func install(replacing: Bool, source: UInt64 = 0, _ fill: (UInt64) async throws -> Void) async throws
        -> Bool
    {
        try await withCopy(.draft) { draft, _ in
            do {
                try await fill(draft)
            } catch {
                throw CommandFailure(error, to: "write \(name)").adding("The database is unchanged.")
            }
            do {
                var request: CopyRequest = CopyRequest(replacing ? .replace : .install, in: number, copy: draft)
                request.number = source
                return try await send(request).installed == draft
            } catch {
                // A repetition fails if the first attempt has used up the draft.
                if (try? await survey().installed) == draft { return true }
                throw CommandFailure(error, to: "write \(name)").adding(
                    "The database has either all of its old keys, or all of the new ones.")
            }
        }
    }

    /// Sends a request, and makes it anew a few times if it is interrupted early.
    @discardableResult
    package func send(_ request: @autoclosure () -> CopyRequest) async throws -> CopyAnswer {
        try await offer(request(), isBrief: true).mapError(\.failure).get()
    }

    /// Does the same, but returns the refusal of an invalid request. It also keeps trying for some time, by default so
    /// long that an import outlasts the restart of a node.
    package func offer(_ request: @autoclosure () -> CopyRequest, isBrief: Bool = false) async throws
        -> Result<CopyAnswer, CopyRefusal>
    {
        var policy: RetryPolicy = isBrief ? .brief : .patient
        let began = ContinuousClock.now
        while true {
            let refusal: CopyRefusal
            do {
                let program = request().encoded
                let answer = try CopyAnswer(decoding: try await client.copy(program, timeout: timeout))
                guard answer.status != .done else { return .success(answer) }
                refusal = CopyRefusal(answer, of: name, isLate: began + timeout / 2 < .now)
            } catch let failure as ClientFailure {
                refusal = CopyRefusal(failure, of: name)
            }
            switch refusal.kind {
            case .invalid: return .failure(refusal)
            case .outage where isBrief: throw refusal.failure
            case .transient, .outage:
                guard await policy.pause() else {
                    try Task.checkCancellation()
                    throw refusal.failure
                }
            case .permanent: throw refusal.failure
            }
        }
    }

    /// Runs `body` with the ID of the pin or draft that an action begins, and the number of keys in its answer.
    package func withCopy<Value>(_ action: CopyRequest.Action, _ body: (UInt64, Int) async throws -> Value) async throws
        -> Value
    {
        var ids: [UInt64] = []
        // An attempt without an answer may have used its ID.
        func begin() -> CopyRequest {
            ids.append(.random(in: 1 ... .max))
            return CopyRequest(action, in: number, copy: ids[ids.count - 1])
        }
        let keyCount: Int = try await send(begin()).keyCount
        let result: Result<Value, any Error>
        do {
            result = .success(try await body(ids[ids.count - 1], keyCount))
        } catch {
            result = .failure(error)
        }
        // In a task that is not cancelled. What cannot be released runs out.
        await Task { [ids] in
            for id in ids {
                _ = try? await client.copy(CopyRequest(.release, in: number, copy: id).encoded, timeout: .seconds(2))
            }
        }.value
        return try result.get()
    }
}

extension MemberLinks {
    package func database(_ number: Int) -> AtomicDatabase {
        AtomicDatabase(number: number, client: contact, timeout: timeout)
    }
}

extension ConnectionOptions {
    /// Runs `body` with a database of the atomic Redis port.
    package func withDatabase<Value>(_ number: Int, on console: Console, _ body: (AtomicDatabase) async throws -> Value)
        async throws(CommandFailure) -> Value
    {
        try await withMembers(on: console, to: "use atomic database \(number)") { try await body($0.database(number)) }
    }
}
