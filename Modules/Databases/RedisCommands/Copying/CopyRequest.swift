import StateMachines

/// A program with which the command line copies a database of the atomic port, out of a pin or into a draft.
///
///     action 1 · database n · pin or draft 8 · number n · cursor s · bytes s
///
/// All but `pin`, `draft` and `install` can be repeated.
package struct CopyRequest: Equatable, Sendable {
    /// What a request does. The first byte of a ``DatabaseStep`` is lower than these.
    package enum Action: UInt8, Sendable {
        /// Counts the keys, and names the draft that was last installed. Returns the byte 1 if the database follows a
        /// Redis, or else 0, and then its size in 8 bytes.
        case survey = 128
        /// Makes a pin, and surveys it. Like `draft`, it fails unless `number` further ones fit; the node sets that.
        case pin
        case draft
        case release
        /// Returns rows of a pin from the cursor on: strings that are keys and values in turn.
        case readRows
        /// Adds such rows to a draft.
        case writeRows
        /// Returns the names of current keys that begin with the bytes, from the cursor on.
        case listKeys
        /// Returns the ``KeyPart``s of such keys in a pin.
        case readKeys
        /// Adds such parts to a draft, unless it has had a request with this number. The numbers begin with 1.
        case writeKeys
        /// Installs a draft if the database has no keys, and surveys the database. The number identifies its source.
        case install
        /// Does the same even if it has keys.
        case replace
        /// Reads current rows from the cursor on, and returns only the next cursor.
        case checkRows
        /// Returns the ID of the runner, or zeros, and those of the replicas. The client's node answers it.
        case locate
        /// Works like `writeKeys`, but a first part replaces its key, or removes it if it has no items. Returns
        /// the limit for a value, in 8 bytes.
        case mergeKeys
        /// Prepares a draft for `replay`. Once it is installed, its keys do not expire by themselves.
        case follow
        /// Runs commands, of which the first has this number, except for those that have run. If one fails, none has an
        /// effect. The answer names the draft unless the database has stopped following, as it does after five minutes
        /// without this request.
        case replay
        case unfollow
        /// Makes a pin of a damaged database, without a survey. It fails if nothing is left.
        case pinRest
        /// Works like `readKeys` on such a pin. The first byte is 1 if it has passed keys whose names are lost. A key
        /// whose value is not whole has one part, without items.
        case readRest
        /// Installs a draft that has an earlier state of the database.
        case goBack
    }

    /// The size from which no more is added to a request or an answer, because clients wait while it runs.
    package static let byteTarget: Int = 256 << 10
    /// The same for the number of keys and items.
    package static let itemTarget: Int = 512
    /// The size of the largest item or command that fits into a request after those.
    package static let itemByteLimit: Int = 48 << 20

    package let action: Action
    package let database: Int
    /// The ID of a pin or a draft.
    package var copy: UInt64
    package var number: UInt64 = 0
    /// Empty at the beginning, and then ``CopyAnswer/next``.
    package var cursor: ByteBuffer = ByteBuffer()
    package var bytes: ByteBuffer = ByteBuffer()

    package init(_ action: Action, in database: Int, copy: UInt64 = 0) {
        (self.action, self.database, self.copy) = (action, database, copy)
    }

    package init(decoding program: ByteBuffer) throws(DecodingFailure) {
        var rest: ByteBuffer = program
        guard let action = Action(rawValue: try rest.decodeInteger("action")) else { throw .invalid("action") }
        self.action = action
        database = try rest.decodeCount(limit: DatabaseStep.databases.count - 1, "database")
        (copy, number) = try (rest.decodeInteger("copy"), rest.decodeVarint("number"))
        (cursor, bytes) = try (
            rest.decodePrefixed(limit: 32 << 10, "cursor"), rest.decodePrefixed(limit: .max, "bytes")
        )
        try rest.decodeEnd("request")
    }

    package var encoded: ByteBuffer {
        var program: ByteBuffer = ByteBuffer()
        program.writeMultipleIntegers(action.rawValue, UInt8(database), copy)
        program.writeVarint(number)
        program.writePrefixed(cursor)
        program.writePrefixed(bytes)
        return program
    }

    /// Whether it leaves the group's head as it is.
    package var isRead: Bool { [.survey, .readRows, .checkRows, .listKeys, .readKeys, .readRest].contains(action) }
}

/// The answer to a ``CopyRequest``.
///
///     status 1 · keys n · installed draft 8 · next cursor s · bytes s
package struct CopyAnswer: Equatable, Sendable {
    package enum Status: UInt8, Sendable {
        case done
        /// The request may have been applied, and a repetition may succeed.
        case interrupted
        case invalid
        case failed
        /// The request needs data that no owner has.
        case lost
    }

    package var status: Status = .done
    package var keyCount: Int = 0
    /// The ID of the draft from which the database has last been restored or imported; 0 for none.
    package var installed: UInt64 = 0
    /// The `number` of the request that has installed that draft. Only a survey has it, and only if
    /// the database has stored it, which release 0.5 did not.
    package var source: UInt64?
    /// Where a read goes on; empty at its end.
    package var next: ByteBuffer = ByteBuffer()
    /// What was read, or the reason of a failure.
    package var bytes: ByteBuffer = ByteBuffer()

    /// The estimated size of the database, if this answers a survey.
    package var surveyedByteCount: Int? { bytes.getInteger(at: bytes.readerIndex + 1) }

    package init() {}

    package init(_ status: Status, because reason: String) {
        (self.status, bytes) = (status, ByteBuffer(string: reason))
    }

    package init(decoding output: ByteBuffer) throws(DecodingFailure) {
        var rest: ByteBuffer = output
        status = Status(rawValue: try rest.decodeInteger("status")) ?? .failed
        (keyCount, installed) = try (rest.decodeCount(limit: .max, "keys"), rest.decodeInteger("draft"))
        (next, bytes) = try (rest.decodePrefixed(limit: .max, "cursor"), rest.decodePrefixed(limit: .max, "bytes"))
        source = rest.readInteger()
    }

    package var encoded: ByteBuffer {
        var output: ByteBuffer = ByteBuffer(integer: status.rawValue)
        output.writeVarint(UInt64(keyCount))
        output.writeInteger(installed)
        output.writePrefixed(next)
        output.writePrefixed(bytes)
        if let source { output.writeInteger(source) }
        return output
    }
}
