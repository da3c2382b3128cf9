internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import Primitives
internal import Records
internal import SnapshotCore
internal import Synchronization
internal import Telemetry

/// Creates snapshots of the ledger during execution, and serves them to peers.
///
/// Validators certify only some heights. From each multiple of the interval, the ledger is
/// committed block by block and a read view of each commit is held, until a final header certifies
/// one of them. All nodes choose the same one, so a snapshot can be fetched from all of them in
/// parallel. It is written on a background thread. `SnapshotCadence` skips multiples when the state
/// is large and has changed little.
///
/// Joining by replay is impossible if the chain started from an imported state or the serving
/// node's lanes are pruned. Such a node creates a snapshot immediately if it has none. An erasure
/// makes a *rewrite* due after a delay: a snapshot that shares no file with earlier ones.
final class SnapshotService: Sendable {
  /// Heights after a multiple of the interval that may become the snapshot.
  static let candidatesMax: UInt64 = 16
  /// Two, so that a peer that is downloading the older snapshot can finish.
  static let retainedMax = 2

  /// A box that moves a state from the execution thread to the writer thread.
  ///
  /// Safe: the execution thread never uses it again, and the writer thread takes it once.
  private final class Transfer: @unchecked Sendable {
    var source: SnapshotExport.Source?

    init(_ source: SnapshotExport.Source) {
      self.source = source
    }
  }

  /// A snapshot that is served.
  struct ServedSnapshot {
    let height: UInt64
    let files: StoredSnapshot
    /// The cut of the snapshot's block; empty while unknown.
    var cut = Frontier()
  }

  struct State {
    var served: [ServedSnapshot] = []
    /// Called whenever the oldest snapshot's cut changes.
    var onCut: (@Sendable (Frontier) -> Void)?
    var onCorruption: (@Sendable (LedgerCorruption) -> Void)?
    /// Ledger corruption found before a listener was set.
    var corruption: LedgerCorruption?
    var isWriting = false
    /// The lowest candidate height, and the height of the most recently started snapshot.
    var pinnedHeights: (candidate: UInt64?, written: UInt64) = (nil, 0)
    /// Whether a due snapshot failed, which makes the next multiple due.
    var hasFailed = false
    /// Whether a served part was corrupt: the next snapshot is then due, and shares no file.
    var isCorrupt = false
    /// The block time before which no rewrite is due, in case the last snapshot fails.
    var rewriteRetryMilliseconds: UInt64 = 0
    var thread: WorkerThread?
    var statistics = SnapshotStatistics()
  }

  let paths: SwarmPaths
  private let ledgerDirectory: String
  private let chain: ChainID
  /// Heights between two snapshots.
  private let interval: UInt64
  /// Whether to create the first snapshot without waiting for the interval.
  private let needsInitialSnapshot: Bool
  /// The time from an erasure to its rewrite.
  private let rewriteDelayMilliseconds: UInt64
  let logger: Logger
  /// Opens the live rows, which have the texts of answers.
  let openTexts: @Sendable () throws -> Reader
  let state = Lock(State())
  let isStopping = Atomic(false)

  /// Loads the snapshots of an earlier run, skipping unreadable ones.
  init(
    _ paths: SwarmPaths, ledgerDirectory: String, chain: ChainID, interval: UInt64,
    needsInitialSnapshot: Bool = false, rewriteDelayMilliseconds: UInt64 = 0, _ logger: Logger,
    openTexts: @escaping @Sendable () throws -> Reader
  ) {
    precondition(
      interval >= 2 * SnapshotService.candidatesMax, "a snapshot at every \(interval) blocks")
    self.interval = interval
    self.needsInitialSnapshot = needsInitialSnapshot
    self.rewriteDelayMilliseconds = rewriteDelayMilliseconds
    self.paths = paths
    self.ledgerDirectory = ledgerDirectory
    self.chain = chain
    self.logger = logger
    self.openTexts = openTexts
    let completeHeights = paths.heightsServed
    // A crash may have left a partial snapshot.
    clear { $0 == InitialState.height ? !completeHeights.isEmpty : !completeHeights.contains($0) }
    for height in completeHeights {
      do {
        let served = try read(height)
        state.withLock { $0.served.append(served) }
      } catch {
        logger.log(
          .warning, "cannot serve a snapshot", ["height": "\(height)", "reason": "\(error)"])
      }
    }
  }

  // MARK: Scheduling, on the execution thread

  /// The states that may become the next snapshot.
  struct Candidates {
    fileprivate var sources: [SnapshotExport.Source] = []
    /// The candidate that a header certifies.
    fileprivate var certifiedSource: SnapshotExport.Source?
    /// The exclusive upper bound on candidate heights.
    fileprivate var end: UInt64 = 0
    fileprivate var schedule = SnapshotCadence()

    /// The height whose root a snapshot waits to have certified.
    var uncertifiedHeight: UInt64? { sources.first?.height }
  }

  /// Whether a state may become a snapshot, so that its rows must be committed.
  func isCandidate(_ ledger: borrowing Ledger, _ candidates: Candidates) -> Bool {
    ledger.height.isMultiple(of: interval) || ledger.height < candidates.end || isDueAtOnce(ledger)
  }

  /// Returns how many of the blocks after `height` may share a commit.
  func batchSize(after height: UInt64, count: Int, _ candidates: Candidates) -> Int {
    let next = height + 1
    if isInitialSnapshotDue || next < candidates.end { return 1 }
    let offset = next % interval
    if next >= interval, offset < SnapshotService.candidatesMax { return 1 }
    return Int(min(UInt64(count), interval - offset))
  }

  /// Updates the candidates after a commit of `blocks`, the last of which produced `ledger`.
  func committed(
    _ blocks: some Sequence<Block>, _ ledger: Ledger, _ reads: LedgerReads,
    _ handovers: HandoverHistory, _ candidates: inout Candidates
  ) {
    defer {
      let lowest = (candidates.certifiedSource ?? candidates.sources.first)?.height
      state.withLock { $0.pinnedHeights.candidate = lowest }
    }
    do {
      for block in blocks {
        try chooseCertified(block.header, &candidates)
        let height = block.header.height
        if height.isMultiple(of: interval) {
          // A ledger that is being rebuilt passes existing snapshots whose cuts it did not know.
          try findCuts(in: reads, from: height - interval)
          begin(height, ledger, &candidates)
        } else if isDueAtOnce(ledger), candidates.sources.isEmpty {
          begin(height, ledger, &candidates)
        }
        // No candidate was certified.
        if height >= candidates.end, haveExpired(height, candidates) {
          candidates.sources = []
          state.withLock { $0.hasFailed = true }
        }
        guard height < candidates.end else { continue }
        let view = try LedgerReadView(
          directory: ledgerDirectory, chain: chain, tables: Ledger.schemas)
        if let view, view.executed.height == height {
          candidates.sources.append(.init(view, ledger))
        }
      }
      try write(reads, handovers, &candidates)
    } catch {
      candidates = Candidates()
      state.withLock { $0.statistics.recordFailure(error) }
      logger.log(.error, "cannot create a snapshot", ["reason": "\(error)"])
    }
  }

  /// Decides whether a snapshot is due at a multiple of the interval, which is committed alone. A
  /// ledger that is being rebuilt revisits heights that already have snapshots.
  private func begin(_ height: UInt64, _ ledger: Ledger, _ candidates: inout Candidates) {
    guard candidates.certifiedSource == nil, !isWriting else { return }
    let newest = latestHeight ?? 0
    guard height > newest else { return }
    let hasFailed = state.withLock { state -> Bool in
      defer { state.hasFailed = false }
      return state.hasFailed || state.isCorrupt
    }
    // Remaining candidates were never certified, which also counts as a failure.
    if hasFailed || !candidates.sources.isEmpty { candidates.schedule = SnapshotCadence() }
    candidates.sources = []
    let isDue = candidates.schedule.isDue(
      height / interval, rows: UInt64(ledger.rowCount), operations: ledger.operationCount)
    candidates.end = isDue || isDueAtOnce(ledger) ? height + SnapshotService.candidatesMax : 0
  }

  /// Whether a snapshot is due without waiting for a multiple of the interval.
  private func isDueAtOnce(_ ledger: borrowing Ledger) -> Bool {
    isInitialSnapshotDue || isRewriteDue(for: ledger.summary.erasures, at: ledger.timestamp)
  }

  /// Whether a block at this time would begin a rewrite. Callable on any thread.
  func isRewriteDue(for erasures: Erasures, at milliseconds: UInt64) -> Bool {
    guard !erasures.isEmpty else { return false }
    let (newest, mayBegin) = state.withLock {
      ($0.served.last?.files, !$0.isWriting && $0.rewriteRetryMilliseconds <= milliseconds)
    }
    return mayBegin && needsNewBase(newest, for: erasures, at: milliseconds)
  }

  /// Whether a snapshot's files have texts whose erasure is past the delay.
  func needsNewBase(_ snapshot: StoredSnapshot?, for erasures: Erasures, at milliseconds: UInt64)
    -> Bool
  {
    let cutoff = milliseconds - min(milliseconds, rewriteDelayMilliseconds)
    return erasures.latestTime(notAfter: cutoff) ?? 0 > snapshot?.baseMilliseconds ?? 0
  }

  /// True if one is needed, none exists or is being written, and none has failed in this run.
  private var isInitialSnapshotDue: Bool {
    needsInitialSnapshot
      && state.withLock { $0.served.isEmpty && !$0.isWriting && $0.statistics.failures == 0 }
  }

  /// Whether a snapshot is being written.
  var isWriting: Bool { state.withLock { $0.isWriting } }

  /// The height whose texts the live tables must keep for a snapshot, if there is one.
  var pinnedHeight: UInt64? {
    state.withLock { $0.isWriting ? $0.pinnedHeights.written : $0.pinnedHeights.candidate }
  }

  /// Whether the candidates are too old to be certified: a header lags execution by at most the
  /// length of a proof.
  private func haveExpired(_ height: UInt64, _ candidates: Candidates) -> Bool {
    guard let last = candidates.sources.last else { return false }
    return height > last.height + UInt64(SnapshotLimits.linksMax)
  }

  private func chooseCertified(_ header: BlockHeader, _ candidates: inout Candidates) throws {
    guard
      let source = candidates.sources.first(where: { $0.height == header.executedHeight })
    else { return }
    candidates.sources = []
    candidates.end = 0
    candidates.certifiedSource = source
  }

  /// Starts writing the chosen state once a header above it has its own finalization certificate.
  private func write(
    _ reads: LedgerReads, _ handovers: HandoverHistory, _ candidates: inout Candidates
  ) throws {
    guard let source = candidates.certifiedSource else { return }
    let height = source.height
    guard let proof = try SnapshotProof(height: height, in: reads, handovers) else {
      let tip = try reads.tip()?.height ?? height
      if tip > height + UInt64(SnapshotLimits.linksMax) {
        candidates.certifiedSource = nil
        state.withLock { $0.hasFailed = true }
      }
      return
    }
    candidates.certifiedSource = nil
    let transfer = Transfer(source)
    let previous = state.withLock { state -> WorkerThread? in
      state.isWriting = true
      state.pinnedHeights.written = height
      state.rewriteRetryMilliseconds =
        proof.block.header.timestamp + min(rewriteDelayMilliseconds, 3_600_000)
      defer { state.thread = nil }
      return state.thread
    }
    previous?.join()
    let thread = WorkerThread(isBackground: true) { [self] in
      if let source = transfer.source {
        transfer.source = nil
        write(source, proof)
      }
      state.withLock { $0.isWriting = false }
    }
    state.withLock { $0.thread = thread }
  }
}

extension SnapshotService: MetricSource {
  static let metrics: Metrics<SnapshotService> = [
    "swarmoracle_snapshot_height": Metric(
      "Height of the latest snapshot that this node serves; 0 if there is none."
    ) { $0.latestHeight ?? 0 },
    "swarmoracle_snapshot_in_progress": Metric(
      "Whether a snapshot is being written: 1 or 0."
    ) { $0.isWriting ? 1 : 0 },
    "swarmoracle_snapshots_written_total": Metric("Snapshots written.", \.statistics.written),
    "swarmoracle_snapshot_rows_written_total": Metric(
      "Rows written to snapshots.", \.statistics.rowsWritten),
    "swarmoracle_snapshots_failed_total": Metric(
      "Snapshots that could not be created or written.", \.statistics.failures),
    "swarmoracle_snapshot_manifests_served_total": Metric(
      "Snapshot manifests served to joining peers.", \.statistics.manifests),
    "swarmoracle_snapshot_parts_served_total": Metric(
      "Snapshot parts served to joining peers.", \.statistics.parts),
    "swarmoracle_snapshot_served_bytes_total": Metric(
      "Size of the snapshot manifests and parts served.", \.statistics.bytes),
    "swarmoracle_snapshot_requests_unserved_total": Metric(
      "Requests for a snapshot or part that this node does not have.", \.statistics.misses),
  ]
}
