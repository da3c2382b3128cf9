internal import SwarmService
internal import SwarmBackend
internal import HandlerKit
internal import Configuration
internal import CoreKit
internal import AgentAPI
internal import BFTCore
internal import SwarmState
internal import JSONText
internal import ServiceKit
internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import SwarmRuntime
internal import AgentService

/// The periodic work of a host for one swarm: measuring, host changes and draining. The first
/// reachable host also runs the autoscaler, reports health to peers, and copies records.
final class HostDuties {
  private static let samplePeriod = TimeSpan.seconds(30)
  private static let syncLeaseSeconds: UInt32 = 120

  private enum Task { case measuring, confirming, assessing, syncing }

  private unowned let tenant: Tenant
  /// The version whose confirmation this host has proposed.
  private(set) var confirmedVersion: UInt64?
  private var runningTasks: Set<Task> = []
  private var hostChange = HostChangeTracker()
  private var wait: HostChangeTracker.Blocker?
  private var lastMeasurement: (operations: Int, at: Instant, milliseconds: UInt64)?
  private var history: [SwarmUsage] = []
  private var sampleDue = Instant.origin
  private var countDue = Instant.origin
  private var assessedAt: Instant
  private var autoscaler = Autoscaler()
  private var status: String?
  /// The last backup of the termination that began with a version; no result while it runs.
  private var lastBackup: (version: UInt64, result: Result<Void, any Error>?)?
  /// The reason why this host has cancelled a termination, while it is reported.
  private var cancellation: (reason: String, until: Instant)?

  init(of tenant: Tenant) {
    self.tenant = tenant
    assessedAt = tenant.node.moment.instant
  }

  private var swarm: SwarmHost { tenant.swarm }
  private var record: SwarmRecord { tenant.record }
  private var now: Instant { tenant.node.moment.instant }

  func perform(_ service: AgentService) {
    guard let budget = service.shared.budget else { return }
    measure(budget)
    wait = nil
    if let event = swarm.withMachine({ [record] in HostChangeTracker.consent(for: record, in: $0) })
    {
      swarm.step(.finality(event))
    }
    guard tenant.node.acceptsCommands else { return }
    if let replica = tenant.replica, !replica.hasConfirmed, !runningTasks.contains(.confirming) {
      if let start = record.drainingMilliseconds {
        drain(since: start, budget)
      } else {
        advanceHostChange()
      }
    }
    guard record.activeHosts.first(where: tenant.peers.isReachable) == tenant.configuration.node
    else {
      (autoscaler, status) = (Autoscaler(), nil)
      return
    }
    assess()
    sync(service)
  }

  private func propose(_ command: SwarmCommand, ending task: Task? = nil) {
    tenant.fleet.propose(.swarm(record.number, command)) { [self] _ in
      if let task { runningTasks.remove(task) }
      if task == .syncing { tenant.fleet.tickSoon() }
    }
  }

  // MARK: Usage

  /// Measures once a second while something changes, and otherwise once per sample.
  private func measure(_ budget: SwarmBudget) {
    let operations = swarm.withMachine { $0.tables.counts.operations }
    let isChanging =
      operations != lastMeasurement?.operations || record.drainingMilliseconds != nil
      || record.settings[.autoscale] == 1
    let measuredAt = lastMeasurement?.at ?? .origin
    let isStale = isChanging && now >= measuredAt + .seconds(1)
    guard now >= sampleDue || isStale, runningTasks.insert(.measuring).inserted else { return }
    let start = (operations, now, tenant.node.wallMilliseconds)
    let setup = swarm.setup
    swarm.compute { [limit = record.settings[.diskBytes]] _ in
      setup.fileBytes(limit: limit)
    } completion: { [self] result in
      if case .success(let bytes) = result { budget.fileBytes = bytes }
      // Counting runs on the event loop, so its interval grows with the number of open questions.
      guard now >= min(countDue, sampleDue) else {
        runningTasks.remove(.measuring)
        lastMeasurement?.at = now
        return
      }
      budget.countQuestions { [self] in
        countDue = now + .milliseconds(10 * budget.usage.openQuestions)
        runningTasks.remove(.measuring)
        lastMeasurement = start
        guard now >= sampleDue else { return }
        sampleDue = now + HostDuties.samplePeriod
        history = history.suffix(HostReport.historyMax - 1) + [budget.usage]
      }
    }
  }

  func report(withHistory: Bool) -> HostReport {
    var report = HostReport()
    guard swarm.isOpen, let budget = tenant.hosted.api?.service.shared.budget,
      let finality = swarm.machine.finality
    else {
      report.reasons = [tenant.failure?.reason ?? "it is opening or repairing its files"]
      return report
    }
    tenant.hosted.checkHealth(force: true)
    report.isReady =
      tenant.hosted.conditions.blockers.isEmpty
      && !tenant.hosted.conditions.contains { $0.condition == .catchingUp }
    (report.isValidator, report.validatorQuorum) = (
      finality.engine.isValidator, UInt64(finality.engine.validators.quorum)
    )
    report.finalAgeSeconds = now.since(finality.waitingSince ?? now).nanoseconds / 1_000_000_000
    report.backupAgeSeconds = swarm.backupAgeSeconds
    report.copiesBackups = tenant.configuration.settings.backup?.command != nil
    report.freeBytes = ProcessUsage.freeBytes
    // A new swarm has no memories, so they cannot be lagging.
    let isNew = swarm.withMachine { $0.tables.counts.agents == 0 }
    report.reasons = tenant.hosted.conditions.filter { !isNew || $0.condition != .memoriesBehind }
      .map(
        \.reason)
    if let cancellation, now < cancellation.until { report.reasons.append(cancellation.reason) }
    if let wait {
      let command =
        record.genesis.isSigned ? "validators change" : "member role NODE non-validator"
      let remedy =
        wait == .validators && !record.genesis.followsHosts
        ? "; run 'swarmoracle \(command) --swarm \(record.name)'" : ""
      report.reasons.append("the host change is waiting: \(wait.rawValue)\(remedy)")
    }
    (report.usage, report.history) = (budget.usage, withHistory ? history : [])
    return report
  }

  // MARK: Confirmations

  private func advanceHostChange() {
    guard record.changingHost != nil else { return }
    let record = record
    let isCaughtUp = tenant.hosted.catchUp.isCaughtUp
    let arePlaced = swarm.areMemoriesPlaced
    let reachable = record.hosts.map(\.node).filter(tenant.peers.isReachable)
    wait = swarm.withMachine {
      hostChange.blocker(
        for: record, in: $0, isCaughtUp: isCaughtUp, areMemoriesPlaced: arePlaced,
        isReachable: reachable.contains)
    }
    if wait == nil { confirm() }
  }

  private func drain(since start: UInt64, _ budget: SwarmBudget) {
    let measuredMilliseconds = lastMeasurement?.milliseconds ?? 0
    let isQuiet = measuredMilliseconds > start && budget.usage.openQuestions == 0
    guard isQuiet || tenant.node.wallMilliseconds >= start + SwarmRecord.questionGraceMilliseconds
    else {
      return
    }
    guard swarm.backupAgeSeconds != nil else { return confirm() }
    if lastBackup?.version != record.version { beginLastBackup() }
    // The leader would remove the swarm soon after this.
    let isLate = tenant.node.wallMilliseconds >= start + SwarmRecord.drainMillisecondsMax - 30_000
    switch lastBackup?.result {
    case .failure(let error): cancelTermination("\(error)")
    case .success where !swarm.isCopyingBackups:
      if let reason = swarm.backupFailure { cancelTermination(reason) } else { confirm() }
    case .success, nil: if isLate { cancelTermination("it has not finished in time") }
    }
  }

  private func beginLastBackup() {
    lastBackup = (record.version, nil)
    // Like a scheduled one, it saves what it can. Any omission then cancels the termination.
    var options = BackupOptions()
    options.allowsIncomplete = true
    swarm.backUp(options) { [self, version = record.version] result in
      guard lastBackup?.version == version else { return }
      lastBackup?.result = Result {
        if let reason = try result.get().missingReason { throw StartError(reason) }
      }
      tenant.fleet.tickSoon()
    }
  }

  private func cancelTermination(_ reason: String) {
    cancellation = ("the last backup before termination failed: \(reason)", now + .seconds(30))
    runningTasks.insert(.confirming)
    propose(.cancelTermination(version: record.version), ending: .confirming)
  }

  private func confirm() {
    runningTasks.insert(.confirming)
    confirmedVersion = record.version
    propose(.confirm(tenant.configuration.node, version: record.version), ending: .confirming)
  }

  // MARK: The first host

  private func assess() {
    let listeners = record.peerings.filter { $0.send.contains(.notify) }
    guard record.settings[.autoscale] == 1 || !listeners.isEmpty,
      now >= assessedAt + .seconds(record.settings[.scaleIntervalSeconds]),
      runningTasks.insert(.assessing).inserted
    else { return }
    assessedAt = now
    tenant.fleet.reports(on: record, withHistory: false) { [self] reports in
      runningTasks.remove(.assessing)
      let health = SwarmHealth(
        record, reports, in: tenant.fleet.controlState, members: [],
        protection: tenant.fleet.protection)
      let time = tenant.node.wallMilliseconds
      if let scale = autoscaler.step(record, health.sample, at: time) {
        propose(.scale(scale, at: time))
      }
      defer { status = health.status }
      guard health.status != status ?? "healthy" else { return }
      let body: JSONValue = ["event": "health", "status": .string(health.status)]
      for peering in listeners {
        propose(.enqueue(MessageSpec(to: peering.other, .notify, body: body.compact), at: time))
      }
    }
  }

  private func sync(_ service: AgentService) {
    guard !record.peerings.isEmpty, swarm.hasReachedFloor, tenant.hosted.catchUp.isCaughtUp,
      !tenant.fleet.controlState.queue.ready(for: record.number, [.sync], limit: 1).isEmpty,
      runningTasks.insert(.syncing).inserted
    else { return }
    let claim = SwarmCommand.claim(
      [.sync], limit: 1, leaseSeconds: HostDuties.syncLeaseSeconds, at: tenant.node.wallMilliseconds
    )
    tenant.fleet.propose(.swarm(record.number, claim)) { [self] result in
      guard let result, result.outcome == .swarmsChanged,
        let message = tenant.fleet.controlState.queue.claimed(with: result.revision).first
      else {
        runningTasks.remove(.syncing)
        return
      }
      Deferred.run({ [self] in settle(message, $0) }) { () throws(APIProblem) in
        try service.exchange.copyRecords(
          of: message, as: record.peering(with: message.source)?.agent)
      }
    }
  }

  private func settle(_ message: QueuedMessage, _ outcome: Result<Int, APIProblem>) {
    var (verdict, text): (QueuedMessage.Verdict, String) =
      switch outcome {
      case .success(let count): (.ack, "\(count) records")
      case .failure(let problem):
        (
          (429...504).contains(problem.kind.status)
            || [.recordFull, .swarmFull].contains(problem.kind)
            ? .retry : .reject, problem.detail
        )
      }
    while text.utf8.count > QueuedMessage.resultBytesMax { text.removeLast() }
    propose(
      .settle(
        message.id, token: message.token, verdict, result: Array(text.utf8),
        at: tenant.node.wallMilliseconds), ending: .syncing)
  }
}
