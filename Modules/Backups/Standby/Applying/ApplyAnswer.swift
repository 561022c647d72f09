import ClusterArchive
import ClusterBackup
import KeyQueries
import Ring
import StateMachines
import TableEngine
import TableItems

/// The answer to an ``ApplyRequest``.
package enum ApplyAnswer: Equatable, Sendable {
    case done
    case failed(ApplyFailure)
    case role(ClusterRole)
    case record(StandbyRecord?)
    /// The source of the last draft that was installed under the name, even if that table is gone.
    case source(UInt64?)
    /// The table may be one that is being deleted.
    case table(Table?)
    case claim(RestoreClaim?)
    case begun(draft: UInt64)
    case names([String])
    case keys(QueryAnswer)
    case merged(BackupResponse)
    case logbook(LogbookReport)
    case limit(Int)

    static func refusal(_ reason: String) -> Self { .failed(ApplyFailure(.refused, reason)) }
}

extension ApplyAnswer: Packable {
    /// Decodes an answer that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = .done
        case 1: self = try .failed(ApplyFailure(buffer.unpack(), buffer.unpack()))
        case 2:
            guard let role = ClusterRole(rawValue: try buffer.decodeInteger("role")) else { throw .invalid("role") }
            self = .role(role)
        case 3: self = try .record(StandbyRecord?(decoding: &buffer))
        case 4: self = try .source(UInt64?(decoding: &buffer))
        case 5: self = try .table(Table?(decoding: &buffer))
        case 6: self = try .begun(draft: buffer.unpack())
        case 7: self = try .names(buffer.unpack())
        case 8: self = try .keys(QueryAnswer(decoding: &buffer))
        case 9: self = try .merged(BackupResponse(decoding: &buffer))
        case 10: self = try .claim(RestoreClaim?(decoding: &buffer))
        case 11: self = try .logbook(buffer.unpack())
        case 12: self = try .limit(buffer.unpack())
        default: throw .invalid("answer")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .done: buffer.pack(0)
        case .failed(let failure): buffer.pack(1, failure.kind, failure.description)
        case .role(let role): buffer.pack(2, Int(role.rawValue))
        case .record(let record): buffer.pack(3, record)
        case .source(let source): buffer.pack(4, source)
        case .table(let table): buffer.pack(5, table)
        case .begun(let draft): buffer.pack(6, draft)
        case .names(let names): buffer.pack(7, names)
        case .keys(let answer):
            buffer.pack(8)
            answer.encode(into: &buffer)
        case .merged(let response):
            buffer.pack(9)
            response.encode(into: &buffer)
        case .claim(let claim): buffer.pack(10, claim)
        case .logbook(let report): buffer.pack(11, report)
        case .limit(let byteCount): buffer.pack(12, byteCount)
        }
    }
}
