internal import Archives
internal import Configuration
internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Records

/// `backup …`: archives of a cluster.
enum BackupVerbs {
  static let all = [key, list, verify]

  static let secret = Option.value(
    "secret", "FILE", "the secret that opens sealed archives (see backup key)")

  // MARK: Key

  private static let key = Verb(
    "backup key", group: .backup, summary: "Make the secret that opens archives", usage: "FILE",
    details: """
      Writes a secret to FILE, unless one is there, and prints its recipient: what
      nodes need to encrypt backups, and cannot decrypt them with. Add it to the
      cluster setting backupRecipients (see settings). Keep FILE away from the nodes:
      without it nobody can restore, and whoever has it can read all memories.
      """,
    options: [.output], positionalMax: 1,
    examples: [Verb.Example("backup key archive.secret", "prints sor1_...")]
  ) { arguments, console in
    let path = try arguments.argument(0, "the file FILE")
    let isNew = !Files.exists(path)
    if isNew { try ArchiveSecret.make().create(at: path) }
    let recipient = try ArchiveSecret(contentsOf: path).recipient.text
    console.write(
      arguments,
      ["recipient": .string(recipient), "file": .string(path), "isNew": .bool(isNew)],
      recipient + "\n")
    return ExitStatus.success
  }

  // MARK: List

  private static let list = Verb(
    "backup list", group: .backup, summary: "List archives, and what is missing between them",
    usage: "PATH...",
    details: """
      PATH is an archive, or a directory with some. Nothing is read but their
      beginnings and ends, so no secret is needed. Exit status 1 when there is no
      full archive, something newer than what can be read, or a space that the newest
      archives could not include.
      """,
    options: [.output], positionalMax: .max,
    examples: [Verb.Example("backup list /var/backups/swarmoracle", "all that are there")]
  ) { arguments, console in
    let paths = try BackupVerbs.paths(arguments)
    let listing = ArchiveListing(try ArchiveCatalog(paths), paths)
    console.write(arguments, listing.json, listing.text(console))
    return listing.finding == nil ? ExitStatus.success : ExitStatus.failure
  }

  // MARK: Verify

  private static let verify = Verb(
    "backup verify", group: .backup,
    summary: "Check archives without any node: signatures, roots, memories", usage: "PATH...",
    details: """
      PATH is an archive, or a directory with some; the full one and the increments
      that lead furthest are read. With --genesis nothing but that file is trusted.
      Without it the archive's own genesis is: compare the cluster's digest with one
      that you know. The text of every memory is checked against its digest and
      decrypted; that takes scratch space in TMPDIR. Exit status 1 when something is
      wrong or missing.
      """,
    options: [
      .value("genesis", "FILE", "the cluster's genesis.json: all that is trusted"), secret, .output,
    ], positionalMax: .max,
    examples: [
      Verb.Example("backup verify backups --genesis genesis.json", "all archives in backups"),
      Verb.Example("backup verify backups --secret archive.secret", "sealed ones"),
    ]
  ) { arguments, console in
    let paths = try BackupVerbs.paths(arguments)
    let trust = try arguments.value("genesis").map { try Genesis(contentsOf: $0) }
    let secret = try BackupVerbs.secret(arguments)
    do {
      let archives = try ArchiveSet(paths, secret: secret)
      let scratch = try TemporaryDirectory.make("swarmoracle-verify")
      defer { TemporaryDirectory.remove(scratch, console) }
      let memories = try ArchivedMemories(archives, scratch: scratch)
      let report = VerifiedBackup(
        chain: try ArchiveCheck.check(archives, trust: trust, observe: memories.take),
        memories: try memories.finish(at: WallClock.milliseconds))
      console.write(arguments, report.json, report.text(isTrusted: trust != nil, console))
      return MemoryFindings(report.memories).isFailure ? ExitStatus.failure : ExitStatus.success
    } catch let error as ArchiveError where arguments.wantsJSON {
      console.write(["sound": .bool(false), "finding": .string("\(error)")])
      return ExitStatus.failure
    }
  }

  private static func paths(_ arguments: ArgumentList) throws -> [String] {
    _ = try arguments.argument(0, "an archive or a directory PATH")
    return arguments.positional
  }

  /// The secret in the file that `--secret` names.
  static func secret(_ arguments: ArgumentList) throws -> ArchiveSecret? {
    guard let path = arguments.value("secret") else { return nil }
    // The error of a missing file would repeat the secret, and end up in logs.
    guard !path.hasPrefix("sos1_") || Files.exists(path) else {
      throw UsageError("--secret takes the file that holds the secret, not the secret itself")
    }
    return try ArchiveSecret(contentsOf: path)
  }
}
