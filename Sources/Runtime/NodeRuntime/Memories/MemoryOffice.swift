internal import AgentService
internal import Configuration
internal import ControlCore
internal import Crypto
internal import GossipCore
internal import Memories
internal import MemoryStorage
internal import NodeCore
internal import OperationCore
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import SQLiteStorage
internal import StorageThreads
internal import Telemetry

/// Keeps what agents remember: has the library asked on its thread, and sees to it that every
/// holder of a space has what it is to hold.
///
/// ```
/// agents ── consult, ask ──► LibraryThread ──► what this node holds
///                 └────────► other holders     (request 6)
/// what must survive ── hand ──► other holders  (request 4), acknowledged once it is on their disks
/// what nobody waits for ─ pass ► other holders (request 4), several texts together
/// what is lacking ─── fetch ──► any member     (request 5)
/// ```
final class MemoryOffice: NodePart, MemoryBackend {
  private static let directoryName = "memories"

  unowned let node: NodeHost
  private let thread: LibraryThread
  private let embedder: Embedder?
  /// Who waits for the answers of other nodes.
  var inquiries: [RequestID: (Result<[UInt8], ReadFault>) -> Void] = [:]
  /// Answers that came, until their ends do.
  var answers: [RequestID: [UInt8]] = [:]
  private lazy var timer = loop.makeTimer { [unowned self] in
    lookTime = nil
    tend()
  }
  /// When the duties are done next, by the loop's clock.
  private var lookTime: UInt64?
  /// Whether duties are being done.
  var isTending = false
  /// Where fetching goes on.
  var fetching = Fetching()
  /// What is yet to go to other holders.
  var passing = Passing()
  private(set) lazy var passingTimer = loop.makeTimer { [unowned self] in passOn() }
  /// How often something about memories has come to the disk.
  private var changeCount: UInt64 = 0
  var counters = MemoryCounters()

  init(of node: NodeHost, reserve: DiskReserve) throws {
    self.node = node
    let directory =
      "\(node.configuration.dataDirectory)/\(NodeProgram.swarmName)/\(MemoryOffice.directoryName)"
    try Files.makeDirectory(directory)
    let storage = node.main.storage
    let secret = Blake2b.hash(node.configuration.nodeKey.signingKey.seed.bytes, .memoryKey)
    let holders = MemoryOffice.holders(of: node)
    let settings = node.configuration.settings.embeddings
    let model = settings?.model
    embedder = try settings.map { settings in
      let file = settings.keyFile.map { Files.resolve($0, in: node.configuration.directory) }
      return Embedder(settings, key: try file.map { try SecretFile.read($0) }, node.logger)
    }
    thread = LibraryThread {
      let reader = try storage.makeReader()
      return try Library(
        reading: { try reader.rows($0, parameters: $1, limit: $2) },
        texts: MemoryStore(directory: directory, secret: secret, reserve: reserve),
        holders: holders, model: model)
    }
  }

  /// Begins with the duties.
  func start() { look(after: .seconds(1)) }

  func stop() {
    loop.disarm(timer)
    loop.disarm(passingTimer)
    embedder?.stop()
    thread.stop()
  }

  /// Takes note that something about memories is on the disk.
  func noteChange() {
    changeCount += 1
    look()
  }

  /// Has the duties done soon, whatever comes until then.
  func look(after span: TimeSpan = .milliseconds(100)) {
    let time = loop.now() + span.nanoseconds
    if let lookTime, lookTime <= time { return }
    lookTime = time
    loop.arm(timer, at: time)
  }

  // MARK: The library

  func consult<Value: Sendable>(
    _ work: @escaping @Sendable (Library) throws -> Value,
    completion: @escaping (Result<Value, MemoryFault>) -> Void
  ) {
    let wait = node.begin(.reading, late: .failure(.busy), completion: completion)
    let handle = loop.handle
    let host = LoopBound(node)
    let now = node.wallMilliseconds
    let isTaken = thread.submit { [changeCount] library in
      let result = Result {
        let library = try library.get()
        library.now = now
        try library.follow(afterChanges: changeCount)
        return try work(library)
      }.mapError(MemoryFault.init)
      return { failure in
        _ = handle.post { _ in
          guard let failure else {
            host.value?.waits.end(wait, with: result)
            return
          }
          host.value?.fail("the disk did not take what agents remember: \(failure)")
        }
      }
    }
    if !isTaken {
      loop.schedule(at: loop.now()) { [weak node] in
        node?.waits.end(wait, with: Result<Value, MemoryFault>.failure(.busy))
      }
    }
  }

  // MARK: What texts mean

  var embeddingModel: String? { configuration.settings.embeddings?.model }

  func embed(_ texts: [String], completion: @escaping ([[Int8]]) -> Void) {
    let wait = node.begin(.reading, late: [], completion: completion)
    let handle = loop.handle
    let host = LoopBound(node)
    guard let embedder else { preconditionFailure("texts for a model that there is none of") }
    embedder.submit(texts, at: loop.now()) { vectors in
      _ = handle.post { _ in host.value?.waits.end(wait, with: vectors) }
    }
  }

  // MARK: Members

  /// The members that can hold texts.
  static func holders(of node: NodeHost) -> Holders {
    let nodes = witnesses(of: node).filter { entry in
      !entry.isRemoved && node.ask { $0.control.desiredRole(of: entry.node) } != .edge
    }
    return Holders(own: node.configuration.node, nodes: nodes.map { ($0.node, $0.lanes) })
  }

  var witnesses: [(node: NodeID, lanes: [LaneID], isRemoved: Bool)] {
    MemoryOffice.witnesses(of: node)
  }

  private static func witnesses(
    of node: NodeHost
  ) -> [(node: NodeID, lanes: [LaneID], isRemoved: Bool)] {
    var lanes = SortedMap<NodeID, [LaneID]>()
    for voter in node.configuration.genesis.voters { lanes[voter.node] = [] }
    for member in node.main.ask({ $0.tables.members }) { lanes[member.node] = [] }
    for head in node.main.ask({ $0.gossip.heads }) where lanes[head.node] != nil {
      lanes[head.node]?.append(head.lane)
    }
    return lanes.entries.map { entry in
      (entry.key, entry.value, node.ask { $0.control.isRemoved(entry.key) })
    }
  }
}

extension MemoryFault {
  /// Says what a failure means to whoever asked.
  init(_ error: any Error) {
    switch error {
    case let fault as LibraryFault: self = .library(fault)
    // open set: errors of everything that is read
    default: self = .failed("\(error)")
    }
  }
}

/// What was counted of memories since the node started; for metrics.
struct MemoryCounters {
  /// Texts that came from other holders.
  var textsTaken: UInt64 = 0
  /// Texts that were given to other holders.
  var textsGiven: UInt64 = 0
  /// Questions that other holders answered for this node.
  var questionsForwarded: UInt64 = 0
  /// Texts that this node lacks, as it last looked.
  var textsMissing = 0
}

extension NodeHost {
  /// Opens what agents remember, and lets them reach it.
  func openMemories(for service: AgentService, reserve: DiskReserve) throws {
    let office = try MemoryOffice(of: self, reserve: reserve)
    memories = office
    service.memories = office
    office.start()
  }
}

extension MemoryCounters: Measured {
  static let metrics: Metrics<MemoryCounters> = [
    "swarmoracle_memory_texts_taken_total": Metric(
      "Texts of memories that came from other holders.", \.textsTaken),
    "swarmoracle_memory_texts_given_total": Metric(
      "Texts of memories that were given to other holders.", \.textsGiven),
    "swarmoracle_memory_questions_forwarded_total": Metric(
      "Questions about memories that other holders were asked.", \.questionsForwarded),
    "swarmoracle_memory_texts_missing": Metric(
      "Texts of memories that this node is to hold and lacks.", \.textsMissing),
  ]
}
