internal import Platform
internal import Configuration
internal import Crypto
internal import MemoryCore
internal import MemoryStorage
internal import Operations
internal import Records

/// The memory stores of the founders of a restored cluster, while they are filled.
///
/// Each founder gets the spaces that it is a replica of and no others. A space with a label starts
/// on the nodes that its hash selects, and moves once nodes have announced that label.
final class RestoredReplicas {
  /// The bytes of texts that wait to be written, for all founders together.
  private static let pendingBytesMax = 4 << 20

  private struct Replica {
    let store: MemoryStore
    var keys: [(secret: SpaceSecret, space: SpaceID)] = []
    var texts: [EncryptedContent] = []
  }

  private let directory: SpaceDirectory
  private let nodes: [PlacedNode]
  private var replicas: [NodeID: Replica] = [:]
  private var placements: [SpaceID: [NodeID]] = [:]
  private var pendingBytes = 0

  /// Creates a store in the data directory of each founder.
  init(_ founders: [(key: NodeKey, data: String)], for directory: SpaceDirectory) throws {
    self.directory = directory
    nodes = founders.map { PlacedNode(node: $0.key.node, labels: []) }
    for (key, data) in founders {
      let files = MemoryFiles(SwarmPaths(data: data), key: key)
      try Files.makeDirectory(files.directory)
      replicas[key.node] = Replica(
        store: try MemoryStore(directory: files.directory, secret: files.secret, reserve: nil))
    }
  }

  func keep(_ secret: SpaceSecret, of space: SpaceID) {
    for node in holders(of: space) { replicas[node]?.keys.append((secret, space)) }
  }

  func keep(_ text: EncryptedContent) throws {
    for node in holders(of: text.space) { replicas[node]?.texts.append(text) }
    pendingBytes += text.bytes.count
    if pendingBytes >= RestoredReplicas.pendingBytesMax { try flush() }
  }

  /// Makes everything durable.
  func finish() throws {
    try flush()
    for replica in replicas.values { try replica.store.truncateLogs() }
  }

  private func flush() throws {
    for (node, replica) in replicas {
      try replica.store.insert(replica.keys)
      try replica.store.insert(replica.texts)
      replicas[node] = Replica(store: replica.store)
    }
    pendingBytes = 0
  }

  private func holders(of space: SpaceID) -> [NodeID] {
    if let known = placements[space] { return known }
    let count = Int(directory.space(space)?.description.replicas ?? 0)
    let holders = Placement.replicas(of: space, count: count, among: nodes)
    placements[space] = holders
    return holders
  }
}
