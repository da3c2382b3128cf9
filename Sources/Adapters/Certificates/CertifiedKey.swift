internal import CCertificates

/// An X.509 certificate (RFC 5280) with its private key: a private CA, or a TLS server's identity.
///
/// Keys are ECDSA P-256, since browsers accept no Ed25519 certificates.
package struct CertifiedKey: Sendable {
  /// The validity period of a CA, in days.
  package static let authorityDays = 3_650
  /// The validity period of a server certificate, in days: Apple's systems reject more than 825.
  package static let serverDays = 820
  /// Certificates are backdated, so that a host whose clock is behind accepts them.
  private static let backdatingSeconds: Int64 = 86_400

  /// A certificate could not be issued.
  package struct IssueError: Error, CustomStringConvertible {
    /// The GnuTLS error message.
    package let description: String
  }

  /// The certificate in PEM form.
  package let certificate: String
  /// The unencrypted private key in PEM form.
  package let privateKey: String

  /// Wraps PEM strings, which are validated on use.
  package init(certificate: String, privateKey: String) {
    self.certificate = certificate
    self.privateKey = privateKey
  }

  /// Generates a self-signed CA that can issue server certificates, but no further CAs.
  package static func authority(named name: String, atSeconds now: Int64) throws -> CertifiedKey {
    try generate(name, hosts: [], days: authorityDays, now, issuer: nil)
  }

  /// Issues a server certificate from this CA for DNS names and IP addresses.
  package func issue(
    named name: String, hosts: [String], atSeconds now: Int64
  ) throws -> CertifiedKey {
    precondition(!hosts.isEmpty, "the certificate of \(name) names no host")
    return try Self.generate(name, hosts: hosts, days: Self.serverDays, now, issuer: self)
  }

  /// Returns the DNS names and IP addresses of the first certificate in a PEM text; `nil` if it is
  /// unreadable, or has names of another kind.
  package static func hosts(of certificate: String) -> [String]? {
    var hosts: [String] = []
    var host = [UInt8](repeating: 0, count: Int(CCERTIFICATES_HOST_BYTES))
    while true {
      let code = ccertificates_host(certificate, UInt32(hosts.count), &host)
      guard code > 0 else { return code == 0 ? hosts : nil }
      hosts.append(String(decoding: host.prefix { $0 != 0 }, as: UTF8.self))
    }
  }

  private static func generate(
    _ name: String, hosts: [String], days: Int, _ now: Int64, issuer: CertifiedKey?
  ) throws -> CertifiedKey {
    var pair = ccertificates_pair()
    defer { ccertificates_free(&pair) }
    let (begin, end) = (now - backdatingSeconds, now + Int64(days) * 86_400)
    let list = hosts.joined(separator: " ")
    let code: Int32
    if let issuer {
      code = ccertificates_issue(
        name, list, begin, end, issuer.certificate, issuer.privateKey, &pair)
    } else {
      code = ccertificates_issue(name, list, begin, end, nil, nil, &pair)
    }
    guard code >= 0, let certificate = pair.certificate, let key = pair.private_key else {
      let reason = String(cString: ccertificates_error(code))
      throw IssueError(description: "cannot issue a certificate for \(name): \(reason)")
    }
    return CertifiedKey(certificate: String(cString: certificate), privateKey: String(cString: key))
  }
}
