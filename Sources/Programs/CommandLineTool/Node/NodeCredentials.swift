internal import Platform
internal import Configuration
internal import ProgramKit

/// The files that `node init --credentials DIR` copies into a node's directory.
struct NodeCredentials {
  private var files: ClusterBootstrap.ExtraFiles = []

  /// Reads the files from `cluster credentials` that exist in the directory.
  init(_ directory: String?) throws {
    guard let directory else { return }
    let tls = PrivateAuthority.tlsFiles
    let hash = OperatorToken.hashFileName
    for name in [tls.certificate, tls.privateKey, APICredentials.authorityFileName, hash] {
      let path = Files.resolve(name, in: directory)
      guard Files.exists(path) else { continue }
      if name == hash { _ = try OperatorToken.digest(contentsOf: path) }
      files.append((name, try Files.readText(path)))
    }
    guard has(tls.certificate) == has(tls.privateKey), has(tls.certificate) || has(hash) else {
      throw ConfigurationError(
        source: directory,
        reason: "expected \(tls.certificate) with \(tls.privateKey), or \(hash), or all three; "
          + "create them with cluster credentials")
    }
  }

  /// Whether the node accepts the cluster's operator token, and needs none of its own.
  var hasTokenHash: Bool { has(OperatorToken.hashFileName) }

  /// Points the node's settings at the files.
  func apply(to settings: inout NodeSettings) {
    if has(PrivateAuthority.tlsFiles.certificate) { settings.apiTLS = PrivateAuthority.tlsFiles }
    if hasTokenHash { settings.operatorTokenFile = OperatorToken.hashFileName }
  }

  /// Writes the files, readable by their owner alone.
  func write(in directory: String) throws {
    for (name, bytes) in files {
      try Files.create(Files.resolve(name, in: directory), bytes, mode: 0o600)
    }
  }

  private func has(_ name: String) -> Bool { files.contains { $0.name == name } }
}
