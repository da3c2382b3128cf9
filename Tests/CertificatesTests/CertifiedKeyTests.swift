import Certificates
import Testing

@Suite struct `A private CA` {
  private let now: Int64 = 1_800_000_000

  @Test func `issues a fresh key with each certificate`() throws {
    let authority = try CertifiedKey.authority(named: "test", atSeconds: now)
    let servers = try (0..<2).map { _ in
      try authority.issue(named: "node", hosts: ["node.example", "::1"], atSeconds: now)
    }
    for pair in servers + [authority] {
      #expect(pair.certificate.hasPrefix("-----BEGIN CERTIFICATE-----\n"))
      #expect(pair.certificate.hasSuffix("-----END CERTIFICATE-----\n"))
      #expect(pair.privateKey.hasSuffix("-----END PRIVATE KEY-----\n"))
    }
    #expect(Set((servers + [authority]).map(\.privateKey)).count == 3)
  }

  @Test func `refuses a key that is not its own`() throws {
    let one = try CertifiedKey.authority(named: "one", atSeconds: now)
    let other = try CertifiedKey.authority(named: "other", atSeconds: now)
    for key in [other.privateKey, "", "no key"] {
      #expect(throws: CertifiedKey.IssueError.self) {
        try CertifiedKey(certificate: one.certificate, privateKey: key)
          .issue(named: "node", hosts: ["node.example"], atSeconds: now)
      }
    }
  }
}
