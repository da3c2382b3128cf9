internal import SwarmBackend
internal import JSONText
internal import Operations
internal import Records
internal import ServiceKit
internal import SwarmQueries
package import SwarmState

/// A counter, which may have more than 64 bits.
struct Total: Described {
  let number: Int128

  static var shape: Shape { .integer }
  func write(to writer: inout JSONWriter) { writer.raw(Array(String(number).utf8)) }
}

/// One write. If the query omitted its value, only the size is reported.
struct WriteView: DescribedObject {
  let row: WriteRow
  let valueBytes: Int64
  /// The write's home node.
  let node: NodeID?

  init(_ write: WriteExcerpt, _ backend: any TableBackend) {
    row = write.row
    valueBytes = write.valueBytes
    node = backend.lastOperation(of: row.stamp.lane)?.node
  }

  static var title: String? { "RecordWrite" }
  static let properties: [Property<WriteView>] = [
    Property("operation") { $0.row.stamp }, Property("agent") { $0.row.agent },
    Property("node", note: "The node that accepted the write; null if unknown.") { $0.node },
    Property("at") { Timestamp($0.row.stamp.time.milliseconds) },
    Property(optional: "originAt", note: "For a synced copy, the time of its original write.") {
      $0.row.origin.map { Timestamp($0.time.milliseconds) }
    },
    Property(optional: "originLane", note: "For a synced copy, the lane of its original write.") {
      $0.row.origin?.lane.digest
    },
    Property("priority") { Int64($0.row.priority) }, Property("deleted") { $0.row.isDelete },
    Property("valueBytes") { $0.valueBytes },
    Property(optional: "value", note: "Absent for a deletion, or if too long for a list.") {
      write in
      write.row.isDelete || write.row.value.isEmpty ? nil : StoredJSON(write.row.value)
    },
  ]
}

/// A record, merged according to its policy.
struct RecordView: DescribedObject {
  let name: RecordName
  let summary: RecordSummary
  /// The writes that are not superseded, oldest first; only for registers.
  var writes: [WriteView]?
  /// The elements of a set.
  var elements: [String]?

  /// The write that is the record's value.
  private var currentWrite: WriteView? {
    summary.currentWrite.flatMap { currentWrite in
      writes?.first { $0.row.stamp == currentWrite.stamp }
    }
  }

  static var title: String? { "Record" }
  static let properties: [Property<RecordView>] = [
    Property(all: RecordName.properties) { $0.name }, Property("policy") { $0.summary.policy },
    Property("conflict", note: "Whether the record has unresolved concurrent writes.") {
      $0.summary.isConflict
    },
    Property(
      optional: "context",
      note: "The causal context. Send it with a write to supersede these writes."
    ) { view in
      view.writes.map { _ in
        RecordContext(record: view.summary.record, versions: view.summary.causalContext)
      }
    },
    Property(optional: "value", note: "The winning value. Absent if siblings conflict.") {
      $0.currentWrite.map { StoredJSON($0.row.value) }
    },
    Property(optional: "operation") { $0.currentWrite?.row.stamp },
    Property(optional: "writes", note: "Up to 64 writes not yet superseded, oldest first.") {
      $0.writes
    },
    Property(optional: "total", note: "A counter's value, which may exceed 64 bits.") {
      $0.summary.counterValue
    },
    Property(optional: "count", note: "The number of elements in a set.") {
      $0.summary.elementCount
    },
    Property(optional: "elements") { $0.elements },
  ]
}

/// A record's summary in a list.
struct RecordEntry: DescribedObject, Listed {
  let key: String
  let summary: RecordSummary
  let value: String?

  static var title: String? { "RecordSummary" }
  static var listTitle: String? { "RecordList" }
  static var plural: String { "records" }
  static let properties: [Property<RecordEntry>] = [
    Property("key") { $0.key },
    Property("conflict", note: "Whether the record has unresolved concurrent writes.") {
      $0.summary.isConflict
    },
    Property(optional: "value") { $0.value.map { StoredJSON($0) } },
    Property(optional: "total", note: "A counter's value, which may exceed 64 bits.") {
      $0.summary.counterValue
    },
    Property(optional: "count", note: "The number of elements in a set.") {
      $0.summary.elementCount
    },
  ]
}

/// A conflict between concurrent writes.
struct ConflictView: DescribedObject, Listed {
  enum Status: String, CaseIterable {
    case open
    case resolved
  }

  let name: RecordName
  let summary: RecordSummary
  /// The write that resolved the conflict; `nil` while it is open.
  let resolver: WriteView?
  let writes: [WriteView]

  static var title: String? { "Conflict" }
  static var listTitle: String? { "ConflictList" }
  static var plural: String { "conflicts" }
  static let properties: [Property<ConflictView>] = [
    Property(all: RecordName.properties) { $0.name }, Property("policy") { $0.summary.policy },
    Property("status", as: .choice(Status.allCases.map(\.rawValue))) {
      ($0.resolver == nil ? Status.open : .resolved).rawValue
    },
    Property("writes") { $0.writes },
    Property("winner", note: "The operation that supplies the current value; null if none.") {
      $0.summary.currentWrite?.stamp
    },
    Property("resolvedBy", note: "The write that resolved the conflict; null while open.") {
      $0.resolver
    },
  ]
}

extension RecordSummary {
  /// The one write that is the record's value; `nil` while siblings are in conflict.
  package var currentWrite: RecordVersion? {
    policy == .siblings && isConflict ? nil : winner
  }

  /// Whether the record has a value that is not deleted.
  var hasContent: Bool {
    switch policy {
    case .lastWriter, .priority: winner.map { !$0.isDelete } ?? false
    case .siblings: writes.contains { !$0.isDelete }
    case .counter: total != nil
    case .set: true
    }
  }

  fileprivate var counterValue: Total? {
    policy == .counter ? Total(number: total ?? 0) : nil
  }

  fileprivate var elementCount: UInt32? { policy == .set ? elements : nil }
}
