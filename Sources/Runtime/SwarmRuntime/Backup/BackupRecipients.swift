package import Configuration

/// The recipients of a backup, combined from the three sources that can name them.
///
/// | Named by | Decrypts the archive | Decrypts the keys of spaces |
/// |---|---|---|
/// | the cluster setting | always | always |
/// | `node.json` | unless the command names others | this node's, while the setting is empty |
/// | the command | always | never |
package struct BackupRecipients: Hashable, Sendable {
  /// The recipients of the archive; it is not encrypted when there are none.
  package let archive: [ArchiveRecipient]
  /// The recipients of the keys in it.
  package let keys: [ArchiveRecipient]

  /// Applies the table.
  package init(
    cluster: [ArchiveRecipient], node: [ArchiveRecipient], command: [ArchiveRecipient]
  ) {
    let local = command.isEmpty ? node : command
    archive = Set(cluster + local).sorted()
    keys = Set(cluster.isEmpty ? node.filter(local.contains) : cluster).sorted()
  }
}
