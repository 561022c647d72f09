#if TLS
import SwiftASN1
import Testing
import X509

@testable import ClusterSecrets

@Test func `a certificate has the bytes of an address, a host name in lower case, and no other name`() {
    let loopback: [UInt8] = Array(repeating: 0, count: 15) + [1]
    #expect(DerivedAuthority.alternativeName("10.0.0.7") == .ipAddress(ASN1OctetString(contentBytes: [10, 0, 0, 7])))
    #expect(DerivedAuthority.alternativeName("::1") == .ipAddress(ASN1OctetString(contentBytes: loopback[...])))
    #expect(DerivedAuthority.alternativeName("N1.example.") == .dnsName("n1.example"))
    #expect(DerivedAuthority.alternativeName("a b") == nil)
}
#endif
