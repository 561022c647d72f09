#if TLS
import NIOSSL

/// The certificates of a file on which its first one depends. They may be in any order, and among others (RFC 8446,
/// section 4.4.2). This only catches an operator's mistake early: clients verify the chain.
struct CertificatePath {
    /// The first certificate, and then the issuer of each, without the root.
    private(set) var links: [ChainLink]
    /// Whether one of the authorities has signed the last link.
    private(set) var reachesAuthority: Bool = false
    /// Whether all signatures along it could be checked.
    private(set) var isVerified: Bool = true

    /// Searches the path from a certificate through some of `others` to one of the authorities. If there is none, it
    /// leads as far as there are issuers.
    init(from first: ChainLink, through others: [ChainLink], to authorities: [ChainLink], at now: Int) {
        // A file may have an issuer's certificate twice, from before and after a renewal.
        func rank(_ link: ChainLink) -> Int {
            link.certificate.notValidBefore <= now ? link.certificate.notValidAfter : .min
        }
        var unused: [ChainLink] = others.filter { !$0.isSelfSigned }.sorted { rank($0) > rank($1) }
        links = [first]
        self = extended(through: &unused, to: authorities)
    }

    /// The time in which all of its certificates are valid, in seconds since 1970.
    var validity: (start: Int64, end: Int64) {
        (
            links.map { Int64($0.certificate.notValidBefore) }.max() ?? 0,
            links.map { Int64($0.certificate.notValidAfter) }.min() ?? 0
        )
    }

    /// Searches depth first, and tries each certificate only once.
    private func extended(through unused: inout [ChainLink], to authorities: [ChainLink]) -> CertificatePath {
        guard let last = links.last else { return self }
        let endorsements: [ChainLink.Evidence] = authorities.compactMap { $0.evidence(ofSigning: last) }
        guard endorsements.isEmpty else {
            var path: CertificatePath = self
            (path.reachesAuthority, path.isVerified) = (true, isVerified && endorsements.contains(.signature))
            return path
        }
        var preferred: CertificatePath?
        while let index = unused.firstIndex(where: { $0.evidence(ofSigning: last) != nil }) {
            let issuer: ChainLink = unused.remove(at: index)
            var path: CertificatePath = self
            path.links.append(issuer)
            path.isVerified = isVerified && issuer.evidence(ofSigning: last) == .signature
            path = path.extended(through: &unused, to: authorities)
            if path.reachesAuthority { return path }
            preferred = preferred ?? path
        }
        return preferred ?? self
    }
}
#endif
