/// The location of the system's certificate authorities.
///
/// Bundled TLS libraries know only the layout of the distribution that built them.
package struct TrustStore: Sendable {
  /// A PEM bundle.
  package let file: String
  /// A directory with the same certificates, for use next to another bundle.
  package let directory: String?

  private static let layouts = [
    // Fedora and Red Hat. First, because they also have parts of the next layout.
    (
      file: "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
      directories: ["/etc/pki/ca-trust/extracted/pem/directory-hash", "/etc/pki/tls/certs"]
    ),
    // Debian, Ubuntu and Arch
    (file: "/etc/ssl/certs/ca-certificates.crt", directories: ["/etc/ssl/certs"]),
    (file: "/etc/pki/tls/certs/ca-bundle.crt", directories: ["/etc/pki/tls/certs"]),
    // SUSE
    (file: "/etc/ssl/ca-bundle.pem", directories: ["/etc/ssl/certs"]),
  ]

  /// This host's store; `nil` if it has none.
  package static let system = layouts.first { Files.exists($0.file) }.map {
    TrustStore(file: $0.file, directory: $0.directories.first(where: Files.isDirectory))
  }
}
