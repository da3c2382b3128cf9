internal import ControlCore
internal import AnswerCore
internal import Histories
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records

extension World {
  /// How long after its deadline a write may still be unreported.
  private static let lateness = TimeSpan.seconds(1)

  /// A client submits a write to a node that runs, and the next write is planned.
  func writeSomething() {
    guard !isHealing else { return }
    queue.add(.write, at: now + workload.pause())
    guard !isIdle else { return }
    let alive = writableNodes()
    let request = workload.next()
    guard !alive.isEmpty else {
      let (node, time) = (Int(request.choice % UInt64(nodes.count)), now.nanoseconds)
      return ledger.attempts.append(
        WriteAttempt(
          tier: request.level.tier, call: time, returned: time, outcome: .refused, node: node))
    }
    let index = alive[Int(request.choice % UInt64(alive.count))]
    let operations =
      request.operations + records.operations(at: nodes[index].withSwarm { $0.tables })
      + lateness(at: index) + sessionsEnd(at: index, request.choice)
    submit(operations, as: request.write, request.level, within: request.patience, to: index)
  }

  /// The nodes that run. Once programs were upgraded and the first of them know types of questions,
  /// clients use these, and go to nodes that may write them; the others hear of it as it comes.
  private func writableNodes() -> [Int] {
    let alive = nodes.indices.filter { nodes[$0].isAlive }
    if let placement {
      return alive.filter { placement.view(at: $0)?.host(nodes[$0].id)?.state == .active }
    }
    if scenario.outdated.isEmpty { return alive }
    let risen = alive.filter { (nodes[$0].withSwarm { $0.protocolVersion } ?? 0) >= AnswerFormat.protocolVersion }
    if !risen.isEmpty { workload.beginTypes() }
    return workload.hasTypes ? risen : alive
  }

  private func lateness(at index: Int) -> [[UInt8]] {
    guard scenario.hasLateOperations else { return [] }
    return late.operations(at: nodes[index].wallMilliseconds(at: now))
  }

  /// Now and then an agent ends its sessions, too, at a node that may write that.
  private func sessionsEnd(at index: Int, _ choice: UInt64) -> [[UInt8]] {
    guard choice >> 32 % 8 == 0, nodes[index].withSwarm({ $0.protocolVersion }) ?? 0 >= SessionRevocation.protocolVersion
    else { return [] }
    let moment = nodes[index].wallMilliseconds(at: now) + 1_000
    return [workload.sessionsEnd(of: choice >> 40, beforeMilliseconds: moment)]
  }

  /// Submits a write to a node that runs, and takes note of it.
  func submit(
    _ operations: [[UInt8]], as write: WriteID, _ level: WriteLevel, within patience: TimeSpan,
    to index: Int
  ) {
    let deadline = now + patience
    ledger.writes.submitted += 1
    ledger.open[write] = RunLedger.Write(
      node: index, life: nodes[index].life, operations: operations.map(HiddenAnswers.seal),
      level: level,
      submittedAt: now, deadline: deadline, isLiars: liars[index] != nil)
    give(.submit(write, operations: operations, level: level, deadline: deadline), to: index)
  }

  /// The same for a client that waits; `done` is not called when the node's process ends first.
  func submit(
    _ operations: [SwarmOperation], _ level: WriteLevel, within timeout: TimeSpan, to index: Int,
    done: @escaping (WriteOutcome) -> Void
  ) {
    ledger.lastAwaited += 1
    let write = WriteID(ledger.lastAwaited)
    submit(operations.map(\.encoded), as: write, level, within: timeout, to: index)
    ledger.open[write]?.done = done
  }

  /// A node told a client how its write ended.
  func take(_ outcome: WriteOutcome, of write: WriteID, at index: Int) {
    audit.mix(0xe0, write.value, outcome.auditTag)
    note { "node \(index + 1) ends write \(write.value): \(outcome.traceText)" }
    guard let record = ledger.open.removeValue(forKey: write) else {
      // The planted bug has reported this write before its time, or a liar's clients left.
      if options.mutant == .acknowledgeBeforeDurable || liars[index] != nil { return }
      report(.writesAreReportedOnce, index, "write \(write.value) gets a second response")
      return
    }
    if record.node != index || record.life != nodes[index].life {
      report(.writesAreReportedOnce, index, "write \(write.value) is reported by another node")
    }
    let due = max(record.deadline, nodes[index].pausedUntil) + World.lateness
    if now > due {
      let late = now.since(record.deadline).nanoseconds / 1_000_000
      report(
        .writesAreReportedOnce, index, "write \(write.value) is reported \(late) ms late")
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
      if !record.isLiars && liars[index] == nil {
        checkPromise(record, level, operations, at: index)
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
    record.done?(outcome)
  }

  /// A crash ends what its node had not answered; what became of it is not known.
  func cutOffWrites(at index: Int) {
    let lost = ledger.open.filter { $0.value.node == index }.map(\.key).sorted()
    if !lost.isEmpty { probes[.writeLostInCrash] += 1 }
    for write in lost {
      if let record = ledger.open.removeValue(forKey: write) {
        ledger.record(record, .unknown, at: now)
      }
      ledger.writes.cutOff += 1
    }
  }

  /// The planted bug: every local write of a batch is reported when the batch is handed over.
  func acknowledgeAtOnce(_ batch: StorageBatch, at index: Int) {
    for bundle in batch.bundles where bundle.header.node == nodes[index].id {
      let position = LanePosition(lane: bundle.header.lane, number: bundle.header.number)
      for (write, record) in ledger.open.sorted(by: { $0.key < $1.key })
      where record.node == index && record.level == .local {
        let places = record.operations.map { bundle.operations.firstIndex(of: $0) }
        let identifiers = places.compactMap { place in
          place.map { OperationID(bundle: position, index: $0) }
        }
        guard identifiers.count == places.count else { continue }
        take(.reached(.local, identifiers), of: write, at: index)
      }
    }
  }
}
