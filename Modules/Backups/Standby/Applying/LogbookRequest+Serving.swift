import ClusterArchive
import Ring
import StateMachines

extension LogbookRequest {
    static let withoutArchive: ApplyAnswer = .refusal("no member runs with --archive")

    /// - Parameter hasArchive: Whether this node has `--archive`. A new or emptied logbook does not say so yet.
    func serve(in logbook: Logbook, of members: [Member], hasArchive: Bool, then next: @escaping ApplyDesk.Completion) {
        let finish: ArchiveCompletion<Void> = { result in
            guard case .failure(let failure) = result else { return next(.done) }
            next(.failed(ApplyFailure(failure.kind == .unavailable ? .unavailable : .refused, failure.description)))
        }
        logbook.report { result in
            switch (self, result) {
            case (.report, .success(let report)): next(.logbook(report))
            // The order would wait for a later archiver, for which it is not meant.
            case (_, .success(let report)) where !hasArchive && !report.isInUse(by: members): next(Self.withoutArchive)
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
