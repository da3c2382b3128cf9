internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// The backup and restore procedure of docs/recovery.md, run with this program's commands.
struct DrillBackups {
  /// The timeout for creating archives.
  private static let timeoutMilliseconds = 3_600_000

  /// An archive that a node created.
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
  private let context: DrillContext
  /// The key of the drill's first cluster, which must survive every restore.
  var secret: String { Files.resolve(ArchiveSecret.fileName, in: context.directory) }

  /// Uses a subdirectory of the drill's directory; each cluster needs its own.
  init(_ context: DrillContext, named name: String = "archives") {
    self.context = context
    directory = Files.resolve(name, in: context.directory)
  }

  /// Requests an archive from a running node. Returns `nil` if there is no new data.
  static func create(at node: ClusterFile.Node, in directory: String, isFull: Bool) throws
    -> Archive?
  {
    let start = SystemClock.milliseconds
    let response = try AdminRequests.send(
      AdminRequests.backup(to: directory, isFull: isFull, recipients: []), toNodeIn: node.dir,
      timeoutMilliseconds: timeoutMilliseconds)
    guard let bytes = response["bytes"]?.integer, let height = response["height"]?.integer else {
      return nil
    }
    return Archive(
      isFull: response["full"]?.bool ?? false, height: height, bytes: bytes,
      isComplete: response["missingSpaceCount"]?.integer == 0,
      milliseconds: SystemClock.milliseconds - start)
  }

  /// Requests archives from a running node until they reach a height and include every space. The
  /// last block can be final only through the next one, so something has to be written meanwhile.
  func create(
    at node: ClusterFile.Node, through height: UInt64, after existingArchives: [Archive] = []
  ) throws -> [Archive] {
    var archives = existingArchives
    try context.signals.wait(
      for: "a complete backup up to height \(height)",
      milliseconds: DrillBackups.timeoutMilliseconds
    ) {
      if let archive = try DrillBackups.create(at: node, in: directory, isFull: false) {
        archives.append(archive)
      }
      return archives.last.map { $0.height >= height && $0.isComplete } ?? false
    }
    return archives
  }

  /// Runs `backup verify`, and returns the number of memories that it found with their content.
  func verify() throws -> Int64 {
    let output = try context.command([
      "backup", "verify", directory, "--all", "--secret", secret, "-o", "json",
    ])
    return try JSONValue.parse(Array(output.utf8))["memories"]?.integer ?? 0
  }

  /// Verifies the scheduled archives of one node. They may lack the swarms that it does not host.
  func verifyNode(in path: String, _ options: [String] = []) throws {
    let verify = ["backup", "verify", path, "--secret", secret] + options
    let output = try context.command(verify + ["--allow-incomplete", "-o", "json"])
    let missingSwarms = try JSONValue.parse(Array(output.utf8))["missingSwarms"]?.array ?? []
    // Listing fails if a space is missing.
    try context.command(missingSwarms.isEmpty ? verify : ["backup", "list", path])
  }

  /// Creates initial members from the archives in `destination`, each with its own address, without
  /// starting them.
  func restore(nodes: Int, in destination: String, isEncrypted: Bool = false) throws {
    try context.command(
      ["cluster", "plan", "--from", directory, "--secret", secret]
        + Self.planOptions(nodes: nodes, in: destination, isEncrypted: isEncrypted))
  }

  /// Returns the hosts and options of a new cluster.
  static func planOptions(nodes: Int, in destination: String, isEncrypted: Bool) throws -> [String]
  {
    let reservation = PortReservation()
    let (api, quic) = (try reservation.reserve(.tcp), try reservation.reserve(.udp))
    let (hosts, encryption) = (
      (1...nodes).map { "127.0.0.\($0)" }, isEncrypted ? ["--encrypt"] : []
    )
    return hosts + encryption + [
      "--port", "\(quic)", "--api-port", "\(api)", "--dir", destination, "--cluster", "restored",
    ]
  }
}
