import NodeSecurity
import Testing

@Suite struct CertificateExpiryTests {
    @Test(
        arguments: [
            (2160, 1991, nil), (2160, 1993, "expires within 7 days"), (2160, 2159, "expires within a day"),
            (24, 19, nil), (24, 21, "expires within a day"), (24, 25, "has expired"), (24, -1, "has expired"),
        ] as [(Int64, Int64, String?)])
    func `a certificate is reported for its last week, or the last sixth of its life`(
        hours: Int64, age: Int64, start: String?
    ) {
        let text = CertificateExpiry(start: 0, end: hours * 3600, now: age * 3600)?.description
        #expect(text.map { String($0.prefix(start?.count ?? .max)) } == start)
    }
}
