package import Configuration

/// What an operator asks for: an archive at once, wherever and for whom the node's settings say
/// unless stated.
package struct BackupOrder: Hashable, Sendable {
  /// The directory, from the root.
  package var directory: String?
  /// Whether it must need no other archive.
  package var isFull = false
  /// Who can open it.
  package var recipients: [ArchiveRecipient] = []

  package init() {}
}
