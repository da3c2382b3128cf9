internal import Archives
internal import Configuration
internal import ProgramKit
internal import Telemetry

/// The restore of a cluster whose nodes all run on this host.
extension ArchivedState {
  /// Creates the cluster's directories; starts nothing. By default it has as many nodes as the
  /// archives need, and no fewer than a new cluster.
  func createLocalCluster(
    in directory: String, count: Int?, basePort: Int?, logLevel: LogLevel = .info,
    masterKeyFile: String?, launcher: NodeLauncher, _ console: Console
  ) throws -> LocalCluster {
    let keptKeyFile = security.contains(.encryptionAtRest) ? LocalCluster.masterKeyFile : nil
    return try LocalCluster(
      creating: directory, count: count ?? max(LocalCluster.defaultCount, nodeCount()),
      basePort: basePort, logLevel: logLevel, masterKeyFile: masterKeyFile ?? keptKeyFile,
      launcher: launcher
    ) { settings, staging in try write(settings, in: staging, console) }
  }

  private func write(_ plain: [NodeSettings], in directory: String, _ console: Console) throws
    -> ClusterFile
  {
    let authority = security.contains(.tls) ? try PrivateAuthority() : nil
    let settings = plain.map { node in
      var node = node
      if authority != nil { node.apiTLS = PrivateAuthority.tlsFiles }
      if security.contains(.closedAccess) { node.access = .closed }
      if security.contains(.scheduledBackups) { node.backup = .standard }
      return node
    }
    let files = try settings.compactMap { _ in try authority?.files(for: []) }
    try authority?.write(in: directory)
    return try ClusterBootstrap(cluster: LocalCluster.name, settings, files: files)
      .write(in: directory, with: initialState(console))
  }
}
