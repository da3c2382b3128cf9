internal import Operations
internal import Primitives
internal import Records

/// The shared records and their collections (I7, I8), by dense index.
struct RecordStore {
  var collections = ChunkedList<CollectionEntry>()
  var records = ChunkedList<RecordEntry>()
  // For lookup alone.
  private(set) var collectionIndexes = ShardedDictionary<String, UInt32>()
  private(set) var recordIndexes = ShardedDictionary<RecordID, UInt32>()
  var elements = ShardedDictionary<Identifier<ElementKind>, ElementEntry>()
  var requests = ShardedDictionary<RecordRequestID, RequestEntry>()
  var definedCollections = 0
  /// How many of the first records may have more writes than the rules keep.
  var recordsToThin = 0
  /// By the index of a lane, the position of its last change.
  private var lastChanges: [(number: UInt64, index: UInt32)] = []

  /// Whether the operation is the next of its lane's changes (I8); an earlier one was applied.
  mutating func advance(to stamp: CompactStamp) -> Bool {
    while lastChanges.count <= stamp.lane { lastChanges.append((0, 0)) }
    let last = lastChanges[Int(stamp.lane)]
    guard (stamp.number, stamp.index) > (last.number, last.index) else { return false }
    lastChanges[Int(stamp.lane)] = (stamp.number, stamp.index)
    return true
  }

  /// The index of a collection, as a placeholder when it is new.
  mutating func index(ofCollection name: String) -> UInt32 {
    if let index = collectionIndexes[name] { return index }
    let index = UInt32(collections.count)
    collections.append(CollectionEntry(name: name))
    collectionIndexes[name] = index
    return index
  }

  /// The index of a record, as an empty one when it is new.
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
  var defined: Defined?

  struct Defined {
    let policy: CollectionPolicy
    let agent: AgentID
    let stamp: CompactStamp
    let rowDigest: Digest
  }
}

/// A record without its texts.
///
/// It holds what changes of every kind lead to, because the collection's policy may yet be another
/// one: the policy only chooses what is shown.
struct RecordEntry {
  let record: RecordID
  let collection: UInt32
  /// The writes that stand.
  var clock = RecordClock()
  /// Those whose rows are kept, in the order of their stamps; all that stand are among them.
  var kept: [KeptWrite] = []
  /// The sum of all additions; `nil` when there was none.
  var total: Int128?
  /// How many elements are present.
  var elements: UInt32 = 0
  /// The digest of the row; `nil` before the first.
  var rowDigest: Digest?
}

/// An element of a set without its text.
struct ElementEntry {
  /// The additions that stand: one is enough.
  var clock = RecordClock()
  var rowDigest: Digest?

  var isPresent: Bool { !clock.live.isEmpty }
}

/// The operation with the smallest stamp among those that answer one request.
struct RequestEntry {
  var fingerprint: RecordRequestID
  /// What it adds to the record's counter; 0 for changes of other kinds.
  var delta: Int64
  var stamp: CompactStamp
  var rowDigest: Digest
}
