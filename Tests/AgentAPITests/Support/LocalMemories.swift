import CoreKit
import Crypto
import Foundation
import Memories
import MemoryCore
import MemoryService
import MemoryStorage
import Primitives
import Records
import ServiceKit
import SwarmQueries

/// A real `MemoryEngine` in a temporary directory, with faults in place of its replicas.
final class LocalMemories: MemoryBackend {
  private let node: TestNode
  private let directory = NSTemporaryDirectory() + "memories-\(UUID().uuidString)"
  private let engine: MemoryEngine
  /// Whether other holders take what they are given.
  var areOthersThere = true
  /// Whether anybody answers questions about spaces.
  var isHeld = true
  /// What members report of their handover, in turn; then that it is complete.
  var handovers: [HandoverState] = []
  /// A model that never answers.
  var hasEmbeddingModel = false
  var isDiskFull = false
  var recallsAlone = false
  private(set) var visitCount = 0
  private(set) var handed: [ReplicaBatch] = []

  init(_ node: TestNode) throws {
    self.node = node
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true)
    let database = node.database
    engine = try MemoryEngine(
      reading: { sql, values, limit in
        Array(database.rows(RowQuery(sql, values)).prefix(limit))
      }, texts: MemoryStore(directory: directory, secret: .zero, reserve: nil),
      node: node.node,
      view: ReplicaView(
        members: [ReplicaMember(node: node.node, lanes: [node.lane])], protocolVersion: ProtocolVersion.latest)
    )
  }

  deinit {
    // What is left in a directory for such files hurts nobody.
    try? FileManager.default.removeItem(atPath: directory)
  }

  func consult<Value: Sendable>(
    _ work: @escaping @Sendable (MemoryEngine) throws -> Value,
    completion: @escaping (Result<Value, MemoryFault>) -> Void
  ) {
    guard node.diskStall == nil else { return }
    var view = engine.replication.view
    // Otherwise the engine leaves recalls to `ask`.
    view.isCaughtUp = recallsAlone
    node.later { [engine, view, now = node.wallMilliseconds] in
      engine.now = now
      completion(
        Result {
          try engine.follow()
          if engine.replication.view != view {
            var effects = ReplicationEffects()
            let moment = Moment(instant: .origin, wallMilliseconds: now)
            try engine.handle(.cluster(view), at: moment, into: &effects)
          }
          self.visitCount += 1
          return try work(engine)
        }.mapError { error in
          (error as? MemoryEngineFault).map { .engine($0) } ?? .failed("\(error)")
        })
    }
  }

  func ask(
    _ questions: [SpaceQuery], until deadline: Instant,
    completion: @escaping ([SpaceAnswer?]) -> Void
  ) {
    guard isHeld else { return node.later { completion(questions.map { _ in nil }) } }
    consult { engine in
      // One that cannot be answered here is answered nowhere.
      questions.map { try? engine.answer($0) }
    } completion: {
      completion((try? $0.get()) ?? [])
    }
  }

  func replicate(
    _ parcel: ReplicaBatch, isQuorum: Bool, until deadline: Instant,
    completion: @escaping (ReplicaOutcome) -> Void
  ) {
    handed.append(parcel)
    node.later { [areOthersThere] in completion(areOthersThere ? .replicated : .unavailable) }
  }

  func handover(
    of member: NodeID, until deadline: Instant, completion: @escaping (HandoverState) -> Void
  ) {
    let state = handovers.isEmpty ? .complete : handovers.removeFirst()
    node.later { completion(state) }
  }

  func embed(_ query: String, completion: @escaping (Embedding?) -> Void) {
    node.later { completion(nil) }
  }

  func owner(of space: SpaceID) -> AgentID? { engine.directory.space(space)?.owner }

  var witnesses: [(node: NodeID, lanes: [LaneID], isRemoved: Bool)] {
    [(node.node, [node.lane], false), (NodeID(key: .zero), [], true)]
  }
}
