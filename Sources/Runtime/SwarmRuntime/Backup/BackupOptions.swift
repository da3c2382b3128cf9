package import Configuration

/// An operator's request for an immediate backup. Unset fields default to the node's settings.
package struct BackupOptions: Hashable, Sendable {
  /// An absolute path.
  package var directory: String?
  /// Whether to force a full backup.
  package var isFull = false
  /// Whether to write an unencrypted archive even if it omits memories or hidden answers.
  package var allowsIncomplete = false
  package var recipients: [ArchiveRecipient] = []

  package init() {}
}
