internal import Operations
internal import Primitives
internal import Records

/// The shared records and their collections (I7, I8), by dense index.
struct RecordStore {
  var collections = ChunkedList<CollectionEntry>()
  var records = ChunkedList<RecordEntry>()
  // Used only for lookup.
  private(set) var collectionIndexes = ShardedDictionary<String, UInt32>()
  private(set) var recordIndexes = ShardedDictionary<RecordID, UInt32>()
  var elements = ShardedDictionary<Identifier<ElementKind>, ElementEntry>()
  /// The duplicates that the ledger has yet to confirm, by the trie key of their request.
  var duplicates = ChunkedMap<Digest, [DuplicateChange]>()
  var definedCollections = 0
  /// The number of records that are not empty.
  var occupiedCount = 0
  /// The number of leading records that may hold more writes than the protocol version retains.
  var recordsToPrune = 0
  /// The position of each lane's last change, by lane index.
  private var lastChanges: [(number: UInt64, index: UInt32)] = []

  /// Advances the lane's position (I8); returns false if the change was already applied.
  mutating func advance(to stamp: CompactStamp) -> Bool {
    while lastChanges.count <= stamp.lane { lastChanges.append((0, 0)) }
    let last = lastChanges[Int(stamp.lane)]
    guard (stamp.number, stamp.index) > (last.number, last.index) else { return false }
    lastChanges[Int(stamp.lane)] = (stamp.number, stamp.index)
    return true
  }

  /// Returns the index of a collection, adding a placeholder if it is unknown.
  mutating func index(ofCollection name: String) -> UInt32 {
    if let index = collectionIndexes[name] { return index }
    let index = UInt32(collections.count)
    collections.append(CollectionEntry(name: name))
    collectionIndexes[name] = index
    return index
  }

  /// Returns the index of a record, adding an empty one if it is unknown.
  mutating func index(ofRecord name: RecordName) -> UInt32 {
    let record = name.record
    if let index = recordIndexes[record] { return index }
    let collection = index(ofCollection: name.collection)
    let index = UInt32(records.count)
    records.append(RecordEntry(record: record, collection: collection))
    recordIndexes[record] = index
    return index
  }
}

/// A collection, or a placeholder for one whose records are changed before it is defined.
struct CollectionEntry {
  let name: String
  var definition: Definition?

  struct Definition {
    let policy: CollectionPolicy
    let agent: AgentID
    let stamp: CompactStamp
    let rowDigest: Digest
  }
}

/// A record without its values.
///
/// It holds the state for every kind of change, because the collection's policy may still change:
/// the policy only selects what is shown.
struct RecordEntry {
  let record: RecordID
  let collection: UInt32
  /// The live writes.
  var clock = RecordClock()
  /// The writes whose rows are retained, in stamp order, including all live writes.
  var history: [RetainedWrite] = []
  /// The sum of all additions; `nil` when there was none.
  var total: Int128?
  /// The number of elements present.
  var elements: UInt32 = 0
  /// The digest of the row; `nil` until it is first written.
  var rowDigest: Digest?

  /// Whether only its tombstone is left.
  var isEmpty: Bool { total == nil && elements == 0 && clock.liveWrites.allSatisfy(\.isDelete) }
}

/// An element of a set without its text.
struct ElementEntry {
  /// The live additions; the element is present if there is any.
  var clock = RecordClock()
  var rowDigest: Digest?

  var isPresent: Bool { !clock.liveWrites.isEmpty }
}
