internal import Platform
internal import ProgramKit

/// The `cluster status` command, which shows every node's self-reported status in one table.
struct ClusterStatus {
  let directory: String
  /// The API addresses passed instead of a directory.
  let endpoints: [String]?
  let isWatching: Bool
  let wantsJSON: Bool
  let credentials: APICredentials
  let launcher: NodeLauncher
  let console: Console

  init(_ arguments: ArgumentList, _ console: Console, _ launcher: NodeLauncher) throws {
    directory = arguments.value("dir") ?? LocalCluster.defaultDirectory
    isWatching = arguments.has("watch")
    wantsJSON = arguments.wantsJSON
    guard !arguments.has("dir") || !arguments.has("api") else {
      throw UsageError("use either --dir or --api")
    }
    let isRemote =
      arguments.has("api")
      || !arguments.has("dir") && Environment.value("SWARMORACLE_API") != nil
        && !LocalCluster.exists(in: directory)
    endpoints = isRemote ? try APIOptions.endpoints(arguments).map(APIClient.address) : nil
    let explicitCredentials = try APIOptions.explicitCredentials(arguments)
    credentials = isRemote ? explicitCredentials : explicitCredentials.completed(from: directory)
    self.launcher = launcher
    self.console = console
  }

  func run() throws -> Int32 {
    var previous: ClusterReport?
    while true {
      let report = try query(after: previous)
      // In later rounds the error may be only a failed handshake with a stopping node.
      if previous == nil, let refusal = report.refusal { throw refusal }
      previous = report
      if wantsJSON {
        console.write(report.json)
      } else {
        if isWatching && console.isTerminal { console.write("\u{1B}[H\u{1B}[2J") }
        console.write(report.text(console))
      }
      // The reader may have closed the pipe.
      try console.checkWritten()
      guard isWatching else {
        return report.areRootsEqual == true
          && report.nodes.allSatisfy { $0.status != nil || report.isRemoved($0) }
          ? ExitStatus.success : ExitStatus.failure
      }
      if !wantsJSON && !console.isTerminal { console.line() }
      SystemClock.pause(milliseconds: 1_000)
    }
  }

  private func query(after previous: ClusterReport?) throws -> ClusterReport {
    guard let endpoints else {
      var cluster = try LocalCluster(opening: directory, launcher: launcher)
      cluster.credentials = credentials
      return try ClusterReport(querying: cluster)
    }
    return try ClusterReport(querying: endpoints, credentials, after: previous)
  }
}
