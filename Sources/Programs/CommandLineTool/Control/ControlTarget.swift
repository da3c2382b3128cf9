internal import Platform
internal import Configuration
internal import ProgramKit

/// The cluster that a control-plane command addresses: nodes by URL, or a local directory, whose
/// operator token is then used for writes too.
struct ControlTarget {
  static let options = [
    APIOptions.api, ClusterCommands.directoryOption, APIOptions.tokenFile, APIOptions.caFile,
    .output,
  ]
  /// Long enough for a leader election and for one node that hangs.
  private static let retryMilliseconds = 10_000

  let cluster: ClusterTarget
  let endpoints: [String]
  var credentials: APICredentials
  /// The nodes of the directory; none for URLs.
  let localNodes: [ClusterFile.Node]
  /// The local cluster's directory; `nil` for URLs.
  var directory: String? { localNodes.isEmpty ? nil : cluster.directory }

  init(_ arguments: ArgumentList, swarm: String? = nil) throws {
    let swarm = swarm ?? arguments.swarm
    cluster = try ClusterTarget(arguments)
    localNodes = try cluster.localNodes
    credentials = try cluster.credentials(swarm: swarm)
    endpoints = try cluster.nodes().map { APIClient.address($0, swarm: swarm) }
  }

  /// Makes a client that fails over between the nodes.
  func client(isCancelled: (@Sendable () -> Bool)? = nil) -> APIClient {
    credentials.client(
      endpoints, retryPolicy: .standard(milliseconds: ControlTarget.retryMilliseconds),
      isCancelled: isCancelled
    ).followingFailoverRule()
  }
}

extension ArgumentList {
  /// The range of a lease's TTL, in milliseconds.
  static let leaseMilliseconds = 500...86_400_000

  /// An option such as `500ms`, `30s`, `5m` or `2h`, in milliseconds; seconds without a unit.
  func milliseconds(_ name: String, in range: ClosedRange<Int>) throws -> Int? {
    guard let text = value(name) else { return nil }
    let digits = text.prefix { $0.isASCII && $0.isNumber }
    let units = ["ms": 1, "": 1_000, "s": 1_000, "m": 60_000, "h": 3_600_000, "d": 86_400_000]
    guard let count = Int32(digits), let unit = units[String(text[digits.endIndex...])],
      range.contains(Int(count) * unit)
    else {
      throw UsageError(
        "--\(name) is '\(text)': expected a duration such as 30s or 5m, from "
          + "\(range.lowerBound)ms to \(range.upperBound / 3_600_000)h")
    }
    return Int(count) * unit
  }

  /// Parses an integer option with a lower bound; `nil` if it is absent.
  func number(_ name: String, from minimum: Int) throws -> Int? {
    try value(name).map { try ArgumentList.integer($0, "--\(name)", in: minimum...Int.max) }
  }
}
