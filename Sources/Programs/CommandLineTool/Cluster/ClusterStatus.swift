internal import Platform
internal import ProgramKit

/// The `cluster status` command, which shows every node's self-reported status in one table.
struct ClusterStatus {
  /// The time within which members suspect one that has failed.
  private static let detectionMilliseconds = 1_500

  private let source: ReportSource
  let isWatching: Bool
  let wantsJSON: Bool

  let console: Console

  init(_ arguments: ArgumentList, _ console: Console) throws {
    source = try ReportSource(arguments)
    isWatching = arguments.has("watch")
    wantsJSON = arguments.wantsJSON

    self.console = console
  }

  func run() throws -> Int32 {
    var previous: ClusterReport?
    while true {
      var report = try source.query(after: previous)
      // In later rounds the error may be only a failed handshake with a stopping node.
      if previous == nil, let refusal = report.refusal { throw refusal }
      if !isWatching, report.nodes.contains(where: report.isKnownOnlyByPeers) {
        // The peers may not have noticed yet that the node has just failed.
        SystemClock.pause(milliseconds: Self.detectionMilliseconds)
        report = try source.query(after: report)
      }
      // The table matters most when requests fail; the notes then say nothing about `final`.
      if report.spansRegions { report.validators = (try? source.validators()) ?? [] }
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
        guard let areRootsEqual = report.areRootsEqual else { return ExitStatus.failure }
        let areAllUp = report.nodes.allSatisfy {
          $0.status != nil || report.isRemoved($0) || report.isKnownOnlyByPeers($0)
        }
        return areRootsEqual && areAllUp ? ExitStatus.success : ExitStatus.failure
      }
      if !wantsJSON && !console.isTerminal { console.line() }
      SystemClock.pause(milliseconds: 1_000)
    }
  }

}

/// The nodes that a `ClusterReport` is about: those of a directory, and all that any of them lists.
struct ReportSource {
  let credentials: APICredentials
  /// The directory of the initial members, if the cluster is named by one.
  private let directory: String?
  private let endpoints: [String]

  init(_ given: ArgumentList) throws {
    var arguments = given
    // These commands have always preferred a local cluster to the environment.
    let hasOtherTarget =
      Environment.value("SWARMORACLE_API") != nil
      || LocalCluster.exists(in: ClusterTarget.planDirectory)
    let usesDefault = LocalCluster.exists(in: LocalCluster.defaultDirectory) || !hasOtherTarget
    if usesDefault, given.context == nil, !given.has("api"), !given.has("dir") {
      try arguments.append(LocalCluster.defaultDirectory, for: ClusterTarget.directoryOption)
    }
    let target = try ControlTarget(arguments)
    let contextNodes = given.context?.nodes ?? []
    directory = contextNodes.isEmpty ? target.directory : nil
    credentials = target.credentials
    endpoints = target.endpoints.map(APIClient.address)
  }

  func query(after previous: ClusterReport? = nil) throws -> ClusterReport {
    guard let directory else {
      return try ClusterReport(querying: endpoints, credentials, after: previous)
    }
    var cluster = try LocalCluster(opening: directory, launcher: .thisProgram())
    cluster.credentials = credentials
    return try ClusterReport(querying: cluster, orElse: endpoints)
  }

  /// Returns the ids of the validators of `main`.
  func validators() throws -> [String] {
    let client = credentials.client(endpoints, retryPolicy: .probe(milliseconds: 2_000))
    return try ValidatorsView(from: client.read(ValidatorCommands.path)).voterIDs
  }
}
