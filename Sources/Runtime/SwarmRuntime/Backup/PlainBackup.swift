internal import Archives
internal import Configuration
internal import ControlCore
internal import Primitives
internal import Records

/// The error that a backup needs a recipient, and the cluster has none.
struct BackupKeyMissing: Error, CustomStringConvertible {
  let description: String
}

/// A backup without a recipient. It cannot hold memories or hidden answers, and must not hold data
/// that is encrypted at rest.
///
/// A scheduled one still saves the rest, and reports what it omits. A requested one fails instead.
struct PlainBackup {
  private let memories: OmittedMemories
  private let hasHiddenAnswers: Bool
  private let allowsIncomplete: Bool

  /// - Throws: `BackupKeyMissing` if no archive may be written.
  init(
    of configuration: NodeConfiguration, in cluster: BackupCluster, memories: any MemorySource,
    allowsIncomplete: Bool, at milliseconds: UInt64
  ) throws {
    let isEncryptedSwarm = cluster.swarm?.settings.isEncrypted ?? false
    guard !isEncryptedSwarm, configuration.masterKey == nil else {
      throw BackupKeyMissing(
        description:
          "an encrypted \(isEncryptedSwarm ? "swarm" : "node") needs encrypted backups, and the "
          + "cluster has no backup key; \(ArchiveSecret.creationSteps)")
    }
    self.memories = try OmittedMemories(from: memories, at: milliseconds)
    hasHiddenAnswers = try !ArchiveSource(configuration).withheld.isEmpty
    self.allowsIncomplete = allowsIncomplete
    try refuseOmissions()
  }

  /// The spaces whose memories are omitted, ascending.
  var missingSpaces: [SpaceID] { memories.spaces.sorted() }

  /// The omissions and their remedy; `nil` if there are none.
  var missingReason: String? {
    let omitted =
      (memories.spaces.isEmpty ? [] : ["memories"]) + (hasHiddenAnswers ? ["hidden answers"] : [])
    guard !omitted.isEmpty else { return nil }
    return "only an encrypted backup can hold \(omitted.joined(separator: " and ")), and the "
      + "cluster has no backup key; \(ArchiveSecret.creationSteps)"
  }

  /// Accounts for a record that is about to be archived.
  func check(_ record: ArchiveRecord) throws {
    try memories.collect(record)
    try refuseOmissions()
  }

  private func refuseOmissions() throws {
    guard !allowsIncomplete, let missingReason else { return }
    throw BackupKeyMissing(
      description: "\(missingReason); or pass --allow-incomplete to back up the rest")
  }
}
