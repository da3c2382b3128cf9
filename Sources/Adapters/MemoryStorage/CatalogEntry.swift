internal import Database
internal import Primitives
package import Records

/// The labels by which an entry is listed. Each is a keyed hash; 0 stands for none.
package struct EntryLabels: Equatable, Sendable {
  /// Its sort key in every list.
  package var position: ListPosition
  /// The label of its session.
  package var session: Int64 = 0
  /// The label of its author and key. Of the entries that share it, only the last written is ready.
  package var version: Int64 = 0
  /// The labels of its tags and metadata values.
  package var others: [Int64] = []

  package init(_ position: ListPosition) { self.position = position }

  /// Returns the label that stands for `label` on hidden and superseded entries, which keeps them
  /// out of the lists of current memories.
  package static func superseded(_ label: Int64) -> Int64 { ~label }
}

/// The catalog's row for a card whose text is kept.
package struct CatalogEntry: Sendable {
  /// The indexing state of an entry. SQL statements use the raw values.
  package enum State: Int64, Sendable {
    /// Its facts or its text have changed since it was evaluated.
    case stale = 0
    /// It is current, and its text is not on this node.
    case absent = 1
    /// Its text is stored, but no key decrypts it.
    case locked = 2
    /// A later memory of its author has the same key.
    case hidden = 3
    /// It is listed and searched.
    case ready = 4
    /// It was replaced, and only a deletion can find it.
    case superseded = 5
    /// It was replaced, and is otherwise as `absent` or `locked`.
    case supersededAbsent = 6
    case supersededLocked = 7
  }

  /// The model of an entry that an embedding server rejected, until it is retried.
  package static let deferredModel: Int64 = -1

  /// The model of an entry that is superseded. It outlasts the state `stale`, so that the entry is
  /// subtracted from its space's count only once.
  static let supersededModel: Int64 = -2

  /// Its row id, which increases with insertion order.
  package let id: Int64
  package let memory: MemoryID
  package let space: SpaceID
  package let state: State
  /// Its labels, as of its last evaluation.
  package let labels: EntryLabels
  /// The search terms and filter fields of its text, encrypted.
  package let encrypted: [UInt8]
  /// The model that made `vector`; 0 without one.
  package let model: Int64
  /// The vector of that model, encrypted.
  package let vector: [UInt8]

  static let columns =
    "id, memory, entry.space, state, entry.time, entry.sequence, session, version, labels, sealed,"
    + " model, vector"

  /// Reads `columns`; `nil` for a corrupt row.
  init?(_ row: [ColumnValue]) {
    guard let memory = MemoryID(row[1].blob), let space = SpaceID(row[2].blob),
      let state = State(rawValue: row[3].number)
    else { return nil }
    (id, self.memory, self.space, self.state) = (row[0].number, memory, space, state)
    var labels = EntryLabels(ListPosition(time: row[4].number, sequence: row[5].number, of: memory))
    (labels.session, labels.version) = (row[6].number, row[7].number)
    labels.others = row[8].unpacked()
    self.labels = labels
    encrypted = row[9].blob
    model = row[10].number
    vector = row[11].blob
  }
}

extension ColumnValue {
  /// The value of an integer; 0 for any other value.
  var number: Int64 { if case .integer(let number) = self { number } else { 0 } }

  /// Packs numbers, little-endian.
  init<Number: FixedWidthInteger & BitwiseCopyable>(packing numbers: [Number]) {
    self = .bytes(numbers.map(\.littleEndian).withUnsafeBytes { Array($0) })
  }

  /// Unpacks little-endian numbers.
  func unpacked<Number: FixedWidthInteger & BitwiseCopyable>() -> [Number] {
    let size = MemoryLayout<Number>.size
    return blob.withUnsafeBytes { bytes in
      (0..<bytes.count / size).map {
        Number(littleEndian: bytes.loadUnaligned(fromByteOffset: $0 * size, as: Number.self))
      }
    }
  }
}
