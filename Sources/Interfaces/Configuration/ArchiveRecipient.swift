internal import Platform
package import Crypto
package import Primitives

/// To whom archives are sealed: a public key, which a node may have that must not read them.
package struct ArchiveRecipient: Hashable, Comparable, Sendable {
  static let prefix = "sor1_"

  /// The key.
  package let key: Digest

  /// Takes a key that was validated when it was set.
  package init(key: Digest) { self.key = key }

  /// Reads `sor1_…`; blanks around it do not matter. `source` is where it stands, for the refusal.
  package init(text: String, source: String = "recipient") throws {
    let characters = text.trimmed
    if characters.hasPrefix(ArchiveSecret.prefix) {
      throw ConfigurationError(
        source: source,
        reason: "this is a secret key, which decrypts backups; its public key begins with "
          + ArchiveRecipient.prefix)
    }
    key = try KeyText.key(characters, ArchiveRecipient.prefix, source: source)
    guard BoxKey.encrypt([], to: key) != nil else {
      throw ConfigurationError(source: source, reason: "this recipient is not a valid public key")
    }
  }

  /// The form in which it is handed on.
  package var text: String { KeyText.text(key, ArchiveRecipient.prefix) }

  package static func < (left: Self, right: Self) -> Bool { left.key < right.key }
}

/// What opens archives that are sealed to its recipient.
package struct ArchiveSecret: Sendable {
  static let prefix = "sos1_"

  private let seed: Digest

  /// Makes a fresh one.
  package static func make() -> ArchiveSecret { ArchiveSecret(seed: Entropy.digest()) }

  /// Loads the secret of a file that nobody but its owner may read or write.
  package init(contentsOf path: String) throws {
    try self.init(text: try SecretFile.read(path), source: path)
  }

  /// Reads `sos1_…`; blanks around it do not matter. `source` is where it stands, for the refusal.
  package init(text: String, source: String = "secret") throws {
    let characters = text.trimmed
    if characters.hasPrefix(ArchiveRecipient.prefix) {
      throw ConfigurationError(
        source: source,
        reason: "this is a public key, which encrypts backups; to decrypt them, use the secret "
          + "key, which begins with \(ArchiveSecret.prefix)")
    }
    seed = try KeyText.key(characters, ArchiveSecret.prefix, source: source)
  }

  private init(seed: Digest) { self.seed = seed }

  /// Writes it to a file that must not exist yet, readable by its owner alone.
  package func create(at path: String) throws {
    try Files.create(path, Array("\(text)\n".utf8), mode: 0o600)
  }

  /// The form in which it is kept.
  package var text: String { KeyText.text(seed, ArchiveSecret.prefix) }
  /// To whom archives must be sealed for this secret to open them.
  package var recipient: ArchiveRecipient { ArchiveRecipient(key: box.publicKey) }

  /// The key pair that decrypts.
  package var box: BoxKey { BoxKey(seed: seed) }
}

/// Keys as text: a prefix, and the base 32 of 32 bytes with three by which a slip is noticed.
private enum KeyText {
  private static let checkBytes = 3

  static func text(_ key: Digest, _ prefix: String) -> String {
    prefix + Base32.text(key.bytes + check(key, prefix))
  }

  static func key(_ text: Substring, _ prefix: String, source: String) throws -> Digest {
    let length = prefix.utf8.count + (Digest.byteCount + checkBytes) * 8 / 5
    guard text.hasPrefix(prefix) else {
      throw ConfigurationError(
        source: source, reason: "expected \(length) characters that begin with \(prefix)")
    }
    guard text.utf8.count == length, let bytes = Base32.bytes(text.dropFirst(prefix.utf8.count)),
      let key = Digest(Array(bytes.prefix(Digest.byteCount))),
      check(key, prefix).elementsEqual(bytes.dropFirst(Digest.byteCount))
    else {
      throw ConfigurationError(
        source: source,
        reason: "corrupt: a character is missing, added or changed; copy the whole string again")
    }
    return key
  }

  private static func check(_ key: Digest, _ prefix: String) -> ArraySlice<UInt8> {
    Blake2b.hash(Array(prefix.utf8) + key.bytes, .archive).bytes.prefix(checkBytes)
  }
}
