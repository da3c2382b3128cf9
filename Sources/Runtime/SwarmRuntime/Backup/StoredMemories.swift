internal import Archives
internal import Configuration
internal import ControlCore
internal import LaneStorage
internal import Memories
internal import MemoryStorage
internal import Primitives
internal import Records
internal import SwarmState
internal import Telemetry

/// The memories of a cluster as one node's data directory and its peers have them.
///
/// It reads with connections of its own, so it works beside a running node without queuing behind
/// agents' requests, and for a stopped node.
final class StoredMemories: MemorySource {
  /// The rows that are read at once; short reads let the node truncate its write-ahead log.
  private static let pageRows = 4_096

  let keyRecipients: [ArchiveRecipient]
  private let configuration: NodeConfiguration
  private let cluster: BackupCluster
  private let logger: Logger
  private let isCancelled: () -> Bool
  private let reader: Reader
  private let facts: FactReader
  /// The files of a stopped node may not have been migrated, and then lack their table.
  private let hasTombstones: Bool
  private var stores: [String: MemoryStore] = [:]

  init(
    of configuration: NodeConfiguration, in cluster: BackupCluster,
    keyRecipients: [ArchiveRecipient], _ logger: Logger, unless isCancelled: @escaping () -> Bool
  ) throws {
    self.configuration = configuration
    self.cluster = cluster
    self.keyRecipients = keyRecipients
    self.logger = logger
    self.isCancelled = isCancelled
    let reader = try Reader(reading: SwarmSetup(configuration).paths.swarm.installed)
    self.reader = reader
    hasTombstones = try !reader.rows(
      "SELECT 1 FROM sqlite_schema WHERE name = ?",
      parameters: [.text(MemoryTombstone.schema.name)], limit: 1
    ).isEmpty
    facts = FactReader { try reader.rows($0, parameters: $1, limit: $2) }
  }

  func members() throws -> [(node: NodeID, isReplica: Bool)] {
    guard cluster.survivors.isEmpty else { return cluster.survivors.map { ($0.node, true) } }
    if let hosts = cluster.hosts {
      let localNode = configuration.node
      return (hosts.filter { $0.node == localNode } + hosts.filter { $0.node != localNode }).map {
        ($0.node, !$0.isLeaving)
      }
    }
    var others = Set(configuration.genesis.voters.map(\.node))
    for row in try reader.rows("SELECT node FROM \(LiveTables.memberSchema.name)", limit: .max) {
      guard case .bytes(let bytes) = row[0], let key = Digest(bytes) else { continue }
      others.insert(NodeID(key: key))
    }
    others.subtract(cluster.roles.filter { $0.role == nil }.map(\.node) + [configuration.node])
    let edges = Set(cluster.roles.filter { $0.role == .edge }.map(\.node))
    return ([configuration.node] + others.sorted()).map { ($0, !edges.contains($0)) }
  }

  func forEachSpaceFact(_ body: (MemoryFact) throws -> Void) throws {
    try forEachFact(of: LiveTables.spaceFactSchema, in: nil, body)
  }

  func forEachFact(in space: SpaceID, _ body: (MemoryFact) throws -> Void) throws {
    try forEachFact(of: LiveTables.memoryFactSchema, in: space, body)
  }

  func facts(about memory: MemoryID) throws -> [MemoryFact] {
    try facts.lifecycle(of: memory).compactMap { MemoryFact($0.fact) }
  }

  func isPurged(_ memory: MemoryID, in space: SpaceID) throws -> Bool {
    try hasTombstones && facts.hasTombstone(memory, in: space)
  }

  func query(_ member: NodeID, for request: BackupRequest) throws -> BackupResponse? {
    var request = request
    request.revision = cluster.position.revision
    let local = ([configuration] + cluster.survivors).first { $0.node == member }
    let response =
      if let local { localResponse(request, of: local) } else { cluster.fetch(member, request) }
    if isCancelled() { throw ArchiveBuilder.Cancelled() }
    return response
  }

  /// Serves a request from a store on this host; `nil` if the store is unreadable, so that other
  /// replicas are queried.
  private func localResponse(_ request: BackupRequest, of configuration: NodeConfiguration)
    -> BackupResponse?
  {
    do {
      let files = MemoryFiles(SwarmSetup(configuration).paths, key: configuration.nodeKey)
      let store =
        try stores[files.directory] ?? MemoryStore(reading: files.directory, secret: files.secret)
      if stores.updateValue(store, forKey: files.directory) == nil {
        for text in try AttachedTexts.recovered(SwarmSetup(configuration).paths) {
          store.recoveredTexts[text.memory] = text
        }
      }
      return try BackupResponse(for: request, from: store, to: keyRecipients)
    } catch {
      logger.log(.warning, "cannot read this node's memories for a backup", ["reason": "\(error)"])
      return nil
    }
  }

  private func forEachFact(
    of table: TableSchema, in space: SpaceID?, _ body: (MemoryFact) throws -> Void
  ) throws {
    var last: FactReader.FactRow?
    while true {
      let limit = StoredMemories.pageRows
      let page =
        try space.map { try facts.facts(of: $0, afterRow: last?.row, limit: limit) }
        ?? facts.facts(in: table, after: last?.row ?? 0, limit: limit)
      for row in page { try MemoryFact(row.fact).map(body) }
      guard page.count == limit else { return }
      last = page.last
    }
  }
}
