internal import Archives
internal import Configuration
internal import Platform
internal import ProgramKit
internal import SwarmRuntime
internal import Telemetry

/// The backups of a lost cluster from which a new one is restored, as given on the command line.
struct ArchivedState {
  static let options: [Option] = [
    .value(
      "from", "PATH",
      "restore from the backups of a lost cluster; may be repeated"),
    BackupCommands.secret,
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
    let secret = try BackupCommands.secret(arguments)
    archives = try ArchiveSet(paths, secret: secret)
    trust = try arguments.value("genesis").map { try Genesis(contentsOf: $0) }
  }

  /// Returns the closure that builds the initial members' data and reports its progress.
  func initialState(_ console: Console) -> ClusterBootstrap.StateBuilder {
    { plan, directory in
      console.error("replaying the backups of \(archives.name) up to height \(archives.height)")
      let restored = try ClusterRestore.prepare(
        archives, trust: trust, for: plan, in: directory, logger: .silent)
      return ClusterBootstrap.State(genesis: restored.genesis, data: restored.data) { members in
        let report = try restored.restoreMemories(to: members, at: SystemClock.wallMilliseconds)
        if report.memories > 0 {
          console.error("memories restored: \(report.memories); spaces: \(report.spaces)")
        }
        for line in MemoryFindings(report).lines { console.error(line) }
      }
    }
  }
}
