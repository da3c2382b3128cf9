internal import JSONText
internal import LedgerService
internal import Records

/// The position of a sink in the change feed.
struct Checkpoint: Equatable {
  let cursor: String
  /// The query that selects the sink's tables and columns. The cursor is valid only for this
  /// selection.
  let selection: String
}

/// A page of the change feed.
struct ExportPage {
  /// The sink's cursor before it. In a migration, that is also the one after it.
  let start: String
  let changes: [JSONValue]
  let next: Checkpoint
  /// The height up to which a restored swarm has the chain of the sink's checkpoint, if known.
  var restoredHeight: UInt64?
}

/// An open destination of the change feed. After any error it is discarded and opened again.
protocol Sink {
  /// The checkpoint at the time the sink was opened; `nil` if the sink was empty.
  var checkpoint: Checkpoint? { get throws }
  /// Makes a page durable with its checkpoint. Fails if another exporter has written meanwhile.
  mutating func write(_ page: ExportPage) throws
  /// Records the cluster's members, if the sink can store them.
  func write(members: [JSONValue]) throws

  /// Describes the changes from above a height up to a cursor, which a restore has lost; `nil` if
  /// the sink sets them apart by itself.
  func describeLoss(above height: UInt64, of cursor: ChangeCursor) throws -> String?

  /// Counts the rows that restores have lost, once the sink has all that came back; `nil` if it
  /// keeps no such rows apart.
  func settleLostRows() throws -> [(table: String, count: Int)]?
}

extension Sink {
  func write(members: [JSONValue]) {}

  func settleLostRows() -> [(table: String, count: Int)]? { nil }
}

/// A sink's rejection of one change. It names the row by its key, which has no user text.
struct RowError: Error, CustomStringConvertible {
  let change: JSONValue
  let cause: any Error

  var description: String {
    guard let table = FeedTable.all.first(where: { $0.name == change["table"]?.string }) else {
      return "\(cause)"
    }
    let key = table.keyColumns.map {
      "\($0.name) \((change["row"]?[$0.name] ?? .null).compactText)"
    }
    return "\(cause), at the row of \(table.name) with \(key.joined(separator: ", "))"
  }
}

/// The error thrown when another exporter writes to the same sink.
struct FencedError: Error, CustomStringConvertible {
  var description: String { "another exporter is writing to this sink" }
}
