import Certificates
import Testing

@Suite struct CertifiedKeyTests {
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

  @Test func `issues certificates whose validity is read from the first of a chain`() throws {
    let authority = try CertifiedKey.authority(named: "test", atSeconds: now)
    let server = try authority.issue(named: "node", hosts: ["node.example"], atSeconds: now)
    let chain = "Bag Attributes\n" + server.privateKey + server.certificate + authority.certificate
    for newline in ["\n", "\r\n"] {
      let pem = chain.split(separator: "\n").joined(separator: newline)
      let validity = try #require(CertificateValidity(pem: Array(pem.utf8)))
      #expect(validity.begin == 1_799_913_600_000)
      #expect(validity.end == 1_870_848_000_000)
    }
    #expect(CertificateValidity(pem: Array(server.privateKey.utf8)) == nil)
    #expect(CertificateValidity(pem: Array(server.certificate.utf8.prefix(300))) == nil)
  }

  @Test func `the hosts of a certificate are those that it was issued for`() throws {
    let authority = try CertifiedKey.authority(named: "test", atSeconds: now)
    let hosts = ["*.peers.example", "db", "192.0.2.1", "2001:db8::1"]
    let server = try authority.issue(named: "node", hosts: hosts, atSeconds: now)
    #expect(CertifiedKey.hosts(of: server.certificate + authority.certificate) == hosts)
    #expect(CertifiedKey.hosts(of: authority.certificate) == [])
    #expect(CertifiedKey.hosts(of: server.privateKey) == nil)
  }

  @Test func `rejects a private key that does not match its certificate`() throws {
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
