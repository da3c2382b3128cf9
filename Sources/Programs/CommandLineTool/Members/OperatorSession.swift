internal import Configuration
internal import ControlCore
internal import Crypto
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records
internal import Wire

/// An operator's connection to a cluster, for the commands that sign and follow membership changes.
struct OperatorSession {
  static let keyOption = Option.value(
    "key-file", "FILE", "the operator key (default: operator.key in the cluster directory)")
  static let timeoutOption = Option.value(
    "timeout", "TIME", "how long to show progress; 0 returns at once (default: 30m)")
  static let options = ControlTarget.options + [keyOption, timeoutOption]
  private static let path = "/v1/member-changes"

  let arguments: ArgumentList
  let console: Console
  let target: ControlTarget
  let client: APIClient
  /// The members when the command began, removed ones included.
  let members: [JSONValue]
  let names: NodeNames
  let timeoutMilliseconds: Int

  init(_ arguments: ArgumentList, _ console: Console) throws {
    (self.arguments, self.console) = (arguments, console)
    timeoutMilliseconds = try Self.timeout(arguments)
    target = try Self.target(arguments)
    members = try target.client().get("/v1/members")["members"]?.array ?? []
    names = NodeNames(members: members, local: target.localNodes)
    // The node that was named may be the one that leaves.
    let scheme = APIClient.address(target.endpoints[0]).prefix(5)
    let others = members.filter { $0["reachable"]?.bool == true }.compactMap {
      $0["apiAddress"]?.string
    }.filter { $0.hasPrefix(scheme) }
    let down = members.filter { $0["reachable"]?.bool != true || $0["role"]?.isNull == true }
      .compactMap { $0["apiAddress"]?.string }
    let endpoints = target.endpoints.filter { !down.contains($0) } + others
    client = target.credentials.client(
      endpoints + target.endpoints, retryPolicy: .standard(milliseconds: 30_000))
  }

  /// Returns the cluster itself, whatever the swarm. Without TLS, its operator token can only be
  /// sent in plain text.
  static func target(_ arguments: ArgumentList) throws -> ControlTarget {
    var target = try ControlTarget(arguments, swarm: Genesis.swarmName)
    target.credentials = try target.cluster.credentials(swarm: nil)
    target.credentials.requiresPrivateChannel = false
    return target
  }

  static func timeout(_ arguments: ArgumentList) throws -> Int {
    try arguments.milliseconds("timeout", in: 0...604_800_000) ?? 1_800_000
  }

  /// Returns the path of the operator key.
  static func keyFile(_ arguments: ArgumentList) throws -> String {
    let directories =
      try ClusterTarget(arguments).directory.map { [$0] }
      ?? [
        (arguments.value("token-file") ?? arguments.context?.tokenFile).map {
          Files.parent(of: try Files.absolute($0))
        }, ClusterTarget.planDirectory, LocalCluster.defaultDirectory,
      ].compactMap(\.self)
    guard
      let path = arguments.value("key-file") ?? arguments.context?.keyFile
        ?? directories.map({ "\($0)/\(OperatorKey.fileName)" }).first(where: Files.exists)
    else {
      throw WorkFailure(
        "no operator key found: pass --key-file FILE, or for a cluster that has none, see "
          + "\(ThisProgram.name) operator init --help"
      )
    }
    return try Files.absolute(path)
  }

  func member(_ text: String) throws -> JSONValue {
    let id = try names.id(of: text)
    guard let member = members.first(where: { $0["node"]?.string == id }) else {
      throw WorkFailure("\(text) is not a member")
    }
    return member
  }

  func name(_ id: JSONValue?) -> String { ScreenText.sanitized(id?.string.map { names[$0] } ?? "") }

  func changes() throws -> [JSONValue] { try client.get(Self.path)["changes"]?.array ?? [] }

  /// Fetches the chains that a change affects, and checks that the operator key is for this
  /// cluster.
  func plan(_ query: String = "") throws -> ChangePlan {
    let path = try Self.keyFile(arguments)
    return try ChangePlan(client.get("/v1/member-plan" + query), keyFile: path)
  }

  func begin(_ terms: ChangeTerms, signedWith key: OperatorKey, isLeaverLost: Bool = false) throws
    -> JSONValue
  {
    let change = MemberChange(
      terms, signature: terms.signature(by: key.signingKey), isLeaverLost: isLeaverLost)
    return try client.send("POST", Self.path, ["change": .string(Hexadecimal.text(change.encoded))])
  }

  @discardableResult
  func revoke(_ change: JSONValue) throws -> JSONValue {
    try client.send("DELETE", "\(Self.path)/\(change["id"]?.string ?? "")")
  }

  func declareLost(_ change: JSONValue) throws {
    _ = try client.send("PUT", "\(Self.path)/\(change["id"]?.string ?? "")/lost")
  }

  /// Prints the steps of a change until it ends, and then `result`. The cluster goes on without it.
  func follow(_ first: JSONValue, result: String) throws -> Int32 {
    var (change, progress) = (first, ProgressLines(console))
    var backoff = Backoff(milliseconds: timeoutMilliseconds, delayMin: 100, delayMax: 500)
    while change.isInProgress, timeoutMilliseconds > 0 {
      progress.show(change["step"]?.string ?? "")
      guard backoff.wait() else {
        throw WorkFailure(
          "the change is still under way; run the command again, or see member changes")
      }
      do { change = try changes().first { $0["id"] == first["id"] } ?? change } catch
        where client.hasGivenUp(error)
      { progress.show("\(error)") }
    }
    guard change["phase"] != "cancelled", change["phase"] != "expired" else {
      throw WorkFailure("the change is \(change["phase"]?.string ?? "")")
    }
    let step = ScreenText.sanitized(change["step"]?.string ?? "")
    console.write(arguments, change, (change["phase"] == "done" ? result : step) + "\n")
    return ExitStatus.success
  }
}

/// A node's response to `GET /v1/member-plan`, with the operator key.
struct ChangePlan {
  let key: OperatorKey
  /// The directory of the key, which also has the CA.
  let directory: String
  let genesis: Genesis
  let checkpoint: EpochCheckpoint?
  let seats: [(swarm: String, seat: ChangeTerms.Seat)]
  let isEncrypted: Bool
  let leaverMakesBackups: Bool

  fileprivate init(_ reply: JSONValue, keyFile: String) throws {
    (key, directory) = (try OperatorKey(contentsOf: keyFile), Files.parent(of: keyFile))
    genesis = try Genesis(decoding: Hexadecimal.bytes(reply["genesis"]?.string ?? "") ?? [])
    guard genesis.cluster == key.cluster else {
      throw ConfigurationError(
        source: keyFile,
        reason:
          "this key is for cluster \(key.cluster.digest.short), not for "
          + "\(genesis.cluster.digest.short)"
      )
    }
    checkpoint = try reply["checkpoint"]?.string.flatMap(Hexadecimal.bytes).map {
      try EpochCheckpoint(decoding: $0)
    }
    seats = (reply["seats"]?.array ?? []).compactMap { seat in
      seat["chain"]?.nodeID.map {
        (
          seat["swarm"]?.string ?? "",
          ChangeTerms.Seat(on: ChainID(digest: $0.key), successor: seat["successor"]?.nodeID)
        )
      }
    }
    (isEncrypted, leaverMakesBackups) = (
      reply["encrypted"]?.bool == true, reply["leaverMakesBackups"]?.bool == true
    )
  }
}

/// A printer of progress that skips repeated lines.
struct ProgressLines {
  private let console: Console
  private var last = ""

  init(_ console: Console) { self.console = console }

  mutating func show(_ line: String) {
    guard line != last, !line.isEmpty else { return }
    last = line
    console.error(ScreenText.sanitized(line))
  }
}

extension JSONValue {
  var nodeID: NodeID? { string.flatMap { Digest(hexadecimal: $0) }.map(NodeID.init) }
  /// Whether this is a membership change that has steps left.
  var isInProgress: Bool { ["invited", "joined", "running"].contains(self["phase"]?.string) }
}
