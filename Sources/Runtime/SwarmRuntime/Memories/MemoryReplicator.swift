package import SwarmBackend
internal import ControlCore
internal import Configuration
internal import CoreKit
internal import Database
internal import GossipCore
internal import LaneStorage
internal import Memories
internal import MemoryCore
internal import MemoryStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import ServiceKit
internal import SwarmState

/// The part of a node that serves memories: it runs the engine and its replication core on their
/// thread, and connects them to the other members.
///
/// ```
/// agents ── requests ──────► MemoryWorker ──► what this node stores
///                 └────────► other replicas    (request 6)
/// MemoryReplication ── keep, fetch ──► members (requests 4 and 5)
/// removal of a member ── handover ──► it       (request 7)
/// ```
final class MemoryReplicator: MemoryBackend {
  unowned let swarm: SwarmHost
  let inbox: SwarmInbox
  /// Whether the swarm has been closed; in-flight requests may still call back.
  private(set) var isStopped = false
  let thread: MemoryWorker
  var embedding: EmbeddingState?
  /// Whether the catalog has been current since the start; after an upgrade that takes a while.
  private(set) var isCataloged = false
  /// The owner of each space, cached for routing events on this thread.
  private var owners: [SpaceID: AgentID] = [:]
  /// The completions of requests to other nodes.
  var pendingRequests: [RequestID: (Result<[UInt8], ReadFault>) -> Void] = [:]
  /// Response frames, buffered until their streams end.
  var responses: [RequestID: [UInt8]] = [:]
  private lazy var timer = loop.makeTimer { [unowned self] in
    nextTickTime = nil
    tick()
  }
  /// On the event loop's clock.
  private var nextTickTime: UInt64?
  var driver: ReplicationDriver
  var overlap = SyncOverlap()
  /// The number of durable batches that changed memories.
  private var changeCount: UInt64 = 0
  var counters = MemoryCounters()

  init(of swarm: SwarmHost, _ stores: SwarmStores) throws {
    (self.swarm, inbox) = (swarm, stores.inbox)
    let files = MemoryFiles(swarm.setup.paths, key: swarm.configuration.nodeKey)
    try Files.makeDirectory(files.directory)
    let (storage, reserve) = (stores.storage, swarm.setup.reserve)
    let localNode = swarm.configuration.node
    let view = MemoryReplicator.view(of: swarm)
    driver = ReplicationDriver(view: view)
    let settings = swarm.configuration.settings.embeddings
    embedding = try settings.map { settings in
      let file = settings.keyFile.map { Files.resolve($0, in: swarm.configuration.directory) }
      let dimensions = settings.dimensions.map(String.init) ?? ""
      return EmbeddingState(
        embedder: Embedder(settings, key: try file.map { try SecretFile.read($0) }),
        model: EmbeddingModel([settings.model, dimensions, settings.documentPrefix]))
    }
    let model = embedding?.model
    thread = MemoryWorker(
      scrubSeconds: swarm.configuration.settings.scrubSeconds, reportingTo: inbox
    ) {
      let reader = try storage.makeReader()
      return try MemoryEngine(
        reading: { try reader.writeThroughRows($0, parameters: $1, limit: $2) },
        texts: MemoryStore(directory: files.directory, secret: files.secret, reserve: reserve),
        node: localNode, view: view, model: model)
    } onCataloged: { [inbox] in
      inbox.call { $0.memories?.markCataloged() }
    }
    scheduleTick(after: .zero)
  }

  var node: any SwarmNode { swarm.node }
  var loop: EventLoop { swarm.loop }
  var moment: Moment { swarm.moment }
  var isRunning: Bool { !isStopped && swarm.isRunning }

  /// Stops accepting work, and returns a blocking function that stops the threads.
  func stop() -> @Sendable () -> Void {
    isStopped = true
    loop.cancel(timer)
    return { [thread, embedder = embedding?.embedder] in
      embedder?.stop()
      thread.stop()
    }
  }

  /// Records that a change to memories is durable.
  func recordChange() {
    changeCount += 1
    scheduleTick()
  }

  /// Schedules a tick, unless one is due earlier.
  func scheduleTick(after delay: TimeSpan = .milliseconds(100)) {
    guard !isStopped else { return }
    let time = loop.now() + delay.nanoseconds
    if let nextTickTime, nextTickTime <= time { return }
    nextTickTime = time
    loop.arm(timer, at: time)
  }

  // MARK: The engine

  func withEngine<Value: Sendable>(
    _ work: @escaping @Sendable (MemoryEngine) throws -> Value,
    completion: @escaping (Result<Value, MemoryFault>) -> Void
  ) {
    consult(work, completion: completion)
  }

  /// The time that work waits for the engine's indexing, unless its request has a deadline.
  static let indexingTimeout = TimeSpan.seconds(25)

  func consult<Value: Sendable>(
    _ work: @escaping @Sendable (MemoryEngine) throws -> Value,
    timeout: TimeSpan = MemoryReplicator.indexingTimeout,
    pacing: @escaping @Sendable (Value, inout MemoryWorker.Completion) -> Void = { _, _ in },
    completion: @escaping (Result<Value, MemoryFault>) -> Void
  ) {
    let expiry = SystemClock.nanoseconds + timeout.nanoseconds
    let wait = swarm.begin(.reading, onTimeout: .failure(.busy), completion: completion)

    let now = node.wallMilliseconds
    let isAccepted =
      !isStopped
      && thread.submit { [changeCount, inbox] engine in
        let result = Result {
          let engine = try engine.get()
          engine.now = now
          try engine.catchUp(afterChanges: changeCount)
          return try work(engine)
        }.mapError(MemoryFault.init)
        if case .failure(.engine(.indexing)) = result, SystemClock.nanoseconds < expiry {
          return nil
        }
        // Without an engine there are no owners to report.
        let owners = (try? engine.get())?.takeOwners() ?? []
        var completion = MemoryWorker.Completion { failure in
          inbox.call { host in
            for (space, owner) in owners { host.memories?.owners[space] = owner }
            if let failure, (failure as? SQLiteError).map(MemoryStore.isFatal) ?? true {
              return host.fail("writing memories to disk failed: \(failure)")
            }
            host.waits.end(wait, with: failure.map { .failure(MemoryFault($0)) } ?? result)
          }
        }
        if case .success(let value) = result { pacing(value, &completion) }
        return completion
      }
    if !isAccepted {
      loop.schedule(at: loop.now()) { [weak swarm] in
        swarm?.waits.end(wait, with: Result<Value, MemoryFault>.failure(.busy))
      }
    }
  }

  func owner(of space: SpaceID) -> AgentID? { owners[space] }

  private func markCataloged() {
    isCataloged = true
    embedMemories()
  }

  // MARK: Members

  var possibleReplicas: [(node: NodeID, lanes: [LaneID], isRemoved: Bool)] {
    MemoryReplicator.replicaCandidates(of: swarm)
  }

  static func replicaCandidates(
    of swarm: SwarmHost
  ) -> [(node: NodeID, lanes: [LaneID], isRemoved: Bool)] {
    if let record = swarm.node.swarmRecord {
      let heads = swarm.withMachine { $0.gossip.heads }
      return record.authors.map { node in
        (
          node, heads.filter { $0.node == node }.map(\.lane),
          record.host(node)?.state ?? .evicting == .evicting
        )
      }
    }
    var lanes = SortedMap<NodeID, [LaneID]>()
    for voter in swarm.configuration.genesis.voters { lanes[voter.node] = [] }
    for member in swarm.withMachine({ $0.tables.members }) { lanes[member.node] = [] }
    for head in swarm.withMachine({ $0.gossip.heads }) where lanes[head.node] != nil {
      lanes[head.node]?.append(head.lane)
    }
    return lanes.entries.map { entry in
      (entry.key, entry.value, swarm.node.withMachine { $0.control.isRemoved(entry.key) })
    }
  }
}

extension MemoryFault {
  /// Converts any error to the fault reported to the caller.
  init(_ error: any Error) {
    switch error {
    case let fault as MemoryFault: self = fault
    case let fault as MemoryEngineFault: self = .engine(fault)
    // open set: errors of any read
    default: self = .failed("\(error)")
    }
  }
}

/// The memory metrics since the node started.
struct MemoryCounters {
  /// Queries that this node forwarded to other replicas.
  var queriesForwarded: UInt64 = 0
  /// As of the latest step of the replication core.
  var replication = ReplicationCounters()
  var status = ReplicaStatus()
}

extension SwarmHost {
  /// The service's interface to memories; replaced whenever the swarm is reopened.
  package var memoryBackend: (any MemoryBackend)? { memories }

  /// Whether this node stores all memories assigned to it or, if it is leaving, has handed them all
  /// over.
  package var areMemoriesPlaced: Bool {
    guard let status = memories?.status else { return false }
    return node.swarmRecord?.host(configuration.node)?.isLeaving == true
      ? status.isHandedOver : status.isReady
  }
}

extension MemoryCounters: MetricSource {
  static let metrics: Metrics<MemoryCounters> = [
    "swarmoracle_memory_texts_taken_total": Metric(
      "Memory contents received from other replicas.", \.replication.textsFetched),
    "swarmoracle_memory_texts_given_total": Metric(
      "Memory contents sent to other replicas.", \.replication.textsSent),
    "swarmoracle_memory_questions_forwarded_total": Metric(
      "Memory queries forwarded to other replicas.", \.queriesForwarded),
    "swarmoracle_memory_texts_missing": Metric(
      "Memories that this node should replicate but has no content for.", \.status.missingCount),
    "swarmoracle_memory_texts_lost": Metric(
      "Memories in this node's spaces whose content or key no node has.", \.status.lostCount),
    "swarmoracle_memory_surplus_spaces": Metric(
      "Spaces that this node has yet to hand over to their replicas.", \.status.surplusCount),
    "swarmoracle_memory_orphans_deleted_total": Metric(
      "Memory contents deleted because their write never completed.", \.replication.orphansDeleted),
    "swarmoracle_memory_parcels_dropped_total": Metric(
      "Batches of memory contents dropped because a peer's queue was full.",
      \.replication.batchesDropped),
  ]
}
