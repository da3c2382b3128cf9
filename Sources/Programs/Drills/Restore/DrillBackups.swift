internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// The backup and restore procedure of docs/backup.md, carried out with this program's commands.
struct DrillBackups {
  /// How long making archives may take, in milliseconds.
  private static let timeoutMilliseconds = 3_600_000

  /// An archive that a node made.
  struct Archive: Sendable {
    let isFull: Bool
    let height: Int64
    let bytes: Int64
    /// Whether its chain includes every space.
    let isComplete: Bool
    let milliseconds: Int
  }

  /// The directory of the archives.
  let directory: String
  private let ground: DrillGround
  var secret: String { Files.resolve("backup.secret", in: ground.directory) }

  /// Uses a directory on the drill's ground; each cluster needs one of its own.
  init(_ ground: DrillGround, named name: String = "archives") {
    self.ground = ground
    directory = Files.resolve(name, in: ground.directory)
  }

  /// Makes the secret, and sets its recipient as the cluster's `backupRecipients`.
  func setRecipient(_ cluster: LocalCluster) throws {
    try ground.command(["backup", "key", secret])
    let operatorClient = APIClient(
      endpoints: cluster.file.nodes.map(\.api),
      token: try OperatorToken(contentsOf: cluster.file.operatorTokenFile).text,
      retryPolicy: .faultTolerant)
    let recipient = try ArchiveSecret(contentsOf: secret).recipient.text
    _ = try operatorClient.send(
      "PUT", "/v1/settings/backupRecipients", ["value": .strings([recipient])],
      key: APIClient.freshKey())
  }

  /// Has a running node make an archive; `nil` when nothing is new.
  static func create(at node: ClusterFile.Node, in directory: String, isFull: Bool) throws
    -> Archive?
  {
    let start = SystemClock.milliseconds
    let answer = try NodeOrders.send(
      NodeOrders.backup(to: directory, isFull: isFull, recipients: []), toNodeIn: node.dir,
      patience: timeoutMilliseconds)
    guard let bytes = answer["bytes"]?.integer, let height = answer["height"]?.integer else {
      return nil
    }
    return Archive(
      isFull: answer["full"]?.bool ?? false, height: height, bytes: bytes,
      isComplete: answer["missingSpaceCount"]?.integer == 0,
      milliseconds: SystemClock.milliseconds - start)
  }

  /// Has a running node make archives until they reach a height and include every space. The last
  /// block can be final only through the next one, so something has to be written meanwhile.
  func create(
    at node: ClusterFile.Node, through height: UInt64, after earlier: [Archive] = []
  ) throws -> [Archive] {
    var archives = earlier
    try ground.signals.wait(
      for: "a complete backup up to height \(height)",
      milliseconds: DrillBackups.timeoutMilliseconds
    ) {
      if let made = try DrillBackups.create(at: node, in: directory, isFull: false) {
        archives.append(made)
      }
      return archives.last.map { $0.height >= height && $0.isComplete } ?? false
    }
    return archives
  }

  /// Runs `backup verify`, and returns the number of memories that it found with their texts.
  func verify() throws -> Int64 {
    let output = try ground.command([
      "backup", "verify", directory, "--secret", secret, "-o", "json",
    ])
    return try JSONValue.parse(Array(output.utf8))["memories"]?.integer ?? 0
  }

  /// Makes founders of the archives in `place`, each with an address of its own; starts none.
  func restore(nodes: Int, in place: String, isEncrypted: Bool = false) throws {
    let reservation = PortReservation()
    let (api, quic) = (try reservation.reserve(.tcp), try reservation.reserve(.udp))
    let (hosts, encryption) = (
      (1...nodes).map { "127.0.0.\($0)" }, isEncrypted ? ["--encrypt"] : []
    )
    try ground.command(
      ["cluster", "plan"] + hosts + encryption + [
        "--port", "\(quic)", "--api-port", "\(api)", "--dir", place, "--cluster", "restored",
        "--from", directory, "--secret", secret,
      ])
  }
}
