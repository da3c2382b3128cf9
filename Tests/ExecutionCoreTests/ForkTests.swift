import Crypto
import ExecutionCore
import Primitives
import Records
import Testing

/// Validators that sign two bundles for one place of their lane.
@Suite struct ForkTests {
  private static let cluster = ClusterID(digest: Digest(words: 8, 8, 8, 8))

  /// Two bundles of a key's lane in one place.
  private static func fork(
    _ key: SigningKey, life: UInt64 = 1, saying texts: [String] = ["yes", "no"]
  ) throws -> EquivocationProof {
    let headers = texts.map { text in
      let operations = [Array(text.utf8)]
      return SignedHeader(
        signing: BundleHeader(
          node: NodeID(key: key.publicKey), epoch: Identifier(high: 1, low: life),
          swarm: History.swarm, number: 1, firstSequence: 1, operationCount: 1,
          firstTime: HybridTime(raw: 5), context: [],
          operationsRoot: SignedBundle.operationsRoot(of: operations), previous: .zero,
          bodyByteCount: SignedBundle.bodyByteCount(of: operations)), with: key)
    }
    return try #require(EquivocationProof(checking: headers[0], against: headers[1]))
  }

  /// Executes a block of nothing but transactions.
  private static func run(
    _ ledger: inout Ledger, _ transactions: [ValidatorTransaction], _ changes: inout LedgerChanges
  ) throws -> [ResultCode] {
    let block = BlockToExecute(
      epoch: 0, height: ledger.height + 1, timestamp: 2_000 + ledger.height, endsEpoch: false,
      body: BlockBody(transactions: transactions), bundles: [])
    return try ledger.execute(block, into: &changes).transactionResults
  }

  @Test func `a fork takes a validator's bond and place, once for each lane`() throws {
    let chain = ChainID(cluster: ForkTests.cluster, swarm: History.swarm)
    var changes = LedgerChanges()
    var ledger = Ledger(
      chain: chain, epoch: 0, validators: History.validators, timestamp: 1_000, into: &changes)
    let liar = History.keys[2]
    let stranger = SigningKey(seed: Digest(words: 9, 9, 9, 9))
    let proof = try ForkTests.fork(liar)
    let elsewhere = ClusterID(digest: Digest(words: 7, 7, 7, 7))
    let results = try ForkTests.run(
      &ledger,
      [
        .fork(try ForkTests.fork(stranger), of: ForkTests.cluster), .fork(proof, of: elsewhere),
        .fork(proof, of: ForkTests.cluster), .fork(proof, of: ForkTests.cluster),
        .fork(try ForkTests.fork(liar, saying: ["one", "two"]), of: ForkTests.cluster),
      ], &changes)
    #expect(results == [.invalid, .invalid, .accepted, .exists, .exists])
    let entry = try #require(ledger.validator(NodeID(key: liar.publicKey)))
    #expect(entry.status == .jailed && entry.bond == 0)
    #expect(ledger.treasury == ExecutionLimits.bondMillionths)
    #expect(ledger.forkedLanes == [proof.lane])
    #expect(ledger.brokenInvariant == nil)
    #expect(ledger.jailed == [NodeID(key: liar.publicKey)])
    // Another lane is another lie, but there is nothing left to take.
    let again = try ForkTests.fork(liar, life: 2)
    #expect(
      try ForkTests.run(&ledger, [.fork(again, of: ForkTests.cluster)], &changes) == [.exists])
    #expect(ledger.treasury == ExecutionLimits.bondMillionths)
    var newest = SortedMap<Digest, Row>()
    for row in changes.rows {
      let schema = try #require(Ledger.schemas.first { $0.number == row.table })
      newest[row.trieKey(schema)] = row
    }
    var restored = try History.restored(newest.entries.map(\.value), of: chain)
    #expect(restored.root == ledger.root)
    #expect(
      try ForkTests.run(&restored, [.fork(proof, of: ForkTests.cluster)], &changes) == [.exists])
  }
}
