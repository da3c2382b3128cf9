internal import Archives
internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// The `backup` commands that need no node.
enum BackupCommands {
  static let all = [key, list, verify]

  static let secret = Option.value(
    "secret", "FILE", "key that decrypts the backups (default: backup.secret in ./plan or ./swarm)")
  static let allowIncomplete = Option.flag(
    "allow-incomplete", "accept backups that lack memories, hidden answers or swarms")
  static let finalOnly = Option.flag("final-only", "ignore the writes that no block certifies")

  static let until = Option.value(
    "until", "TIME", "use the last backups made by then, such as 2027-01-31T14:30:00Z")

  // MARK: Key

  private static let key = Subcommand(
    "backup key", group: .backup, summary: "Generate a key for encrypting backups", usage: "FILE",
    details: """
      Writes a secret key to FILE, unless FILE already has one, and prints its recipient:
      the public key with which nodes encrypt backups but cannot decrypt them. New clusters
      already have one, backup.secret. To replace it, or to give an older cluster one, put
      the recipient in the cluster setting backupRecipients (see settings). Store FILE away
      from the nodes: you cannot restore without it, and anyone who has it can read all
      memories.
      """,
    options: [.output], positionalMax: 1,
    examples: [Subcommand.Example("backup key backup.secret", "prints the recipient, sor1_...")]
  ) { arguments, console in
    let path = try arguments.argument(0, "FILE")
    let isNew = !Files.exists(path)
    if isNew { try ArchiveSecret.generate().create(at: path) }
    let recipient = try ArchiveSecret(contentsOf: path).recipient.text
    console.write(
      arguments,
      ["recipient": .string(recipient), "file": .string(path), "isNew": .bool(isNew)],
      recipient + "\n")
    return ExitStatus.success
  }

  // MARK: List

  private static let list = Subcommand(
    "backup list", group: .backup, summary: "List backups and any gaps between them",
    usage: "PATH...",
    details: """
      PATH is a backup file or a directory of them. Only headers and trailers are read, so
      no secret key is required. Exits 1 if there is no full backup, if a newer backup
      lies beyond the usable chain, or if the latest backups could not include a space.
      """,
    options: [.output], positionalMax: .max,
    examples: [
      Subcommand.Example("backup list /var/backups/swarmoracle", "list all backups in a directory")
    ]
  ) { arguments, console in
    let paths = try BackupCommands.paths(arguments)
    var options = ArchiveSet.Options()
    options.scrubs = false
    let listing = ArchiveListing(try ClusterArchives(paths, options))
    console.write(arguments, listing.json, listing.text(console))
    return listing.finding == nil ? ExitStatus.success : ExitStatus.failure
  }

  // MARK: Verify

  private static let verify = Subcommand(
    "backup verify", group: .backup,
    summary: "Verify backups offline: signatures, roots, memories", usage: "PATH...",
    details: """
      PATH is a backup file or a directory of them; the command reads the full backup and
      the chain of incremental backups that reaches furthest, for every swarm, and names
      swarms without a backup. With --genesis, only that file is trusted. Without it, the
      genesis inside the backup is trusted, so compare the cluster digest with one that you
      know. The content of every memory is checked against its digest and decrypted, and
      each swarm is restored on trial, which requires scratch space for it in TMPDIR. Exits 1
      if a backup is invalid or incomplete, even if others can replace it.
      """,
    options: [
      .value("genesis", "FILE", "the cluster's genesis.json, the only trusted input"), secret,
      .flag("all", "require main and every other swarm, whichever backups PATH has"),
      allowIncomplete, finalOnly, until,
      .output,
    ], positionalMax: .max,
    examples: [
      Subcommand.Example(
        "backup verify backups --genesis genesis.json", "verify all backups in a directory"),
      Subcommand.Example(
        "backup verify backups --secret backup.secret", "verify encrypted backups"),
    ]
  ) { arguments, console in
    let paths = try BackupCommands.paths(arguments)
    do {
      let (archives, trust) = try BackupCommands.archives(paths, arguments)
      let report = try VerifiedCluster(
        archives, trust: trust, requiresAll: arguments.has("all"), console)
      let isAccepted = arguments.has(allowIncomplete.name) ? report.isSound : !report.isFailure
      console.write(arguments, report.json, report.text(console))
      return isAccepted ? ExitStatus.success : ExitStatus.failure
    } catch let error as ArchiveError where arguments.wantsJSON {
      console.write(["sound": .bool(false), "finding": .string("\(error)")])
      return ExitStatus.failure
    }
  }

  private static func paths(_ arguments: ArgumentList) throws -> [String] {
    _ = try arguments.argument(0, "the backup file or directory PATH")
    return arguments.positional
  }

  /// Finds archives, with the options `--secret`, `--final-only`, `--until` and `--genesis`.
  static func archives(_ paths: [String], _ arguments: ArgumentList) throws -> (
    ClusterArchives, trust: Genesis?
  ) {
    let trust = try arguments.value("genesis").map { try Genesis(contentsOf: $0) }
    var options = ArchiveSet.Options(secret: try secret(arguments))
    options.isFinalOnly = arguments.has("final-only")
    options.untilMilliseconds = try arguments.value("until").map {
      try TimeArgument.milliseconds($0, of: "--until")
    }
    let archives = try ClusterArchives(paths, options)
    guard options.secret == nil else { return (archives, trust) }
    // After a change of the key, only that of the newest archive restores the newest state.
    let newest = archives.catalog.archives.last { options.isInTime($0.header) }
    options.secret = BackupSecrets.find(for: newest?.recipients ?? [])
    return (options.secret == nil ? archives : try ClusterArchives(paths, options), trust)
  }

  /// The secret in the file that `--secret` names.
  private static func secret(_ arguments: ArgumentList) throws -> ArchiveSecret? {
    guard let path = arguments.value("secret") else { return nil }
    // The error of a missing file would repeat the secret, and end up in logs.
    guard !path.hasPrefix("sos1_") || Files.exists(path) else {
      throw UsageError("--secret expects the path of the secret key file, not the key itself")
    }
    return try ArchiveSecret(contentsOf: path)
  }
}
