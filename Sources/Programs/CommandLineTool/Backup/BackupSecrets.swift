internal import Configuration
internal import Platform
internal import ProgramKit

/// The places where the commands find a cluster's `backup.secret` without `--secret`.
enum BackupSecrets {
  /// Returns the secret key of one of the recipients, if a default directory or the user's
  /// configuration has it.
  static func find(for recipients: [ArchiveRecipient]) -> ArchiveSecret? {
    let directories = [ClusterTarget.planDirectory, LocalCluster.defaultDirectory]
    let paths = directories.map { "\($0)/\(ArchiveSecret.fileName)" }
    // Most of these files do not exist. Without a key, reading an archive asks for --secret.
    let secrets = (paths + recipients.map(sparePath)).compactMap {
      try? ArchiveSecret(contentsOf: $0)
    }
    return recipients.lazy.compactMap { recipient in
      secrets.first { $0.recipient == recipient }
    }.first
  }

  /// Copies the secret key of a local cluster to the user's configuration. It is in the directory
  /// whose loss the backups are for.
  ///
  /// - Parameters:
  ///   - directory: that of the cluster, or of one of its nodes; any other is ignored.
  ///   - console: is told of a new copy, or of a failure.
  static func keepSpare(ofClusterAt directory: String, _ console: Console) {
    guard let root = [directory, Files.parent(of: directory)].first(where: LocalCluster.exists)
    else { return }
    let path = Files.resolve(ArchiveSecret.fileName, in: root)
    guard Files.exists(path) else { return }
    do {
      let genesis = try Genesis(contentsOf: Files.resolve(Genesis.fileName, in: root))
      guard genesis.name == LocalCluster.name else { return }
      let secret = try ArchiveSecret(contentsOf: path)
      let spare = sparePath(of: secret.recipient)
      guard !Files.exists(spare) else { return }
      try Files.makeDirectory(Files.parent(of: spare), mode: 0o700)
      try secret.create(at: spare)
      console.error(
        "the backups are encrypted: \(path) decrypts them, and so does its copy \(spare)")
    } catch {
      console.error("only \(path) decrypts the backups; copy it, since this failed: \(error)")
    }
  }

  /// Keeps a spare key if a node of the cluster has been given a schedule.
  static func keepSpare(ifScheduledIn cluster: LocalCluster, _ console: Console) {
    let hasSchedule = cluster.file.nodes.contains { node in
      // Starting the node reports unreadable settings.
      let settings = try? NodeSettings(contentsOf: "\(node.dir)/\(NodeSettings.fileName)")
      return settings?.backup != nil
    }
    if hasSchedule { keepSpare(ofClusterAt: cluster.directory, console) }
  }

  private static func sparePath(of recipient: ArchiveRecipient) -> String {
    "\(Files.parent(of: SavedContext.home))/backup-keys/\(recipient.text)"
  }
}
