internal import Database
internal import Primitives
package import Records

/// The condition of the rows when the directory was opened.
package enum StateOrigin: Hashable, Sendable {
  /// The existing rows were intact.
  case kept
  /// No rows existed.
  case created
  /// The rows had a different schema and were dropped; all bundles must be replayed.
  case schemaChanged
  /// The rows were corrupt and set aside; all bundles must be replayed.
  case corrupt(findings: [String])

  /// The label used in logs.
  var name: String {
    switch self {
    case .kept: "kept"
    case .created: "created"
    case .schemaChanged: "rebuilt"
    case .corrupt: "damaged"
    }
  }
}

/// The contents of a directory when it was opened.
package struct RecoveredContent: Sendable {
  /// The lanes, sorted by identifier.
  package let lanes: [RestoredLane]
  /// The bundles that the rows reflect; never ahead of the heads.
  package let applied: Frontier
  /// The state of the rows digest; empty if none was stored.
  package let rowsHash: [UInt8]
  package let proofs: [EquivocationProof]
  /// Operations not yet published, in arrival order.
  package let withheld: [WithheldOperation]
  /// Whether the previous run closed the directory; a new directory counts as closed.
  package let wasClosed: Bool
  package let stateOrigin: StateOrigin

  /// The heads as a frontier.
  package var heads: Frontier {
    var frontier = Frontier()
    for lane in lanes {
      frontier[lane.head.lane] = lane.head.number
    }
    return frontier
  }
}

/// The recovered contents of a directory and a reader for them, confined to the opening thread.
///
/// Everything here is durable: the write-ahead logs were checkpointed and synced first, so a bundle
/// that an earlier run had not acknowledged cannot be lost after this run has exposed it.
package struct Recovery {
  package let content: RecoveredContent
  package let reader: Reader
  private var log: SQLiteConnection { reader.log }

  /// Opens dedicated read connections.
  init(_ content: RecoveredContent, directory: String) throws(SQLiteError) {
    self.content = content
    reader = try Reader(directory: directory, cacheBytes: 2_097_152)
  }

  /// Calls `body` with every unapplied bundle in storage order, which is causal: each lane ascends,
  /// and no bundle precedes one in its context. Checks operations against the header, but not
  /// signatures.
  package func forEachUnappliedBundle(_ body: (SignedBundle) throws -> Void) throws {
    let applied = content.applied
    let heads = content.heads
    var replayFrontier = applied
    guard let first = try firstUnappliedRow() else { return }
    let statement = try log.prepare(
      """
      SELECT lanes.lane, bundles.number, header, signature, body
      FROM bundles JOIN lanes USING (lane_index) WHERE bundles.id >= \(first) ORDER BY bundles.id
      """)
    while try statement.step() {
      guard let digest = Digest(statement.bytes(0)) else {
        throw StoredValueError("a lane name has the wrong length")
      }
      let position = LanePosition(lane: LaneID(digest: digest), number: statement.unsigned(1))
      guard position.number > applied[position.lane], position.number <= heads[position.lane]
      else { continue }
      // Opening checked only the latest bundles for gaps.
      guard position.number == replayFrontier[position.lane] + 1 else {
        throw StoredValueError("does not follow its predecessor", at: position)
      }
      replayFrontier[position.lane] = position.number
      try body(StoredBundle(statement, from: 2).decoded(at: position))
    }
  }

  /// The first row of `bundles` that is not applied.
  private func firstUnappliedRow() throws -> Int64? {
    var first: Int64?
    for lane in content.lanes
    where lane.head.number > content.applied[lane.head.lane] {
      let row = try log.integer(
        """
        SELECT id FROM bundles JOIN lanes USING (lane_index)
        WHERE lanes.lane = ? AND bundles.number = ?
        """,
        [
          .bytes(lane.head.lane.digest.bytes),
          .integer(Int64(bitPattern: content.applied[lane.head.lane] + 1)),
        ])
      guard let row else { throw StoredValueError("a bundle has vanished") }
      first = min(first ?? row, row)
    }
    return first
  }
}
