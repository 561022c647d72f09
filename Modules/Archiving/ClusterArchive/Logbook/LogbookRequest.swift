import Ring
import StateMachines
import TableItems

/// What an operator asks of the logbook.
package enum LogbookRequest: Equatable, Sendable {
    /// Answered by `logbook`.
    case report
    /// Asks for a point or a confirmation. Answered like `report`.
    case orderPoint
    case orderBase
    case orderAdoption(place: String)

    static let withoutArchive: ApplyAnswer = .refusal("no member runs with --archive")

    func serve(in logbook: Logbook, of members: [Member], then next: @escaping ApplyDesk.Completion) {
        if let reason = Capabilities.snapshots.refusal(by: members) { return next(.refusal(reason)) }
        let finish: ArchiveCompletion<Void> = { result in
            guard case .failure(let failure) = result else { return next(.done) }
            next(.failed(ApplyFailure(failure.kind == .unavailable ? .unavailable : .refused, failure.description)))
        }
        logbook.report { result in
            switch (self, result) {
            case (.report, .success(let report)): next(.logbook(report))
            // The order would wait for a later archiver, for which it is not meant.
            case (_, .success(let report)) where !report.isInUse(by: members): next(Self.withoutArchive)
            case (.orderPoint, .success):
                logbook.report(for: PointWait()) { ordered in
                    if case .success(let report) = ordered {
                        next(.logbook(report))
                    } else {
                        finish(ordered.map { _ in })
                    }
                }
            case (.orderBase, .success): logbook.orderBase(then: finish)
            case (.orderAdoption(let place), .success): logbook.orderAdoption(of: place, then: finish)
            case (.orderAdoption(let place), .failure(let failure)) where failure.kind == .damaged:
                logbook.orderAdoption(of: place, then: finish)
            case (_, .failure(let failure)): finish(.failure(failure))
            }
        }
    }
}

extension LogbookRequest: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = .report
        case 1: self = .orderBase
        case 2: self = try .orderAdoption(place: buffer.decodePrefixedString(limit: 4096, "place"))
        case 3: self = .orderPoint
        default: throw .invalid("request")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .report: buffer.pack(0)
        case .orderBase: buffer.pack(1)
        case .orderAdoption(let place): buffer.pack(2, place)
        case .orderPoint: buffer.pack(3)
        }
    }
}
