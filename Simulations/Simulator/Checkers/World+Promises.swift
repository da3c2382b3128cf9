internal import NodeCore
internal import Operations
internal import Primitives
internal import RaftCore
internal import Records
internal import SwarmState
internal import Wire

/// What clients were promised.
extension World {
  /// Checks an acknowledgement at the moment it is given.
  func checkPromise(
    _ record: RunLedger.Write, _ level: WriteLevel, _ operations: [OperationID], at index: Int
  ) {
    guard level == record.level, operations.count == record.operations.count else {
      report(
        .acknowledgedIsDurable, index,
        "\(operations.count) operations at \(level.rawValue) are acknowledged, "
          + "\(record.operations.count) at \(record.level.rawValue) were submitted")
      return
    }
    for (operation, bytes) in zip(operations, record.operations) {
      let stored = nodes[index].disk.bundle(operation.bundle)
      let written = stored?.operations.dropFirst(operation.index).first
      ledger.promises.append(
        RunLedger.Promise(operation: operation, bytes: written ?? bytes, level: level))
      guard let bundle = stored, written.map(HiddenAnswers.withoutEscrow) == bytes
      else {
        report(
          .acknowledgedIsDurable, index,
          "\(place(operation.bundle)) is acknowledged but not on disk")
        return
      }
      if level == .final { checkFinal(operation, at: index) }
      guard level != .local else { continue }
      // A disk counts that was lost meanwhile: whoever counted it could not know.
      let lost = ledger.lostDisks.filter { $0.at >= record.submittedAt }.map { ($0.node, $0.disk) }
      let holders = (nodes.map { ($0.id, $0.disk) } + lost).filter {
        $0.1.bundle(operation.bundle)?.digest == bundle.digest
      }
      let isDurable =
        level == .final
        ? isQuorumOfValidators(holders.map(\.0), at: index)
        : isQuorum(holders.map(\.0), of: index, since: record.submittedAt)
      if !isDurable {
        report(
          .acknowledgedIsDurable, index,
          "\(place(operation.bundle)) is acknowledged at \(level.rawValue) but is on "
            + "\(holders.count) disks of \(nodes.count)")
        return
      }
    }
  }

  /// Whether some nodes are a quorum of the validators of an epoch that a node knows.
  private func isQuorumOfValidators(_ holders: [NodeID], at index: Int) -> Bool {
    (nodes[index].chain?.stored.epochs ?? []).contains { epoch in
      let count = epoch.validators.count
      return epoch.validators.members.count(where: holders.contains) >= count - (count - 1) / 3
    }
  }

  /// Whether some nodes are a majority of those that vote: as a node sees it, and from rules 2 on
  /// also as the log has had it at some moment since the write came. The voters may have changed
  /// between the acknowledgement and the end of its turn, where it is checked.
  private func isQuorum(_ holders: [NodeID], of index: Int, since start: Instant) -> Bool {
    if let placement { return placement.isQuorum(holders) }
    let node = nodes[index]
    let views = [node.withMachine { $0.control.raft.configuration }, node.configurationBeforeTurn]
    return views.compactMap(\.self).contains { isQuorum(holders, seenAs: $0, since: start) }
  }

  private func isQuorum(
    _ holders: [NodeID], seenAs seen: RaftConfiguration, since start: Instant
  ) -> Bool {
    guard isQuorum(holders, in: seen) else { return false }
    guard scenario.rules >= 2 else { return true }
    let known = (main ?? self).control.configurations
    // Once a joint configuration is committed, every later leader goes on to its new voters.
    if known.last?.configuration.voters == seen.voters { return true }
    let first = known.lastIndex { $0.since <= start } ?? 0
    return known[first...].contains { isQuorum(holders, in: $0.configuration) }
  }

  /// Whether some nodes are a majority of the voters: of both sets while they change.
  private func isQuorum(_ holders: [NodeID], in configuration: RaftConfiguration) -> Bool {
    [configuration.voters, configuration.outgoing].allSatisfy { voters in
      let present = voters.count { voter in
        configuration.member(voter).map { holders.contains($0.node) } ?? false
      }
      return voters.isEmpty || present > voters.count / 2
    }
  }

  /// Checks in the end that nobody waits for an answer.
  func checkReported() {
    let forgotten = ledger.open.filter { liars[$0.value.node] == nil }.sorted { $0.key < $1.key }
    if let (write, record) = forgotten.first {
      report(
        .writesAreReportedOnce, record.node,
        "write \(write.value) and \(forgotten.count - 1) others never got a response")
    }
  }

  /// Checks that every member has every operation that was acknowledged.
  func checkPromises() {
    for promise in ledger.promises where !isLiars(promise.operation.bundle.lane) {
      for index in nodes.indices where nodes[index].isPresent {
        let bundle = nodes[index].disk.bundle(promise.operation.bundle)
        let isKept =
          bundle?.operations.indices.contains(promise.operation.index) == true
          && bundle?.operations[promise.operation.index] == promise.bytes
        if !isKept {
          report(
            .nothingAcknowledgedIsLost, index,
            "operation \(promise.operation.index) of \(place(promise.operation.bundle)) was "
              + "acknowledged but is missing on this node")
          return
        }
      }
    }
  }

  /// Whether a lane's node lied: where each node stopped following it is no matter of rules.
  private func isLiars(_ lane: LaneID) -> Bool {
    ledger.authors[lane].map { liars[$0] != nil } ?? false
  }

  /// Applies all operations of one disk to empty tables in the order of their stamps: the tables
  /// must not depend on the order in which each node happened to apply them.
  func checkOrderOfApplication() {
    guard liars.isEmpty, let first = members.first,
      let (rowsDigest, rules) = first.withSwarm({ ($0.tables.rowsDigest, $0.tables.protocolVersion) })
    else { return }
    var all: [(stamp: OperationStamp, bytes: [UInt8])] = []
    for lane in first.disk.lanes.entries {
      for bundle in lane.value.bundles {
        for (index, bytes) in bundle.operations.enumerated() where !staysBehind(bytes, lane.key) {
          let time = HybridTime(raw: bundle.header.firstTime.raw + UInt64(index))
          all.append(
            (
              OperationStamp(
                time: time, lane: lane.key, number: bundle.header.number, index: index), bytes
            ))
        }
      }
    }
    all.sort { $0.stamp < $1.stamp }
    var tables = LiveTables()
    tables.adopt(protocolVersion: rules)
    var rows: [Row] = []
    if scenario.retentionSeconds != nil {
      // The tombstones come first here, and last at the nodes. A page that fails shows in the rows.
      try? first.chain.map {
        try tables.expire($0.expiry(from: 0), into: &rows, reading: SimulatedDisk())
      }
    }
    for entry in all { tables.apply(entry.bytes, at: entry.stamp, into: &rows) }
    if tables.rowsDigest != rowsDigest {
      report(
        .equalFrontiersAreEqual, first.index,
        "\(all.count) operations replayed in timestamp order produce different rows")
    }
  }

  /// Whether an operation is one that a restore leaves out: a member of the old cluster.
  private func staysBehind(_ bytes: [UInt8], _ lane: LaneID) -> Bool {
    // What is no operation is applied as such.
    guard origin?[lane] ?? 0 > 0, case .announce = try? SwarmOperation(decoding: bytes) else {
      return false
    }
    return true
  }

  /// A place in words: which node's lane, and the number.
  func place(_ position: LanePosition) -> String {
    let author = ledger.authors[position.lane].map { "node \($0 + 1)'s lane" } ?? "a foreign lane"
    return "bundle \(position.number) of \(author)"
  }
}
