internal import SwarmBackend
internal import Archives
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import Glibc
internal import NodeCore
internal import Platform
internal import Primitives
internal import Reactor
internal import Records
internal import ServiceKit
internal import Telemetry

/// Runs backups, on schedule and at the operator's request.
///
/// Every second it checks whether one is due or requested, and writes the archive on a thread. It
/// then records the result and responds to the operator, or runs the copy command on another
/// thread.
final class BackupScheduler {
  typealias Outcome = BackupOutcome

  /// The backup metrics of this run.
  struct Counters {
    var completed: UInt64 = 0
    var failed: UInt64 = 0
    var bytes: UInt64 = 0
    var copyFailures: UInt64 = 0
    /// The size and duration of the last backup.
    var lastBytes: UInt64 = 0
    var lastNanoseconds: UInt64 = 0
    /// The greatest archived height.
    var height: UInt64 = 0
    /// The spaces that the last scheduled archive could not include.
    var missingSpaces: UInt64 = 0
  }

  private struct PendingBackup {
    let options: BackupOptions
    let reply: (Result<Outcome, any Error>) -> Void
  }

  private static let tickNanoseconds: UInt64 = 1_000_000_000
  private static let finalityTimeout = TimeSpan.seconds(5)
  private static let scrubIntervalMilliseconds: UInt64 = 3_600_000
  private static let copyRetryInterval = TimeSpan.seconds(60)

  unowned let swarm: SwarmHost
  var node: any SwarmNode { swarm.node }
  private(set) var counters = Counters()
  /// The state of scheduled backups; `nil` if none are configured.
  fileprivate private(set) var progress: BackupProgress?
  private let copyCommand: BackupCopyCommand?
  private var timer: TimerToken?
  /// The operators' requests, the running one first.
  private var pendingBackups: [PendingBackup] = []
  private var backupThread: WorkerThread?
  fileprivate private(set) var copyThread: WorkerThread?
  /// The archives to copy once the running command has ended.
  private var nextCopies: [String]?
  /// The archives of a copy command that failed, and when to run it again.
  private var copyRetry: (names: [String], due: Instant)?
  /// The last time that the scheduled chain was known to be intact.
  private var scrubbedMilliseconds: UInt64 = 0
  /// Whether a backup is in progress, from reading the cluster's setting to its result.
  private var isBackingUp = false
  /// A description of what the scheduled archives lack, if anything.
  private(set) var incompleteReason: String?
  private(set) var status = BackupStatus()
  let isStopping = StopFlag()

  init(of swarm: SwarmHost) {
    self.swarm = swarm
    let configuration = swarm.backupConfiguration
    let settings = configuration.settings.backup
    copyCommand = settings?.command.map {
      BackupCopyCommand(Files.resolve($0, in: configuration.directory))
    }
    guard let settings else { return }
    status.directory = Files.resolve(settings.directory, in: configuration.directory)
    status.intervalSeconds = settings.everySeconds
    progress = BackupProgress(everySeconds: settings.everySeconds, at: SystemClock.wallMilliseconds)
    let timer = swarm.loop.makeTimer { [weak self] in BackgroundJob.backup.hold { self?.tick() } }
    swarm.loop.arm(timer, at: swarm.loop.now())
    self.timer = timer
  }

  private func tick() {
    if let timer {
      swarm.loop.arm(timer, at: swarm.loop.now() + BackupScheduler.tickNanoseconds)
    }
    guard !isBackingUp, !isStopping.isSet else { return }
    if let copyRetry, copyRetry.due <= swarm.moment.instant { copy(copyRetry.names) }
    let now = SystemClock.wallMilliseconds
    if progress != nil, let seconds = node.swarmRecord?.settings[.backupEverySeconds],
      Int(seconds) != status.intervalSeconds
    {
      status.intervalSeconds = Int(seconds)
      progress = BackupProgress(everySeconds: Int(seconds), at: now)
    }
    if let pending = pendingBackups.first {
      begin(pending.options, at: now)
    } else if let progress, progress.isDue(at: now) {
      begin(nil, at: now)
    }
  }

  /// Starts a backup once this node's current writes are final and any running backup is done. If
  /// finality has stalled, they are archived as pending bundles.
  func requestBackup(
    _ options: BackupOptions, reply: @escaping (Result<Outcome, any Error>) -> Void
  ) {
    let heads = swarm.durableHeads.entries.map(\.value)
    let isFinal = { [unowned swarm] in
      heads.allSatisfy { head in
        guard let executed = swarm.machine.finality?.executed(head.lane) else { return true }
        return executed >= head.number
      }
    }
    let enqueue = { [weak self] in
      guard let self, !isStopping.isSet else { return reply(.failure(BackupScheduler.closedError)) }
      pendingBackups.append(PendingBackup(options: options, reply: reply))
      tick()
    }
    if isFinal() { return enqueue() }
    swarm.wait(for: .level, until: swarm.moment.instant + BackupScheduler.finalityTimeout) {
      isFinal() ? () : nil
    } completion: { _ in
      enqueue()
    }
  }

  /// The reason to alert the operator about backups, if any.
  var overdueReason: String? { progress?.overdueReason(at: SystemClock.wallMilliseconds) }

  fileprivate static let closedError = BackupUnavailable("the swarm is closed: retry")

  /// Cancels the work in progress, and returns a function that joins the threads.
  func stop() -> @Sendable () -> Void {
    isStopping.set()
    if let timer { swarm.loop.cancel(timer) }
    timer = nil
    copyCommand?.stop()
    for pending in pendingBackups { pending.reply(.failure(BackupScheduler.closedError)) }
    pendingBackups = []
    return { [backupThread, copyThread] in
      backupThread?.join()
      copyThread?.join()
    }
  }

  // MARK: Writing archives

  private func begin(_ options: BackupOptions?, at now: UInt64) {
    isBackingUp = true
    lookUpCluster { [self] cluster in
      if !isStopping.isSet { begin(options, in: cluster, at: now) }
    }
  }

  private func begin(
    _ options: BackupOptions?, in cluster: Result<BackupCluster, BackupUnavailable>, at now: UInt64
  ) {
    let start = swarm.loop.now()
    let directory = status.directory
    let chain = swarm.setup.chain
    // The thread releases this copy early: until then, each change to the control state triggers
    // copy-on-write.
    let state = Monitor(
      Optional(node.withMachine { $0.control.state }.archived(for: node.swarmRecord?.number)))
    let configuration = swarm.backupConfiguration
    let logger = swarm.logger
    let isStopping = isStopping
    let handle = swarm.loop.handle
    let host = LoopBound(self)
    let scrubs =
      options != nil
      || BackupPlan.hasPassed(Self.scrubIntervalMilliseconds, since: scrubbedMilliseconds, at: now)
    backupThread = WorkerThread(isBackground: true) {
      let result = Result {
        try BackupRun(configuration, options, at: now, logger).run(
          in: cluster.get(), scrubs: scrubs
        ) {
          BackupScheduler.encode(state)
        } unless: {
          isStopping.isSet
        }
      }
      .mapError(BackupScheduler.explained)
      var archives: [ArchiveSummary]?
      if case .failure = result, let directory {
        // The age of the last good backup then comes from the directory, if it is readable.
        archives = try? ArchiveDirectory(directory, of: chain, .silent).archives
      }
      let newest = archives?.map(\.createdMilliseconds).max()
      _ = handle.post { _ in
        host.value?.finish(
          result, isManual: options != nil, started: (now, start), newestMilliseconds: newest)
      }
    }
  }

  /// Adds the remedy to the error that the service's unit causes for most directories.
  private static func explained(_ error: any Error) -> any Error {
    guard let failure = error as? IOError, failure.code == EROFS else { return error }
    return BackupUnavailable(
      "\(failure); under systemd, use /var/backups/swarmoracle, or add ReadWritePaths=DIR with "
        + "'systemctl edit swarmoracle@NAME'")
  }

  private static func encode(_ state: Monitor<ControlState?>) -> [UInt8]? {
    let value = state.update { state in
      defer { state = nil }
      return state
    }
    return value?.snapshotBytes
  }

  private func finish(
    _ result: Result<Outcome, any Error>, isManual: Bool,
    started: (milliseconds: UInt64, loop: UInt64), newestMilliseconds: UInt64?
  ) {
    backupThread?.join()
    backupThread = nil
    isBackingUp = false
    guard !isStopping.isSet else { return }
    switch result {
    case .success(let outcome):
      record(outcome, nanoseconds: swarm.loop.now() - started.loop)
      if outcome.isTooSoon, let newest = outcome.newest {
        progress?.recordExisting(createdMilliseconds: newest.createdMilliseconds)
      } else if outcome.isScheduledDirectory {
        progress?.recordSuccess(at: started.milliseconds)
        if outcome.wasScrubbed { scrubbedMilliseconds = started.milliseconds }
      }
      // A manual backup into the directory of scheduled backups also updates their status.
      if outcome.isScheduledDirectory {
        recordMissing(outcome)
        updateStatus(outcome.archives)
        copy(outcome.archives.map(\.fileName))
      }
    case .failure(let error):
      counters.failed += 1
      if !isManual {
        if error is BackupKeyMissing { incompleteReason = "\(error)" }
        progress?.record(
          failure: "\(error)", at: started.milliseconds, newestMilliseconds: newestMilliseconds)
      }
      swarm.logger.log(.error, "backup failed", ["reason": "\(error)"])
    }
    if isManual { pendingBackups.removeFirst().reply(result) }
    tick()
  }

  private func record(_ outcome: Outcome, nanoseconds: UInt64) {
    counters.height = max(counters.height, outcome.newest?.link.height ?? 0)
    guard let created = outcome.created else { return }
    counters.completed += 1
    counters.bytes += created.bytes
    counters.lastBytes = created.bytes
    counters.lastNanoseconds = nanoseconds
    swarm.logger.log(
      .info, "backup completed",
      [
        "file": created.path, "height": "\(created.link.height)", "bytes": "\(created.bytes)",
        "milliseconds": "\(nanoseconds / 1_000_000)",
        "memories": created.inventory.map {
          "\($0.contents) texts, \($0.keys) keys, \($0.lostContents) texts lost"
        }
          ?? "none: the backup is not encrypted",
      ])
  }

  private func updateStatus(_ archives: [ArchiveSummary]) {
    status.backups = archives.suffix(BackupStatus.listedMax).reversed().map {
      BackupStatus.Backup(
        file: $0.fileName, isFull: $0.isFull, createdMilliseconds: $0.createdMilliseconds,
        height: $0.link.height, bytes: $0.bytes)
    }
  }

  private func recordMissing(_ outcome: Outcome) {
    let spaces = outcome.missingSpaces
    counters.missingSpaces = UInt64(spaces.count)
    incompleteReason = outcome.missingReason.map { reason in
      guard !spaces.isEmpty else { return reason }
      let names = spaces.prefix(3).map { "\($0)" } + (spaces.count > 3 ? ["..."] : [])
      return "backups lack memories of \(spaces.count) spaces (\(names.joined(separator: ", "))): "
        + reason
    }
  }

  // MARK: Copying

  /// Runs the copy command for the archives that have not been copied yet.
  private func copy(_ names: [String]) {
    copyRetry = nil
    nextCopies = copyThread == nil ? nil : names
    guard let copyCommand, copyThread == nil, let directory = status.directory else { return }
    let handle = swarm.loop.handle
    let host = LoopBound(self)
    copyThread = WorkerThread(isBackground: true) {
      let result = Result { try copyCommand.copy(names, in: directory) }
      _ = handle.post { _ in host.value?.finishCopy(of: names, result) }
    }
  }

  private func finishCopy(of names: [String], _ result: Result<Void, any Error>) {
    copyThread?.join()
    copyThread = nil
    guard !isStopping.isSet else { return }
    switch result {
    case .success: progress?.copyFailure = nil
    case .failure(let error):
      counters.copyFailures += 1
      copyRetry = (names, swarm.moment.instant + Self.copyRetryInterval)
      progress?.copyFailure = "\(error)"
      swarm.logger.log(.error, "the backup copy command failed", ["reason": "\(error)"])
    }
    nextCopies.map(copy)
  }
}

/// A cancellation flag for threads.
final class StopFlag: Sendable {
  private let flag = Monitor(false)

  var isSet: Bool { flag.read { $0 } }

  func set() { flag.update { $0 = true } }

  /// Blocks until the flag is set, for at most `nanoseconds`.
  func wait(nanoseconds: UInt64) { _ = flag.wait(nanoseconds: nanoseconds) { $0 ? true : nil } }
}

extension BackupScheduler: MetricSource {
  /// The time since the recovery point.
  fileprivate var ageSeconds: UInt64 {
    (progress?.ageMilliseconds(at: SystemClock.wallMilliseconds) ?? 0) / 1_000
  }

  static let metrics: Metrics<BackupScheduler> = [
    "swarmoracle_backup_age_seconds": Metric(
      "Time for which writes have been waiting to be backed up; 0 without backups.",
      \.ageSeconds),
    "swarmoracle_backup_height": Metric(
      "Block height up to which the backups are complete.", \.counters.height),
    "swarmoracle_backup_spaces_missing": Metric(
      "Spaces whose memories the scheduled backups could not include.", \.counters.missingSpaces),
    "swarmoracle_backup_bytes": Metric("Size of the last backup.", \.counters.lastBytes),
    "swarmoracle_backup_duration_nanoseconds": Metric(
      "Duration of the last backup.", \.counters.lastNanoseconds),
    "swarmoracle_backup_bytes_total": Metric(
      "Total size of all backups written.", \.counters.bytes),
    "swarmoracle_backups_total": Metric("Backups completed.", \.counters.completed),
    "swarmoracle_backups_failed_total": Metric(
      "Backups that failed.", \.counters.failed),
    "swarmoracle_backup_copies_failed_total": Metric(
      "Failures of the backup copy command.", \.counters.copyFailures),
  ]
}

extension SwarmHost {
  /// The configuration with the swarm's own schedule of backups.
  fileprivate var backupConfiguration: NodeConfiguration {
    guard let settings = node.swarmRecord?.settings else { return configuration }
    var scheduled = configuration
    scheduled.scheduleBackups(
      everySeconds: Int(settings[.backupEverySeconds]),
      fullSeconds: Int(settings.environment.fullBackupSeconds))
    return scheduled
  }

  /// The age of the oldest write that no backup has; `nil` without scheduled backups.
  package var backupAgeSeconds: UInt64? {
    configuration.settings.backup == nil ? nil : backup?.ageSeconds
  }

  /// The time up to which all writes are in scheduled backups; `nil` before the first.
  package var backedUpMilliseconds: UInt64? { backup?.progress?.coveredMilliseconds }
  /// The error of the last scheduled backup, or of its copy command.
  package var backupFailure: String? { backup?.progress.flatMap { $0.failure ?? $0.copyFailure } }
  package var isCopyingBackups: Bool { backup?.copyThread != nil }

  /// Makes a backup at the operator's request.
  package func backUp(
    _ options: BackupOptions, reply: @escaping (Result<BackupOutcome, any Error>) -> Void
  ) {
    guard let backup else { return reply(.failure(BackupScheduler.closedError)) }
    backup.requestBackup(options, reply: reply)
  }
}
