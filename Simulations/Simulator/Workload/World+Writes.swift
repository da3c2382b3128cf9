internal import ControlCore
internal import AnswerCore
internal import Histories
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ScenarioLanguage

extension World {
  /// The time after a write's deadline within which the node must respond.
  private static let lateness = TimeSpan.seconds(1)

  /// Submits a client's write to a running node, and schedules the next.
  func submitNextWrite() {
    guard !isHealing else { return }
    queue.add(.write, at: now + workload.nextDelay())
    guard !isIdle else { return }
    let alive = writableNodes()
    let request = workload.next()
    guard !alive.isEmpty else {
      let node = Int(request.choice % UInt64(nodes.count))
      let time = now.nanoseconds
      return ledger.attempts.append(
        WriteAttempt(
          tier: request.level.tier, call: time, returned: time, outcome: .refused, node: node))
    }
    let index = alive[Int(request.choice % UInt64(alive.count))]
    let operations =
      request.operations + records.operations(at: nodes[index].withSwarm { $0.tables })
      + lateness(at: index) + sessionsEnd(at: index, request.choice)
    submit(operations, as: request.write, request.level, within: request.timeout, to: index)
  }

  /// Returns the running nodes that can accept a write.
  private func writableNodes() -> [Int] {
    let alive = nodes.indices.filter { nodes[$0].isAlive }
    guard let placement else { return alive }
    return alive.filter { placement.view(at: $0)?.host(nodes[$0].id)?.state == .active }
  }

  private func lateness(at index: Int) -> [[UInt8]] {
    guard scenario.hasLateOperations else { return [] }
    return lateLoad.operations(at: nodes[index].wallMilliseconds(at: now))
  }

  /// Occasionally returns a session revocation.
  private func sessionsEnd(at index: Int, _ choice: UInt64) -> [[UInt8]] {
    guard (choice >> 32) % 8 == 0 else { return [] }
    let moment = nodes[index].wallMilliseconds(at: now) + 1_000
    return [workload.sessionsEnd(of: choice >> 40, beforeMilliseconds: moment)]
  }

  /// Submits a write to a running node and records it.
  func submit(
    _ operations: [[UInt8]], as write: WriteID, _ level: WriteLevel, within timeout: TimeSpan,
    to index: Int
  ) {
    let deadline = now + timeout
    ledger.writes.submitted += 1
    ledger.pending[write] = RunLedger.Write(
      node: index, incarnation: nodes[index].incarnation,
      operations: operations.map(HiddenAnswers.commitment),
      level: level,
      submittedAt: now, deadline: deadline, isByzantine: byzantine[index] != nil)
    enqueue(.submit(write, operations: operations, level: level, deadline: deadline), to: index)
  }

  /// Submits a write with a callback, which is not called if the node's process ends first.
  func submit(
    _ operations: [SwarmOperation], _ level: WriteLevel, within timeout: TimeSpan, to index: Int,
    completion: @escaping (WriteOutcome) -> Void
  ) {
    ledger.lastCallbackID += 1
    let write = WriteID(ledger.lastCallbackID)
    submit(operations.map(\.encoded), as: write, level, within: timeout, to: index)
    ledger.pending[write]?.completion = completion
  }

  /// Handles a node's response to a write.
  func receive(_ outcome: WriteOutcome, of write: WriteID, at index: Int) {
    audit.mix(0xe0, write.value, outcome.auditTag)
    addToTrace { "node \(index + 1) ends write \(write.value): \(outcome.traceText)" }
    guard let record = ledger.pending.removeValue(forKey: write) else {
      // The mutant already acknowledged this write, or a Byzantine node's clients have left.
      if options.mutant == .acknowledgeBeforeDurable || byzantine[index] != nil { return }
      report(.writesAreReportedOnce, index, "write \(write.value) gets a second response")
      return
    }
    if record.node != index || record.incarnation != nodes[index].incarnation {
      report(.writesAreReportedOnce, index, "write \(write.value) is reported by another node")
    }
    let due = max(record.deadline, nodes[index].pausedUntil) + World.lateness
    if now > due {
      let delay = now.since(record.deadline).nanoseconds / 1_000_000
      report(
        .writesAreReportedOnce, index, "write \(write.value) is reported \(delay) ms late")
    }
    switch outcome {
    case .reached(let level, let operations):
      ledger.record(record, .acknowledged, at: now)
      switch level {
      case .local: ledger.writes.local += 1
      case .quorum: ledger.writes.quorum += 1
      case .final:
        ledger.writes.final += 1
        ledger.finalDelays.append(now.since(record.submittedAt))
      }
      if !record.isByzantine && byzantine[index] == nil {
        checkAcknowledgement(record, level, operations, at: index)
      }
    case .undecided:
      ledger.record(record, .unknown, at: now)
      ledger.writes.undecided += 1
      probes[.writeUndecided] += 1
    case .overloaded:
      ledger.record(record, .refused, at: now)
      ledger.writes.overloaded += 1
      probes[.writeOverloaded] += 1
    }
    record.completion?(outcome)
  }

  /// Ends a crashed node's pending writes with an unknown outcome.
  func abortWrites(at index: Int) {
    let writeIDs = ledger.pending.filter { $0.value.node == index }.map(\.key).sorted()
    if !writeIDs.isEmpty { probes[.writeLostInCrash] += 1 }
    for write in writeIDs {
      if let record = ledger.pending.removeValue(forKey: write) {
        ledger.record(record, .unknown, at: now)
      }
      ledger.writes.interrupted += 1
    }
  }

  /// Implements the mutant that acknowledges a batch's `local` writes on submission to the disk.
  func acknowledgeEarly(_ batch: StorageBatch, at index: Int) {
    for bundle in batch.bundles where bundle.header.node == nodes[index].id {
      let position = LanePosition(lane: bundle.header.lane, number: bundle.header.number)
      for (write, record) in ledger.pending.sorted(by: { $0.key < $1.key })
      where record.node == index && record.level == .local {
        let offsets = record.operations.map { bundle.operations.firstIndex(of: $0) }
        let identifiers = offsets.compactMap { offset in
          offset.map { OperationID(bundle: position, index: $0) }
        }
        guard identifiers.count == offsets.count else { continue }
        receive(.reached(.local, identifiers), of: write, at: index)
      }
    }
  }
}
