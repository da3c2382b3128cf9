internal import SwarmBackend
internal import Archives
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import NodeCore
internal import Platform
internal import Primitives
internal import Reactor
internal import Records
internal import ServiceKit
internal import Telemetry

/// Has archives made of what is final: as often as the settings say, and when the operator asks.
///
/// ```
/// every second: due or asked for? ─► thread: makes an archive ─┬─► book, answers
///                                                              └─► thread: has it copied
/// ```
final class BackupScheduler {
  typealias Outcome = BackupOutcome

  /// What was done in this run of the node.
  struct Counters {
    var made: UInt64 = 0
    var failed: UInt64 = 0
    var bytes: UInt64 = 0
    var copyFailures: UInt64 = 0
    /// The last one made.
    var lastBytes: UInt64 = 0
    var lastNanoseconds: UInt64 = 0
    /// The height that archives have.
    var height: UInt64 = 0
    /// The spaces that the last scheduled archive could not include.
    var missingSpaces: UInt64 = 0
  }

  private struct PendingBackup {
    let order: BackupOrder
    let reply: (Result<Outcome, any Error>) -> Void
  }

  private static let lookNanoseconds: UInt64 = 1_000_000_000
  private static let finalityTimeout = TimeSpan.seconds(5)

  unowned let swarm: SwarmHost
  var node: any SwarmNode { swarm.node }
  private(set) var counters = Counters()
  /// How archives stand; `nil` when the settings ask for none.
  private var book: BackupProgress?
  private let program: BackupProgram?
  private var timer: TimerToken?
  /// What operators wait for, the one that is under way first.
  private var errands: [PendingBackup] = []
  private var maker: WorkerThread?
  private var copier: WorkerThread?
  /// Whether an archive is under way, from the look at the cluster's setting to its result.
  private var isMaking = false
  /// Which spaces the scheduled archives lack and why, if they lack any.
  private(set) var incompleteness: String?
  private(set) var status = BackupStatus()
  let isStopping = StopFlag()

  init(of swarm: SwarmHost) {
    self.swarm = swarm
    let configuration = swarm.backupConfiguration
    let settings = configuration.settings.backup
    program = settings?.command.map {
      BackupProgram(Files.resolve($0, in: configuration.directory))
    }
    guard let settings else { return }
    status.directory = Files.resolve(settings.directory, in: configuration.directory)
    status.intervalSeconds = settings.everySeconds
    book = BackupProgress(everySeconds: settings.everySeconds, at: SystemClock.wallMilliseconds)
    let timer = swarm.loop.makeTimer { [weak self] in self?.look() }
    // A restored chain cannot be backed up before its first snapshot is certified.
    let delay = swarm.setup.base == nil ? .zero : BackupScheduler.finalityTimeout
    swarm.loop.arm(timer, at: swarm.loop.now() + delay.nanoseconds)
    self.timer = timer
  }

  private func look() {
    if let timer {
      swarm.loop.arm(timer, at: swarm.loop.now() + BackupScheduler.lookNanoseconds)
    }
    guard !isMaking, !isStopping.isSet else { return }
    let now = SystemClock.wallMilliseconds
    if book != nil, let seconds = node.swarmRecord?.settings[.backupEverySeconds],
      Int(seconds) != status.intervalSeconds
    {
      status.intervalSeconds = Int(seconds)
      book = BackupProgress(everySeconds: Int(seconds), at: now)
    }
    if let errand = errands.first {
      begin(errand.order, at: now)
    } else if book?.isDue(at: now) ?? false {
      begin(nil, at: now)
    }
  }

  /// Makes an archive once what this node has now is final, and the one under way is done. Where
  /// finality has stopped, it archives what is final.
  func make(_ order: BackupOrder, reply: @escaping (Result<Outcome, any Error>) -> Void) {
    let heads = swarm.durableHeads.entries.map(\.value)
    let isFinal = { [unowned swarm] in
      heads.allSatisfy { swarm.machine.finality?.executed($0.lane) ?? .max >= $0.number }
    }
    let enqueue = { [weak self] in
      guard let self, !isStopping.isSet else { return reply(.failure(BackupScheduler.closed)) }
      errands.append(PendingBackup(order: order, reply: reply))
      look()
    }
    if isFinal() { return enqueue() }
    swarm.wait(for: .level, until: swarm.moment.instant + BackupScheduler.finalityTimeout) {
      isFinal() ? () : nil
    } completion: { _ in
      enqueue()
    }
  }

  /// Why an operator should look at the archives, if that is so.
  var lateness: String? { book?.lateness(at: SystemClock.wallMilliseconds) }

  fileprivate static let closed = ArchiveLack("the swarm is closed: retry")

  /// Gives up what is under way, and returns the function that waits for the threads.
  func stop() -> @Sendable () -> Void {
    isStopping.set()
    if let timer { swarm.loop.cancel(timer) }
    timer = nil
    program?.stop()
    for errand in errands { errand.reply(.failure(BackupScheduler.closed)) }
    errands = []
    return { [maker, copier] in
      maker?.join()
      copier?.join()
    }
  }

  // MARK: Making

  private func begin(_ order: BackupOrder?, at now: UInt64) {
    isMaking = true
    lookUpCluster { [self] cluster in
      if !isStopping.isSet { begin(order, in: cluster, at: now) }
    }
  }

  private func begin(
    _ order: BackupOrder?, in cluster: Result<BackupCluster, ArchiveLack>, at now: UInt64
  ) {
    let start = swarm.loop.now()
    let waiting = swarm.machine.finality?.waitingSince
    let waited = waiting.map { swarm.moment.instant.since($0).nanoseconds / 1_000_000 } ?? 0
    // The thread lets go of it soon: until then each change of the state copies a part of it.
    let state = Monitor(
      Optional(node.ask { $0.control.state }.archived(for: node.swarmRecord?.number)))
    let (configuration, logger, isStopping) = (swarm.backupConfiguration, swarm.logger, isStopping)
    let handle = swarm.loop.handle
    let host = LoopBound(self)
    maker = WorkerThread(isBackground: true) {
      let result = Result {
        try BackupRun(configuration, order, at: now, logger).run(in: cluster.get()) {
          BackupScheduler.encode(state)
        } unless: {
          isStopping.isSet
        }
      }
      _ = handle.post { _ in
        host.value?.take(result, isOrdered: order != nil, begun: (now, start), waited: waited)
      }
    }
  }

  private static func encode(_ state: Monitor<ControlState?>) -> [UInt8]? {
    let taken = state.update { state in
      defer { state = nil }
      return state
    }
    return taken?.snapshotBytes
  }

  private func take(
    _ result: Result<Outcome, any Error>, isOrdered: Bool,
    begun: (milliseconds: UInt64, loop: UInt64), waited: UInt64
  ) {
    maker?.join()
    maker = nil
    isMaking = false
    guard !isStopping.isSet else { return }
    switch result {
    case .success(let outcome):
      note(outcome, nanoseconds: swarm.loop.now() - begun.loop)
      if outcome.isTooYoung, let newest = outcome.newest {
        book?.noteFound(madeMilliseconds: newest.createdMilliseconds)
      } else if !isOrdered {
        book?.noteCovered(at: begun.milliseconds, waitedMilliseconds: waited)
      }
      // An operator's backup into the directory of the scheduled ones counts for them.
      if outcome.isOwnDirectory {
        noteMissing(outcome)
        list(outcome.marks)
      }
      if !isOrdered { copy(outcome.marks.map(\.fileName)) }
    case .failure(let error):
      counters.failed += 1
      if !isOrdered { book?.note(failure: "\(error)", at: begun.milliseconds) }
      swarm.logger.log(.error, "backup failed", ["reason": "\(error)"])
    }
    if isOrdered { errands.removeFirst().reply(result) }
    look()
  }

  private func note(_ outcome: Outcome, nanoseconds: UInt64) {
    counters.height = max(counters.height, outcome.newest?.link.height ?? 0)
    guard let made = outcome.made else { return }
    counters.made += 1
    counters.bytes += made.bytes
    counters.lastBytes = made.bytes
    counters.lastNanoseconds = nanoseconds
    swarm.logger.log(
      .info, "backup completed",
      [
        "file": made.path, "height": "\(made.link.height)", "bytes": "\(made.bytes)",
        "milliseconds": "\(nanoseconds / 1_000_000)",
        "memories": made.inventory.map {
          "\($0.texts) texts, \($0.keys) keys, \($0.lostTexts) texts lost"
        }
          ?? "omitted: the backup is not encrypted; set backupRecipients",
      ])
  }

  private func list(_ marks: [ArchiveSummary]) {
    status.backups = marks.suffix(BackupStatus.listedMax).reversed().map {
      BackupStatus.Backup(
        file: $0.fileName, isFull: $0.isFull, createdMilliseconds: $0.createdMilliseconds,
        height: $0.link.height, bytes: $0.bytes)
    }
  }

  private func noteMissing(_ outcome: Outcome) {
    let spaces = outcome.missingSpaces
    counters.missingSpaces = UInt64(spaces.count)
    incompleteness = outcome.missingReason.map { reason in
      let names = spaces.prefix(3).map { "\($0)" } + (spaces.count > 3 ? ["..."] : [])
      return "backups lack memories of \(spaces.count) spaces (\(names.joined(separator: ", "))): "
        + reason
    }
  }

  // MARK: Copying

  /// Has the operator's program take what it has not taken yet.
  private func copy(_ names: [String]) {
    guard let program, copier == nil, let directory = status.directory else { return }
    let handle = swarm.loop.handle
    let host = LoopBound(self)
    copier = WorkerThread(isBackground: true) {
      let result = Result { try program.take(names, in: directory) }
      _ = handle.post { _ in host.value?.takeCopied(result) }
    }
  }

  private func takeCopied(_ result: Result<Void, any Error>) {
    copier?.join()
    copier = nil
    guard !isStopping.isSet else { return }
    switch result {
    case .success: book?.copyFailure = nil
    case .failure(let error):
      counters.copyFailures += 1
      book?.copyFailure = "\(error)"
      swarm.logger.log(.error, "the backup copy command failed", ["reason": "\(error)"])
    }
  }
}

/// Tells threads that their work is not wanted any more.
final class StopFlag: Sendable {
  private let flag = Monitor(false)

  var isSet: Bool { flag.read { $0 } }

  func set() { flag.update { $0 = true } }

  /// Pauses the calling thread, no longer than until the flag is set.
  func wait(nanoseconds: UInt64) { _ = flag.wait(nanoseconds: nanoseconds) { $0 ? true : nil } }
}

extension BackupScheduler: MetricSource {
  /// For how long things have been written of which no archive has everything, in seconds.
  fileprivate var ageSeconds: UInt64 {
    (book?.ageMilliseconds(at: SystemClock.wallMilliseconds) ?? 0) / 1_000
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
    "swarmoracle_backups_total": Metric("Backups completed.", \.counters.made),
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

  /// Makes a backup at the operator's request.
  package func backUp(
    _ order: BackupOrder, reply: @escaping (Result<BackupOutcome, any Error>) -> Void
  ) {
    guard let backup else { return reply(.failure(BackupScheduler.closed)) }
    backup.make(order, reply: reply)
  }
}
