import CoreKit
import Crypto
import Database
import Foundation
import Memories
import MemoryCore
import MemoryStorage
import Operations
import Primitives
import Records
import SwarmState
import Wire

/// An engine over tables in memory and texts in a directory of its own: a node without a network.
final class Shelf {
  let node: NodeID
  let directory: String
  private let rows: SQLiteConnection
  private var tables = LiveTables()
  private(set) var engine: MemoryEngine
  /// The cluster as this node sees it.
  var view: ReplicaView
  private var now = Instant.origin
  /// The embedding model from the next `reopen` on.
  var model: EmbeddingModel?

  init(_ number: UInt64 = 1, of count: UInt64 = 1) throws {
    node = Shelf.node(number)
    directory = NSTemporaryDirectory() + "shelf-\(UUID().uuidString)"
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true)
    let rows = try SQLiteFile(path: "").open(.memory)
    self.rows = rows
    for schema in [LiveTables.spaceFactSchema, LiveTables.memoryFactSchema] {
      let names = schema.columns.map(\.name).joined(separator: ", ")
      try rows.execute("CREATE TABLE \(schema.name) (\(names))")
    }
    try rows.execute("CREATE INDEX memory_fact_memory ON memory_fact (memory)")
    view = ReplicaView(
      members: (1...count).map { ReplicaMember(node: Shelf.node($0), lanes: [Shelf.lane($0)]) },
      ownLane: Shelf.lane(number), protocolVersion: ProtocolVersion.latest, isCaughtUp: true)
    engine = try Shelf.open(rows, directory, node, view)
  }

  deinit {
    // What is left in a directory for such files hurts nobody.
    try? FileManager.default.removeItem(atPath: directory)
  }

  static func node(_ number: UInt64) -> NodeID {
    NodeID(key: Digest(words: number, 0, 0, 0))
  }

  static func lane(_ number: UInt64) -> LaneID {
    LaneID(digest: Digest(words: number, 1, 0, 0))
  }

  private static func open(
    _ rows: SQLiteConnection, _ directory: String, _ node: NodeID, _ view: ReplicaView,
    _ model: EmbeddingModel? = nil
  ) throws -> MemoryEngine {
    try MemoryEngine(
      reading: { sql, values, limit in
        let statement = try rows.cached(sql)
        return try statement.withBound(values) { () throws(SQLiteError) in
          var found: [[ColumnValue]] = []
          while found.count < limit, try statement.step() { found.append(statement.row) }
          return found
        }
      }, texts: MemoryStore(directory: directory, secret: node.key, reserve: nil),
      node: node, view: view, model: model)
  }

  /// Opens the engine anew, as after a restart.
  func reopen() throws {
    try engine.close()
    engine = try Shelf.open(rows, directory, node, view, model)
  }

  /// Stores the same facts under other row numbers, as installing a snapshot does.
  func renumberFacts() throws {
    try rows.execute("UPDATE memory_fact SET rowid = 1000000 - rowid")
    try reopen()
  }

  /// Brings operations to the tables, as lanes do.
  func apply(_ facts: [(operation: MemoryOperation, stamp: OperationStamp)]) throws {
    for fact in facts {
      var changed: [Row] = []
      tables.apply(SwarmOperation.memory(fact.operation).encoded, at: fact.stamp, into: &changed)
      for row in changed {
        let name =
          row.table == LiveTables.spaceFactSchema.number
          ? LiveTables.spaceFactSchema.name : LiveTables.memoryFactSchema.name
        let marks = row.values.map { _ in "?" }.joined(separator: ", ")
        try rows.cached("INSERT INTO \(name) VALUES (\(marks))").run(row.values)
      }
    }
    try engine.follow()
  }

  private func handle(_ event: ReplicationEvent) throws -> ReplicationEffects {
    var effects = ReplicationEffects()
    let moment = Moment(instant: now, wallMilliseconds: engine.now)
    try engine.handle(event, at: moment, into: &effects)
    return effects
  }

  /// Receives a parcel from another node.
  func take(_ parcel: ReplicaBatch) throws {
    _ = try handle(.request(0, ReplicaRequest(.keep, body: parcel.encoded), from: node))
  }

  /// Runs the replication of some nodes for three seconds; returns what they want in their lanes.
  @discardableResult
  static func settle(_ shelves: [Shelf]) throws -> [MemoryOperation] {
    var operations: [MemoryOperation] = []
    for shelf in (0..<30).flatMap({ _ in shelves }) {
      shelf.now = shelf.now + .milliseconds(100)
      var pending = [(shelf, try shelf.handle(.cluster(shelf.view)))]
      while let (sender, effects) = pending.popLast() {
        operations += effects.operations
        for (id, member, request) in effects.requests {
          var response: [UInt8]?
          if let receiver = shelves.first(where: { $0.node == member }) {
            let served = try receiver.handle(.request(0, request, from: sender.node))
            response = served.responses.first?.body
            pending.append((receiver, served))
          }
          pending.append((sender, try sender.handle(.response(id, response))))
        }
      }
    }
    return operations
  }

  /// Whether some bytes stand in a file of the engine.
  func hasInFiles(_ bytes: [UInt8]) throws -> Bool {
    for file in try FileManager.default.contentsOfDirectory(atPath: directory) {
      let content = try Data(contentsOf: URL(fileURLWithPath: "\(directory)/\(file)"))
      if content.range(of: Data(bytes)) != nil { return true }
    }
    return false
  }
}

/// Writes what agents remember, with stamps that rise.
struct Scribe {
  static let ann = AgentID(high: 1, low: 1)
  static let ben = AgentID(high: 1, low: 2)
  /// A time at which nothing that was written is still in transit.
  static let longAfter: UInt64 = 10_000

  private var time: UInt64 = 1_000
  private(set) var facts: [(operation: MemoryOperation, stamp: OperationStamp)] = []

  mutating func stamp(lane: UInt64 = 1) -> OperationStamp {
    time += 1
    return OperationStamp(
      time: HybridTime(milliseconds: time, counter: 0), lane: Shelf.lane(lane), number: time,
      index: 0)
  }

  mutating func write(_ operations: [MemoryOperation]) -> [(MemoryOperation, OperationStamp)] {
    let written = operations.map { ($0, stamp()) }
    facts += written.map { (operation: $0.0, stamp: $0.1) }
    return written
  }

  /// Remembers texts, or whole JSON objects, on a shelf and gives what others are to have.
  @discardableResult
  mutating func remember(
    _ texts: [String], by agent: AgentID = ann, in space: SpaceID? = nil, at shelf: Shelf,
    from first: UInt64 = 1, replacing replaced: [MemoryID] = [], until end: UInt64? = nil,
    renewingKey: Bool = false
  ) throws -> KeptMemories {
    let space = space ?? shelf.engine.directory.ownSpace(of: agent)
    let kept = try shelf.engine.keep(
      texts.enumerated().map { place, text in
        NewMemory(
          memory: MemoryID(high: 5, low: first + UInt64(place)), form: .fact,
          text: Array((text.hasPrefix("{") ? text : #"{"text":"\#(text)"}"#).utf8),
          expiresMilliseconds: end, replaced: replaced)
      }, in: space, by: agent, atMilliseconds: time, renewingKey: renewingKey)
    try shelf.apply(write(kept.operations).map { (operation: $0.0, stamp: $0.1) })
    return kept
  }
}

extension MemoryEngine {
  /// What a question finds, the best first.
  func recall(
    _ words: String, in space: SpaceID, _ filter: MemoryFilter = MemoryFilter()
  ) throws -> [MemoryID] {
    var question = SpaceQuery(space, .recall(words, nil), atMilliseconds: 2_000)
    question.filter = filter
    return try answer(question).findings.map(\.memory)
  }
}
