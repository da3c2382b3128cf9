internal import Archives
internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// The `backup` commands that need no node.
enum BackupCommands {
  static let all = [key, list, verify]

  static let secret = Option.value(
    "secret", "FILE", "secret key file that decrypts the backups (see backup key)")

  // MARK: Key

  private static let key = Subcommand(
    "backup key", group: .backup, summary: "Generate a key for encrypting backups", usage: "FILE",
    details: """
      Writes a secret key to FILE, unless FILE already has one, and prints its recipient:
      the public key with which nodes encrypt backups but cannot decrypt them. Add the
      recipient to the cluster setting backupRecipients (see settings). Store FILE away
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
    let listing = ArchiveListing(try ArchiveCatalog(paths), paths)
    console.write(arguments, listing.json, listing.text(console))
    return listing.finding == nil ? ExitStatus.success : ExitStatus.failure
  }

  // MARK: Verify

  private static let verify = Subcommand(
    "backup verify", group: .backup,
    summary: "Verify backups offline: signatures, roots, memories", usage: "PATH...",
    details: """
      PATH is a backup file or a directory of them; the command reads the full backup and
      the chain of incremental backups that reaches furthest. With --genesis, only that
      file is trusted. Without it, the genesis inside the backup is trusted, so compare
      the cluster digest with one that you know. The content of every memory is checked
      against its digest and decrypted, which requires scratch space in TMPDIR. Exits 1 if
      anything is invalid or missing.
      """,
    options: [
      .value("genesis", "FILE", "the cluster's genesis.json, the only trusted input"), secret,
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
    let trust = try arguments.value("genesis").map { try Genesis(contentsOf: $0) }
    let secret = try BackupCommands.secret(arguments)
    do {
      let archives = try ArchiveSet(paths, secret: secret)
      let scratch = try TemporaryDirectory.make("swarmoracle-verify")
      defer { TemporaryDirectory.remove(scratch, console) }
      let memories = try ArchivedMemories(archives, scratch: scratch)
      let report = VerifiedBackup(
        chain: try ArchiveVerifier.check(archives, trust: trust, observe: memories.collect),
        memories: try memories.finish(at: SystemClock.wallMilliseconds))
      console.write(arguments, report.json, report.text(isTrusted: trust != nil, console))
      return MemoryFindings(report.memories).isFailure ? ExitStatus.failure : ExitStatus.success
    } catch let error as ArchiveError where arguments.wantsJSON {
      console.write(["sound": .bool(false), "finding": .string("\(error)")])
      return ExitStatus.failure
    }
  }

  private static func paths(_ arguments: ArgumentList) throws -> [String] {
    _ = try arguments.argument(0, "the backup file or directory PATH")
    return arguments.positional
  }

  /// The secret in the file that `--secret` names.
  static func secret(_ arguments: ArgumentList) throws -> ArchiveSecret? {
    guard let path = arguments.value("secret") else { return nil }
    // The error of a missing file would repeat the secret, and end up in logs.
    guard !path.hasPrefix("sos1_") || Files.exists(path) else {
      throw UsageError("--secret expects the path of the secret key file, not the key itself")
    }
    return try ArchiveSecret(contentsOf: path)
  }
}
