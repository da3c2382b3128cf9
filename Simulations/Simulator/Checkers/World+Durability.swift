internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import RaftCore
internal import Records
internal import ScenarioLanguage
internal import SwarmState
internal import Wire

/// Checks of the durability of acknowledged writes.
extension World {
  /// Checks an acknowledgement when it is sent.
  func checkAcknowledgement(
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
      let storedBundle = nodes[index].disk.bundle(operation.bundle)
      let storedBytes = storedBundle?.operations.dropFirst(operation.index).first
      ledger.acknowledged.append(
        RunLedger.AcknowledgedOperation(
          operation: operation, bytes: storedBytes ?? bytes, level: level))
      guard let bundle = storedBundle, storedBytes.map(HiddenAnswers.withoutEscrow) == bytes
      else {
        report(
          .acknowledgedIsDurable, index,
          "\(describe(operation.bundle)) is acknowledged but not on disk")
        return
      }
      if level == .final { checkFinal(operation, at: index) }
      guard level != .local else { continue }
      // A disk that was wiped in the meantime still counts: the home node could not know.
      let lostDisks = ledger.lostDisks.filter { $0.at >= record.submittedAt }.map {
        ($0.node, $0.disk)
      }
      let replicas = (nodes.map { ($0.id, $0.disk) } + lostDisks).filter {
        $0.1.bundle(operation.bundle)?.digest == bundle.digest
      }
      let isDurable =
        level == .final
        ? isQuorumOfValidators(replicas.map(\.0), at: index)
        : isQuorum(replicas.map(\.0), of: index, since: record.submittedAt)
      if !isDurable {
        report(
          .acknowledgedIsDurable, index,
          "\(describe(operation.bundle)) is acknowledged at \(level.rawValue) but is on "
            + "\(replicas.count) disks of \(nodes.count)")
        return
      }
    }
  }

  /// Returns whether the replicas are a validator quorum in any epoch that the node knows.
  private func isQuorumOfValidators(_ replicas: [NodeID], at index: Int) -> Bool {
    (nodes[index].chain?.stored.epochs ?? []).contains { epoch in
      let count = epoch.validators.count
      return epoch.validators.members.count(where: replicas.contains) >= count - (count - 1) / 3
    }
  }

  /// Returns whether the replicas are a majority of the voters in the node's view and in a
  /// configuration in effect since the write was submitted. The voters may change between the
  /// acknowledgement and this check at the end of the iteration.
  private func isQuorum(_ replicas: [NodeID], of index: Int, since start: Instant) -> Bool {
    if let placement { return placement.isQuorum(replicas) }
    let node = nodes[index]
    let views = [node.withMachine { $0.control.raft.configuration }, node.configurationBeforeTurn]
    return views.compactMap(\.self).contains { isQuorum(replicas, seenAs: $0, since: start) }
  }

  private func isQuorum(
    _ replicas: [NodeID], seenAs view: RaftConfiguration, since start: Instant
  ) -> Bool {
    guard isQuorum(replicas, in: view) else { return false }
    let configurations = (main ?? self).control.configurations
    // Once a joint configuration is committed, every later leader transitions to its new voters.
    if configurations.last?.configuration.voters == view.voters { return true }
    let first = configurations.lastIndex { $0.since <= start } ?? 0
    return configurations[first...].contains { isQuorum(replicas, in: $0.configuration) }
  }

  /// Returns whether the replicas are a majority of the voters; of both sets in a joint
  /// configuration.
  private func isQuorum(_ replicas: [NodeID], in configuration: RaftConfiguration) -> Bool {
    [configuration.voters, configuration.outgoing].allSatisfy { voters in
      let replicaCount = voters.count { voter in
        configuration.member(voter).map { replicas.contains($0.node) } ?? false
      }
      return voters.isEmpty || replicaCount > voters.count / 2
    }
  }

  /// Checks at the end of the run that every write got a response.
  func checkReported() {
    let pending = ledger.pending.filter { byzantine[$0.value.node] == nil }.sorted {
      $0.key < $1.key
    }
    if let (write, record) = pending.first {
      report(
        .writesAreReportedOnce, record.node,
        "write \(write.value) and \(pending.count - 1) others never got a response")
    }
  }

  /// Checks that every member has every operation that was acknowledged.
  func checkNoLostWrites() {
    for acknowledged in ledger.acknowledged where !isByzantine(acknowledged.operation.bundle.lane) {
      for index in nodes.indices where nodes[index].isPresent {
        let stored = nodes[index].disk.bundle(acknowledged.operation.bundle)?.operations ?? []
        let isStored =
          stored.indices.contains(acknowledged.operation.index)
          && stored[acknowledged.operation.index] == acknowledged.bytes
        if !isStored {
          report(
            .nothingAcknowledgedIsLost, index,
            "operation \(acknowledged.operation.index) of "
              + "\(describe(acknowledged.operation.bundle)) was "
              + "acknowledged but is missing on this node")
          return
        }
      }
    }
  }

  /// Returns whether a lane's author is Byzantine. Nodes may freeze such a lane at different
  /// points.
  private func isByzantine(_ lane: LaneID) -> Bool {
    ledger.authors[lane].map { byzantine[$0] != nil } ?? false
  }

  /// Applies all operations of one disk to empty tables in the order of their stamps: the tables
  /// must not depend on the order in which each node happened to apply them.
  func checkOrderIndependence() {
    guard byzantine.isEmpty, let first = members.first,
      let (rowsDigest, protocolVersion) = first.withSwarm({
        ($0.tables.rowsDigest, $0.tables.protocolVersion)
      })
    else { return }
    var all: [(stamp: OperationStamp, bytes: [UInt8])] = []
    for lane in first.disk.lanes.entries {
      for bundle in lane.value.bundles {
        for (index, bytes) in bundle.operations.enumerated()
        where !isDroppedByRestore(bytes, lane.key) {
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
    tables.adopt(protocolVersion: protocolVersion)
    tables.followsPurges = scenario.purges
    var rows: [Row] = []
    // A failed page causes a row mismatch.
    let page = scenario.retentionSeconds == nil ? nil : try? first.chain?.expiry(from: 0)
    // Tombstones are applied first here and last on the nodes.
    if let page { try? tables.expire(page, into: &rows, reading: SimulatedDisk()) }
    for entry in all { tables.apply(entry.bytes, at: entry.stamp, into: &rows) }
    if page != nil, let rulings = try? first.chain?.rulings(from: 0, [], live: newest(of: rows)) {
      try? tables.expire(rulings, into: &rows, reading: SimulatedDisk())
    }
    if scenario.purges, let chain = first.chain {
      // A failure causes a row mismatch.
      try? tables.expire(
        ExpiryPage(chain.updates(for: tables, among: rows)), into: &rows, reading: SimulatedDisk())
    }
    if tables.rowsDigest != rowsDigest {
      report(
        .equalFrontiersAreEqual, first.index,
        "\(all.count) operations replayed in timestamp order produce different rows")
    }
  }

  /// Returns the last row of each key of the replicated tables.
  private func newest(of rows: [Row]) -> [Row] {
    let replicated = rows.filter { Ledger.isLive($0.table) }
    var keys: Set<Digest> = []
    return replicated.reversed().filter {
      keys.insert(Ledger.trieKey(of: $0)).inserted && !$0.isRemoval
    }
  }

  /// Returns whether a restore omits the operation: an announcement of the old cluster's member.
  private func isDroppedByRestore(_ bytes: [UInt8], _ lane: LaneID) -> Bool {
    // Undecodable operations are still applied.
    guard origin?[lane] ?? 0 > 0, case .announce = try? SwarmOperation(decoding: bytes) else {
      return false
    }
    return true
  }

  /// Describes a lane position by author and bundle number.
  func describe(_ position: LanePosition) -> String {
    let author = ledger.authors[position.lane].map { "node \($0 + 1)'s lane" } ?? "a foreign lane"
    return "bundle \(position.number) of \(author)"
  }
}
