package import Archives
package import Configuration
package import ControlCore
internal import Platform
internal import Records
internal import Telemetry

/// The surviving copies of one swarm. They are merged into a temporary chain of archives, so that a
/// recovery is verified and executed exactly like a restore.
package struct Survivors {
  package let copies: [Survivor]

  package init(_ copies: [Survivor]) {
    precondition(
      Set(copies.map(\.configuration.genesis.chain)).count == 1,
      "\(copies.count) copies are not of one swarm")
    self.copies = copies
  }

  package var genesis: Genesis { copies[0].configuration.genesis }
  package var name: String { copies[0].name }

  /// The newest control state that any copy has; `nil` if all are lost.
  package var control: ControlState? {
    // The longest log may end with a deposed leader's uncommitted entries.
    let logs = copies.compactMap(\.log).sorted {
      ($0.term, $0.state.appliedIndex) > ($1.term, $1.state.appliedIndex)
    }
    guard let swarm = genesis.swarm else { return logs.first?.state.archived(for: nil) }
    // A directory may have no copy, and then the logs decide.
    let saved = copies.compactMap { try? StoredControl.copy(in: $0.directory) }
    let logged = logs.compactMap { $0.state.lastState(of: swarm) }.prefix(1)
    return (logged + saved).filter { $0.swarm(swarm) != nil }.max { $0.revision < $1.revision }
  }

  /// Whether these copies have every bundle that an earlier generation's have.
  package func cover(_ earlier: Survivors, scratch: String) throws -> Bool {
    try frontier(scratch: "\(scratch)/new").covers(earlier.frontier(scratch: "\(scratch)/old"))
  }

  private func frontier(scratch: String) throws -> Frontier {
    var frontier = Frontier()
    for (index, copy) in copies.enumerated() {
      try reading(copy) {
        frontier.merge(try ArchiveSource(copy.readable(in: "\(scratch)/\(index)")).frontier)
      }
    }
    return frontier
  }

  /// Writes the archives into a directory that the caller removes, under a key that is only in RAM.
  package func archive(with control: ControlState, in directory: String) throws -> ArchiveSet {
    let secret = ArchiveSecret.generate()
    var sources: [(copy: Survivor, files: NodeConfiguration, rank: (Int, UInt64))] = []
    for (index, copy) in copies.enumerated() {
      try reading(copy) {
        let files = try copy.readable(in: "\(directory)/\(index)")
        let source = try ArchiveSource(files)
        let paths = SwarmSetup(files).paths
        let canBegin =
          try !paths.heightsServed.isEmpty || InitialState(paths).exists || source.hasFullHistory()
        sources.append((copy, files, (canBegin ? 1 : 0, try source.tipHeight())))
      }
    }
    var cluster = BackupCluster(control)
    cluster.survivors = sources.map(\.files)
    try Files.makeDirectory(directory, mode: 0o700)
    var previous: ArchiveSummary?
    for (copy, files, _) in sources.sorted(by: { $0.rank > $1.rank }) {
      try reading(copy) {
        let memories = try StoredMemories(
          of: files, in: cluster, keyRecipients: [secret.recipient], .silent
        ) { false }
        let builder = ArchiveBuilder(
          of: files,
          for: .init(directory: directory, recipients: [secret.recipient], memories: memories),
          at: SystemClock.wallMilliseconds)
        previous =
          try builder.make(
            after: previous,
            control: .init(bytes: control.snapshotBytes, position: cluster.position, isNew: true))
          ?? previous
      }
    }
    return try ArchiveSet([directory], secret: secret)
  }

  /// An unreadable copy is never skipped, because it may hold writes that no other has.
  private func reading(_ copy: Survivor, _ body: () throws -> Void) throws {
    do { try body() } catch {
      throw ConfigurationError(
        source: copy.directory,
        reason: "\(error); repair a copy of this node with 'swarmoracle recover', or leave it out")
    }
  }
}
