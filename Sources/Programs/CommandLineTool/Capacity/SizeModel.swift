/// What one record of a swarm takes on the disk of a node, in bytes.
///
/// Every constant of this file was measured with nodes that took 20,000 and 60,000 answers of 120
/// and of 1,500 characters: the slopes are differences between such runs, after a stop has moved
/// the write-ahead logs. `SizeModelTests` load nodes anew and compare.
struct RecordSize: Sendable {
  /// In `log.db`, until history is deleted.
  let lanes: Double
  /// In `state.db`, with its indexes.
  let rows: Double
  /// In `ledger.db`, with its indexes.
  let ledger: Double
  /// In each snapshot of the ledger.
  let snapshot: Double

  /// An agent.
  static let agent = RecordSize(lanes: 90, rows: 295, ledger: 760, snapshot: 360)
  /// A question whose text has 100 characters.
  static let question = RecordSize(lanes: 160, rows: 305, ledger: 930, snapshot: 405)
  /// The true answer to a question, with what it changes.
  static let truth = RecordSize(lanes: 40, rows: 180, ledger: 730, snapshot: 400)

  /// The remains of a question that retention has removed.
  static let tombstone = RecordSize(lanes: 0, rows: 80, ledger: 250, snapshot: 105)

  /// An answer whose texts have some characters of one byte. Databases take more than the
  /// characters, since a page holds whole rows only. `ledger` is fitted to `SizeModelTests`.
  static func answer(characters: Double, batch: Int) -> RecordSize {
    // Large bundles are compressed; this is the ratio for random letters.
    let compression = Double(batch) * (45 + characters) < 8_192 ? 1 : 0.6
    return RecordSize(
      lanes: compression * (60 + 1.01 * characters), rows: 150 + 1.3 * characters,
      ledger: 160, snapshot: 170 + characters)
  }
}

/// What nodes need besides the bytes of records.
enum SizeModel {
  // MARK: Disk

  /// Rows of the final state that an agent, a question or a truth has; an answer has one.
  static let leavesPerRecord = 2.0
  /// The file of the tree over these rows: so much for each, and twice while the next is written.
  static let treeBytesPerLeaf = 2 * 71.0
  /// Snapshots of the ledger that a node keeps.
  static let snapshots = 2.0
  /// A bundle in `log.db`: header, signature, index.
  static let bundleLaneBytes = 366.0
  /// A bundle in `ledger.db`: what became of it, and which block took it.
  static let bundleLedgerBytes = 160.0
  /// Control log, votes, the reserve, and three write-ahead logs of 64 MiB before they are moved.
  static let workingBytes = 230e6

  /// A block in `ledger.db`, certified by so many signatures.
  static func blockLedgerBytes(quorum: Double) -> Double { 650 + 75 * quorum }

  // MARK: Writes and blocks

  /// Blocks that a write leads to which comes alone: another follows only for a proof.
  static let blocksPerWrite = 1.0
  /// Blocks in a second when writes come without a pause.
  static let blocksPerSecondMax = 20.0
  /// Bundles in a second when writes come without a pause: nodes put into one what comes at once.
  static let bundlesPerSecondMax = 200.0
  /// Writes in a second that three nodes on two processors together have confirmed.
  static let writesPerSecond = 1_500.0

  // MARK: Memory

  /// The program and an empty swarm.
  static let programMemory = 55e6
  /// Page caches and what is under way, at most: as far as there is data, that is twice its size.
  static let busyMemoryMax = 160e6
  /// An agent with its record in a few kinds of questions.
  static let agentMemory = 4_000.0
  /// A question that is not over.
  static let questionMemory = 3_500.0
  /// An answer to a question that is not over.
  static let openAnswerMemory = 2_000.0
  /// A row of the final state, in the tree over them.
  static let leafMemory = 4.0

  // MARK: Network

  /// Bytes that a node sends in a second while nobody writes, however many nodes there are.
  static let idleBytesPerSecond = 4_500.0
  /// A bundle sent to another node, with its acknowledgement.
  static let bundleSentBytes = 430.0
  /// An operation without its text, sent to another node.
  static let recordSentBytes = 80.0
  /// A character sent to another node, packets included.
  static let characterSentBytes = 1.05

  /// What a node says to another one until a block is final.
  static func blockSentBytes(quorum: Double) -> Double { 650 + 100 * quorum }

  // MARK: Start

  /// A start of a node that holds little, in seconds.
  static let emptyStart = 0.15
  /// Reading what changed in the tree over the rows since its file was written, at most.
  static let treeStartMax = 1.5
  /// Rows that may have changed since then.
  static let treeChangesMax = 262_144.0
  /// Reading an agent.
  static let agentStart = 45e-6
  /// Reading a question.
  static let questionStart = 40e-6
  /// Tombstones that are read in that time: a question has as many rows.
  static let tombstonesPerQuestionStart = 7.0
  /// Reading an answer to a question that is not over, and weighing it.
  static let openAnswerStart = 50e-6

  // MARK: Limits

  /// Bytes of the largest snapshot: 65,536 parts of 1 MiB. Parts are uneven, so a tenth less.
  static let snapshotBytesMax = 0.9 * 65_536 * 1_048_576
}
