internal import Archives
internal import Configuration
internal import Platform
internal import ProgramKit
internal import SwarmRuntime
internal import Telemetry

/// The state of a lost cluster with which a new one begins, as the command line names it.
struct ArchivedState {
  static let options: [Option] = [
    .value(
      "from", "PATH",
      "restore from the backups of a lost cluster; may be repeated"),
    BackupVerbs.secret,
    .value("genesis", "FILE", "the lost cluster's genesis.json, the only trusted input"),
  ]

  let archives: ArchiveSet
  let trust: Genesis?

  /// Finds the archives; `nil` when none is named.
  init?(_ arguments: ArgumentList) throws {
    let paths = arguments.values("from")
    guard !paths.isEmpty else {
      for name in ["secret", "genesis"] where arguments.value(name) != nil {
        throw UsageError("--\(name) requires --from")
      }
      return nil
    }
    let secret = try BackupVerbs.secret(arguments)
    archives = try ArchiveSet(paths, secret: secret)
    trust = try arguments.value("genesis").map { try Genesis(contentsOf: $0) }
  }

  /// What makes the founders' data; tells the console what takes its time.
  func beginning(_ console: Console) -> ClusterBootstrap.StateBuilder {
    { plan, directory in
      console.error("replaying the backups of \(archives.name) up to height \(archives.height)")
      let restored = try ClusterRestore.prepare(
        archives, trust: trust, for: plan, in: directory, logger: .silent)
      return ClusterBootstrap.State(genesis: restored.genesis, data: restored.data) { founders in
        let report = try restored.restoreMemories(to: founders, at: SystemClock.wallMilliseconds)
        if report.memories > 0 {
          console.error("memories restored: \(report.memories); spaces: \(report.spaces)")
        }
        for line in MemoryFindings(report).lines { console.error(line) }
      }
    }
  }
}
