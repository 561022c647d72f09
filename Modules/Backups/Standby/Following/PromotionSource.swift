import ClusterArchive
import GroupSnapshots

/// How a promotion reaches the archive.
package struct PromotionSource {
    /// Returns the bucket for the place that the standby's record names.
    package typealias Locate = (String) -> Result<any Bucket, ArchiveFailure>
    /// Gets the archive, and the time of its latest whole point if that is known.
    typealias Opened = (Result<ArchiveReader, FollowFailure>, UInt64?) -> Void

    let scratch: any Bucket
    /// Whether the promotion is refused even if the archive is gone.
    let isRequired: Bool
    private let cipher: (any Cipher)?
    private let locate: Locate

    package init(cipher: (any Cipher)?, scratch: any Bucket, isRequired: Bool, locate: @escaping Locate) {
        self.cipher = cipher
        self.scratch = scratch
        self.isRequired = isRequired
        self.locate = locate
    }

    /// Opens the archive. A lost site may drop all packets, so it waits only briefly for the first answer.
    func open(for record: StandbyRecord, with link: StandbyLink, then next: @escaping Opened) {
        let fail: FollowCompletion<Void> = { if case .failure(let failure) = $0 { next(.failure(failure), nil) } }
        guard let place = locate(record.place).followed.value(else: fail) else { return }
        var completion: FollowCompletion<ArchiveLabel?>? = { result in
            guard let label = result.value(else: fail) else { return }
            if let label, label.id != record.archive { return fail(.failure(.otherArchive)) }
            read(place, with: link, then: next)
        }
        let found: ArchiveCompletion<ArchiveLabel?> = { result in
            let pending = completion.take()
            pending?(result.followed)
        }
        RetryingBucket(place, scheduler: link.scheduler, limits: link.limits.files).findLabel(then: found)
        link.scheduler.after(link.limits.requests.patience) {
            found(.failure(ArchiveFailure(.unavailable, "the archive does not answer")))
        }
    }

    private func read(_ place: any Bucket, with link: StandbyLink, then next: @escaping Opened) {
        ArchiveReader.open(place, cipher: cipher, scheduler: link.scheduler, limits: link.limits.files) { opened in
            switch opened {
            case .success(let archive):
                next(.success(archive), archive.index.latestWhole?.time)
            case .failure(let failure) where failure.kind == .wrongKey:
                // The names are not sealed, and show whether the key is needed at all.
                place.names(in: ArchiveNames.points, parse: PointName.init(fileName:)) { listed in
                    next(opened.followed, (try? listed.get())?.last(where: \.isWhole)?.time)
                }
            case .failure:
                next(opened.followed, nil)
            }
        }
    }
}
