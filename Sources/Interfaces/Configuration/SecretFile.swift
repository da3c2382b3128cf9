internal import Primitives
internal import Encryption
internal import Platform
internal import Glibc

/// Files that hold secrets, which only their owner may access.
package enum SecretFile {
  /// The maximum size of a secret file.
  static let bytesMax = 65_536
  private static let wrappedPrefix = "encrypted:"
  private static let purpose = "secret file"

  /// The ownership and permissions of a file.
  package struct Access: Hashable, Sendable {
    /// The permission bits.
    package var mode: UInt32
    /// The user ID.
    package var owner: UInt32
    /// The group ID.
    package var group: UInt32

    package init(mode: UInt32, owner: UInt32, group: UInt32) {
      self.mode = mode
      self.owner = owner
      self.group = group
    }

    /// Whether only the file's owner and a process with these `groups` can access it.
    ///
    /// A secret mounted into a container is owned by root and readable by the process's group. The
    /// process cannot change that, and no other user is in the group.
    package func isSecret(toGroups groups: [UInt32]) -> Bool {
      mode & 0o077 == 0 || mode & 0o037 == 0 && owner == 0 && groups.contains(group)
    }
  }

  /// Reads a secret and trims whitespace, rejecting a file that other users can access. A secret of
  /// an encrypted node is decrypted with that node's master key.
  package static func read(_ path: String) throws -> String {
    try check([path])
    do { return try unwrap(path).text } catch KeyError.needsMasterKey {
      // Outside its node's directory, the file is rejected below.
      try (try? NodeEncryption(Files.parent(of: path)))?.unlock()
      return try unwrap(path).text
    }
  }

  /// Returns the file content for a secret, wrapped if there is a master key.
  static func contents(_ text: String, under master: MasterKey?) -> [UInt8] {
    let line = master.map {
      wrappedPrefix + Hexadecimal.text($0.wrap(Array(text.utf8), purpose: purpose))
    }
    return Array("\(line ?? text)\n".utf8)
  }

  static func isWrapped(_ path: String) -> Bool {
    Files.contents(of: path)?.starts(with: wrappedPrefix.utf8) ?? false
  }

  /// Reads a secret, and the loaded master key that wraps it, if any does.
  static func unwrap(_ path: String) throws -> (text: String, master: MasterKey?) {
    let text = String(decoding: try Files.readText(path, limit: bytesMax), as: UTF8.self).trimmed
    guard text.hasPrefix(wrappedPrefix) else { return (String(text), nil) }
    let wrapped = Hexadecimal.bytes(String(text.dropFirst(wrappedPrefix.count))) ?? []
    let secret = try MasterKey.unwrap(wrapped[...], purpose: purpose, source: path)
    return (String(decoding: secret.bytes, as: UTF8.self), secret.master)
  }

  /// Rejects files that other users can access. The error has one command that fixes them all,
  /// since copying may have lost the modes of every file.
  package static func check(_ paths: [String]) throws {
    let groups = Environment.groups
    var exposed: [(path: String, mode: UInt32)] = []
    for path in paths {
      let status = try Files.status(of: path)
      guard !Files.isDirectory(path) else { throw IOError("read", path, code: EISDIR) }
      let access = Access(mode: status.mode, owner: status.owner.user, group: status.owner.group)
      // systemd grants a service its credentials by an ACL, whose mask appears as the group's bits.
      let isCredential =
        access.mode & 0o037 == 0
        && Files.parent(of: path) == Environment.value("CREDENTIALS_DIRECTORY")
      if !isCredential, !access.isSecret(toGroups: groups) { exposed.append((path, access.mode)) }
    }
    guard let first = exposed.first else { return }
    let others = exposed.count == 1 ? "" : " and \(exposed.count - 1) more"
    let files = exposed.map { ShellText.quoted($0.path) }.joined(separator: " ")
    throw ConfigurationError(
      source: first.path, value: "mode \(String(first.mode, radix: 8))",
      reason: "other users can read or write this secret\(others); run: chmod 600 \(files)")
  }

}
