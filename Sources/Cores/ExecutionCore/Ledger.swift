internal import AnswerCore
package import Merkle
internal import Operations
package import Primitives
package import Records
package import SwarmState

/// The finalized state of a swarm, and the deterministic execution of blocks on it.
///
/// A pure function of the blocks: bundles between two cuts are executed in the order of their
/// operations' stamps, and the first operation to be *executed* under a key wins, so an antedated
/// one changes nothing that is final.
///
/// Invariants, after every block:
/// - **E1** minted = available + locked + bonded + treasury.
/// - **E2** an account's locked units are the sum of its stakes in questions that are not over, of
///   its rewards that are not paid, and of what it may still forfeit.
/// - **E3** the root over rows covers exactly the newest row of every key.
/// - **E4** a question that is not over, and no other, is due once.
/// - **E5** certainties count each question once that has an outcome and a true answer.
package struct Ledger: Sendable {
  /// The chain.
  package let chain: ChainID
  /// The last executed height.
  package internal(set) var height: UInt64 = 0
  /// The time of that block.
  package internal(set) var timestamp: UInt64 = 0
  /// The time before which every write at `quorum` is final; see `Ledger+Watermark`.
  var watermark: UInt64 = 0
  /// Agents, questions, answers, members and records as executed.
  package internal(set) var tables = LiveTables(hashesRows: false)
  /// The tree over all rows.
  package internal(set) var trie = SparseMerkleTrie()
  /// How many rows there are.
  package internal(set) var rowCount = 0
  /// How many of them are not in `StateRestorer.evictableTables`.
  var lastingRowCount = 0
  /// The rows of answers and stakes of questions that are not over.
  var openAnswerRowCount = 0
  /// The number of accepted answers to each question whose decision is stored.
  var acceptedCounts = ChunkedMap<QuestionID, UInt32>()
  /// How many words there are in debates about them.
  var openWordCount = 0
  /// The number of their rows in `refusedAnswerSchema`.
  var openRefusalCount = 0
  /// What was ever minted, in millionths.
  package internal(set) var minted: Int64 = 0
  /// What was taken from those who lied, in millionths.
  package internal(set) var treasury: Int64 = 0

  var heads = SortedMap<LaneID, LaneHead>()
  var accounts: [Account] = []
  var questions: [QuestionState] = []
  // For lookup alone: their order reaches no result.
  var accountIndexes: [AgentID: Int] = [:]
  var questionIndexes: [QuestionID: Int] = [:]
  var due = ChunkedMap<Due, Void>()
  /// Questions that the block at work has brought answers to and that these may decide, by index.
  var answered: [Int] = []
  /// Where answers stand to questions whose answers the block at work opens; for lookup alone.
  var openedPlaces: [Int: [AgentID: Int]] = [:]
  /// What askers have put up for right answers.
  var rewards = ChunkedMap<QuestionID, Reward>()
  /// The stakes that answers to ended questions forfeit if the ground truth shows them wrong.
  var heldStakes = ChunkedMap<QuestionID, [HeldStake]>()
  var rewardsDue = ChunkedMap<Due, Void>()
  /// Delegates of each category that has any, by its number.
  var delegateTerms = SortedMap<UInt8, DelegateTerm>()
  /// What readers ask for most.
  package internal(set) var summary = FinalSummary()
  /// Questions that are over and may come to rest.
  var ended: [Int] = []
  /// Questions at rest, in the order in which they are unloaded; some may be already.
  var rested: [QuestionID] = []
  var validators = SortedMap<NodeID, ValidatorEntry>()
  /// Lanes whose fork has cost their node its bond, in any order; few, since each costs one.
  package internal(set) var forkedLanes: [LaneID] = []
  /// The sets of the current epoch and of the two before.
  var sets = SortedMap<UInt64, ValidatorSet>()
  /// The rules that are in force from an epoch on.
  var rulesByEpoch = SortedMap<UInt64, UInt16>()
  /// Since when rules are in force that have brought operations, ascending.
  var rises: [RulesInForce.Rise] = []
  /// Where the latest epoch whose validators or rules were to change says so first.
  package internal(set) var change: ChangeHeight?
  /// What the block at work wrote.
  var written: [Row] = []
  /// Accounts whose rows are written when the block ends.
  var touchedAccounts: [Int] = []
  /// What the block at work has led to, for whoever follows the ledger.
  var events: [FinalEvent.Kind] = []
  /// Words that its events are to say.
  var wordsWanted: [WordsWanted] = []
  var panelWork = PanelWork()
  var expiry = ExpiryPlan()

  /// Begins a chain: each validator's bond is minted. Chains begin with the first rules, tests with
  /// any.
  package init(
    chain: ChainID, epoch: UInt64, validators set: ValidatorSet, timestamp: UInt64,
    rules: UInt16 = ProtocolVersion.initial, into changes: inout LedgerChanges
  ) {
    self.chain = chain
    self.timestamp = timestamp
    for node in set.members { bond(node, as: .active) }
    install(set, epoch: epoch)
    if rules > ProtocolVersion.initial { setRules(rules, from: epoch) }
    // Nothing was written before.
    if rules >= AnswerFormat.protocolVersion { put(RulesInForce.Rise(rules: rules, time: .zero)) }
    writeChain()
    updateWatermark()
    do throws(ExecutionError) {
      try commit(into: &changes)
    } catch {
      preconditionFailure("a tree in memory was read from a file: \(error)")
    }
  }

  init(restoring chain: ChainID) {
    self.chain = chain
  }

  /// The heads of all lanes at the cut, in ascending order.
  package var laneHeads: [LaneHead] { heads.entries.map(\.value) }

  /// The head of one lane at the cut; `nil` when nothing of it is final.
  package func head(of lane: LaneID) -> LaneHead? { heads[lane] }

  /// The bundles that executing a block with this body takes, lane by lane in the order of numbers.
  package func bundles(below body: BlockBody) -> [LanePosition] {
    body.advances.flatMap { advance in
      let first = (heads[advance.lane]?.number ?? 0) + 1
      guard first <= advance.number else { return [LanePosition]() }
      return (first...advance.number).map { LanePosition(lane: advance.lane, number: $0) }
    }
  }

  /// How many operations lanes have brought so far.
  package var operationCount: UInt64 { heads.entries.reduce(0) { $0 + $1.value.lastSequence } }

  /// The root over all rows.
  package var rowsRoot: Digest { trie.root }

  /// The root over the heads of the lanes.
  package var lanesRoot: Digest { LanesTree.root(of: laneHeads) }

  /// The execution root.
  package var root: Digest {
    ExecutionRoot.root(height: height, rows: rowsRoot, lanes: lanesRoot)
  }

  /// Goes on with the same tree over the rows from elsewhere.
  package mutating func replaceTree(_ tree: SparseMerkleTrie) {
    precondition(tree.root == trie.root, "E3: a tree of other rows")
    trie = tree
  }

  /// Executes the next block. When it throws, nothing has changed, unless the error says so.
  package mutating func execute(
    _ block: BlockToExecute, into changes: inout LedgerChanges
  ) throws(ExecutionError) -> ExecutedBlock {
    let newHeads = try check(block)
    keepRise()
    height = block.height
    let previous = exchange(&timestamp, with: block.timestamp)
    updateWatermark(with: newHeads)
    if tables.rules < ruleNumber { tables.adopt(rules: ruleNumber) }
    expire(by: block, into: &changes)
    pauseWindows(since: previous)
    if ruleNumber < Tick.rules { renewDelegates() }
    // An answer that was given in time may become final with the block that ends its question.
    // Earlier rules had debates for it.
    for head in newHeads { tables.note(head.node, of: head.lane) }
    let areCommon = ruleNumber >= QuestionLifecycle.unifiedCountingVersion
    if !areCommon { closeDueQuestions() }
    let results = executeOperations(of: block.prepared)
    if areCommon {
      settleAnswered()
      closeDueQuestions()
      returnRewards()
      try advanceConsultations()
    }
    if ruleNumber >= Tick.rules { renewDelegates() }
    let transactionResults = block.body.transactions.map { execute($0, epoch: block.epoch) }
    for head in newHeads {
      changes.replacedHeads.append((head.lane, heads[head.lane]))
      heads[head.lane] = head
      put(Ledger.row(of: head))
    }
    let next = block.endsEpoch ? endEpoch(block.epoch) : nil
    if block.endsEpoch || !transactionResults.isEmpty { updateWatermark() }
    writeChain()
    try commit(into: &changes)
    let root = root
    let told = takeEvents(root: root, operations: results.count)
    return ExecutedBlock(
      height: height, rowsRoot: rowsRoot, lanesRoot: lanesRoot, root: root, results: results,
      transactionResults: transactionResults, nextDue: nextDue, awaitedWatermark: awaitedWatermark,
      nextValidators: next,
      events: told.events, wordsWanted: told.wordsWanted)
  }

  private mutating func executeOperations(of bundles: [PreparedBundle]) -> [OperationResult] {
    var placed: [(stamp: OperationStamp, bundle: Int)] = []
    for (index, bundle) in bundles.enumerated() {
      for operation in bundle.operations { placed.append((operation.stamp, index)) }
    }
    placed.sort { $0.stamp < $1.stamp }
    let rules = rules
    return placed.map { stamp, index in
      OperationResult(
        operation: OperationID(
          bundle: LanePosition(lane: stamp.lane, number: stamp.number), index: stamp.index),
        code: execute(
          bundles[index].operations[stamp.index], leaf: bundles[index].bundle.leaves[stamp.index],
          of: bundles[index].bundle.header.node,
          under: rules))
    }
  }

  mutating func put(_ row: Row) { written.append(row) }

  /// Brings the tree over rows up to date (E3).
  private mutating func commit(into changes: inout LedgerChanges) throws(ExecutionError) {
    tables.writeScores(into: &written)
    for index in touchedAccounts {
      accounts[index].isTouched = false
      put(Ledger.row(of: accounts[index]))
    }
    touchedAccounts.removeAll(keepingCapacity: true)
    let newest = Ledger.newest(of: written)
    let edits = newest.map { entry in
      let row = written[entry.place]
      return TrieEdit(key: entry.key, value: row.isRemoval ? nil : row.digest)
    }
    let areReplacing: [Bool]
    do throws(TrieFileError) { areReplacing = try trie.apply(edits) } catch { throw .unreadable(error) }
    for (entry, isReplacing) in zip(newest, areReplacing) {
      let row = written[entry.place]
      // What takes the place of another row, or removes none, changes no count.
      guard isReplacing == row.isRemoval else { continue }
      let change = isReplacing ? -1 : 1
      rowCount += change
      if !StateRestoring.tablesLeft.contains(row.table) { lastingRowCount += change }
    }
    changes.areReplacing += areReplacing
    changes.edits += edits
    changes.rows += newest.map { written[$0.place] }
    written.removeAll(keepingCapacity: true)
  }

  /// The places in the tree of some rows in ascending order, each with the place of its newest row
  /// among them.
  private static func newest(of rows: [Row]) -> [(key: Digest, place: Int)] {
    var places = rows.enumerated().map { place, row in
      (key: row.trieKey(columnCount: keyColumnCount(of: row.table)), place: place)
    }
    places.sort { $0.key != $1.key ? $0.key < $1.key : $0.place < $1.place }
    var count = 0
    for index in places.indices {
      if count > 0, places[count - 1].key == places[index].key { count -= 1 }
      places[count] = places[index]
      count += 1
    }
    places.removeSubrange(count...)
    return places
  }
}

extension Ledger {
  /// Checks that the block is next, and its bundles whole; gives the heads after it.
  private func check(_ block: BlockToExecute) throws(ExecutionError) -> [LaneHead] {
    guard block.height == height + 1, block.timestamp > timestamp else {
      throw .notNext(height: block.height)
    }
    guard ruleNumber <= ProtocolVersion.latest else { throw .unknownRules(ruleNumber) }
    return try heads.moved(by: block.body, block.bundles)
  }
}
