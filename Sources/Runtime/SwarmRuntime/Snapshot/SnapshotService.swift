internal import LaneStorage
internal import ExecutionCore
internal import LedgerStorage
internal import Platform
internal import Primitives
internal import Records
internal import SnapshotCore
internal import Synchronization
internal import Telemetry

/// Makes snapshots of the ledger while it is executed, and answers those who fetch them.
///
/// Validators vouch for some heights only. From every multiple of the interval on, the ledger is
/// committed block by block and each of the moments is held, until a final header vouches for one
/// of them: the same one at every node, so that a snapshot can be fetched from all of them at once.
/// It is written on a thread of its own. `SnapshotCadence` leaves out multiples when the state is
/// large and little has happened.
///
/// Nobody can join by replay where a chain began with a state, or from a node whose lanes lack
/// their beginning: such a node makes a snapshot at once if it has none.
final class SnapshotService: Sendable {
  /// Heights after a multiple of the interval that may become the snapshot.
  static let candidatesMax: UInt64 = 16
  /// Snapshots that are kept: who fetches the older one can end.
  static let keptMax = 2

  /// A moment on its way from the thread that executes to the one that writes.
  ///
  /// Safe: the first hands it over and forgets it; the second takes it once.
  private final class Handover: @unchecked Sendable {
    var moment: SnapshotExport.Source?

    init(_ moment: SnapshotExport.Source) {
      self.moment = moment
    }
  }

  /// A snapshot that is served.
  struct Served {
    let height: UInt64
    let files: StoredSnapshot
    /// How far every lane was below its block's cut; nothing while that is not known.
    var cut = Frontier()
  }

  struct State {
    var served: [Served] = []
    /// Told of the cut of the oldest one whenever that changes.
    var onCut: (@Sendable (Frontier) -> Void)?
    /// Told of damage to the ledger.
    var onDamage: (@Sendable (LedgerDamage) -> Void)?
    /// What was found of it before anybody listened.
    var damage: LedgerDamage?
    var isWriting = false
    /// The lowest height that may become a snapshot, and the one that was last begun.
    var heldHeights: (candidate: UInt64?, written: UInt64) = (nil, 0)
    /// Whether one that was due was not made: the next multiple is due then.
    var hasFailed = false
    /// Whether a served part was corrupt: the next snapshot is then due, and shares no file.
    var isCorrupt = false
    var thread: WorkerThread?
    var statistics = SnapshotStatistics()
  }

  let paths: SwarmPaths
  private let ledgerDirectory: String
  private let chain: ChainID
  /// Heights between two snapshots.
  private let interval: UInt64
  /// Whether a first one is not to wait for the interval.
  private let isFirstWanted: Bool
  let logger: Logger
  /// Opens the live rows, which have the texts of answers.
  let openTexts: @Sendable () throws -> Reader
  let state = Mutex(State())
  let isStopping = Atomic(false)

  /// Takes over what an earlier run has written; what cannot be read of it is not served.
  init(
    _ paths: SwarmPaths, ledgerDirectory: String, chain: ChainID, interval: UInt64,
    isFirstWanted: Bool = false, _ logger: Logger,
    openTexts: @escaping @Sendable () throws -> Reader
  ) {
    precondition(
      interval >= 2 * SnapshotService.candidatesMax, "a snapshot at every \(interval) blocks")
    self.interval = interval
    self.isFirstWanted = isFirstWanted
    self.paths = paths
    self.ledgerDirectory = ledgerDirectory
    self.chain = chain
    self.logger = logger
    self.openTexts = openTexts
    let whole = paths.heightsServed
    // A node that was killed leaves what it had of the next one.
    clear { !whole.contains($0) }
    for height in whole {
      do {
        let served = try read(height)
        state.withLock { $0.served.append(served) }
      } catch {
        logger.log(
          .warning, "cannot serve a snapshot", ["height": "\(height)", "reason": "\(error)"])
      }
    }
  }

  // MARK: Deciding, on the thread that executes

  /// The moments that may become the next snapshot.
  struct Candidates {
    fileprivate var moments: [SnapshotExport.Source] = []
    /// The candidate that a header vouches for.
    fileprivate var chosen: SnapshotExport.Source?
    /// The height below which the next moments may become one.
    fileprivate var end: UInt64 = 0
    fileprivate var rhythm = SnapshotCadence()

    /// The height whose root a snapshot waits to have certified.
    var uncertified: UInt64? { moments.first?.height }
  }

  /// Whether the state at a height may become a snapshot, so that its rows must be committed.
  func isCandidate(_ height: UInt64, _ candidates: Candidates) -> Bool {
    height.isMultiple(of: interval) || height < candidates.end || isFirstMissing
  }

  /// How many of the blocks after a height may be committed at once.
  func batch(after height: UInt64, count: Int) -> Int {
    if isFirstMissing { return 1 }
    let next = height + 1
    let offset = next % interval
    if next >= interval, offset < SnapshotService.candidatesMax { return 1 }
    return Int(min(UInt64(count), interval - offset))
  }

  /// Takes note of blocks that were committed, the last of which led to `ledger`.
  func committed(
    _ blocks: some Sequence<Block>, _ ledger: Ledger, _ reads: LedgerReads,
    _ handovers: HandoverHistory, _ candidates: inout Candidates
  ) {
    defer {
      let lowest = (candidates.chosen ?? candidates.moments.first)?.height
      state.withLock { $0.heldHeights.candidate = lowest }
    }
    do {
      for block in blocks {
        try vouch(block.header, &candidates)
        let height = block.header.height
        if height.isMultiple(of: interval) {
          // A ledger that is made anew comes by snapshots whose cuts it did not know.
          try findCuts(in: reads, from: height - interval)
          begin(height, ledger, &candidates)
        } else if isFirstMissing, candidates.moments.isEmpty {
          begin(height, ledger, &candidates)
        }
        // What was held was not vouched for.
        if height >= candidates.end, isOver(height, candidates) {
          candidates.moments = []
          state.withLock { $0.hasFailed = true }
        }
        guard height < candidates.end else { continue }
        let moment = try LedgerReadView(
          directory: ledgerDirectory, chain: chain, tables: Ledger.schemas)
        if let moment, moment.executed.height == height {
          candidates.moments.append(.init(moment, ledger))
        }
      }
      let form: HandoverLinks = ledger.activeVersions > ProtocolVersion.initial ? .changes : .epochs
      try write(reads, handovers, form, &candidates)
    } catch {
      candidates = Candidates()
      state.withLock { $0.statistics.noteFailure(error) }
      logger.log(.error, "cannot create a snapshot", ["reason": "\(error)"])
    }
  }

  /// Decides at a multiple of the interval, which is committed by itself. A ledger that is made
  /// anew comes by heights again whose snapshots are served.
  private func begin(_ height: UInt64, _ ledger: Ledger, _ candidates: inout Candidates) {
    guard candidates.chosen == nil, !isWriting, height > newest ?? 0 else { return }
    let hasFailed = state.withLock { state -> Bool in
      defer { state.hasFailed = false }
      return state.hasFailed || state.isCorrupt
    }
    // What is held still was not vouched for either.
    if hasFailed || !candidates.moments.isEmpty { candidates.rhythm = SnapshotCadence() }
    candidates.moments = []
    let isDue = candidates.rhythm.isDue(
      height / interval, rows: UInt64(ledger.rowCount), operations: ledger.operationCount)
    candidates.end = isDue || isFirstMissing ? height + SnapshotService.candidatesMax : 0
  }

  /// Whether a first snapshot is due: none is here or on its way, and none has failed in this run.
  private var isFirstMissing: Bool {
    isFirstWanted
      && state.withLock { $0.served.isEmpty && !$0.isWriting && $0.statistics.failures == 0 }
  }

  /// Whether a snapshot is being written.
  var isWriting: Bool { state.withLock { $0.isWriting } }

  /// The height whose texts the live tables must keep for a snapshot, if there is one.
  var heldHeight: UInt64? {
    state.withLock { $0.isWriting ? $0.heldHeights.written : $0.heldHeights.candidate }
  }

  /// Headers lag behind execution by no more than what may stand between a state and its proof.
  private func isOver(_ height: UInt64, _ candidates: Candidates) -> Bool {
    guard let last = candidates.moments.last else { return false }
    return height > last.height + UInt64(SnapshotLimits.linksMax)
  }

  private func vouch(_ header: BlockHeader, _ candidates: inout Candidates) throws {
    guard
      let moment = candidates.moments.first(where: { $0.height == header.executedHeight })
    else { return }
    candidates.moments = []
    candidates.end = 0
    candidates.chosen = moment
  }

  /// Begins to write the chosen moment once a quorum has finalized a header above it by itself.
  private func write(
    _ reads: LedgerReads, _ handovers: HandoverHistory, _ form: HandoverLinks,
    _ candidates: inout Candidates
  ) throws {
    guard let moment = candidates.chosen else { return }
    let height = moment.height
    guard let proof = try SnapshotProof(height: height, in: reads, handovers, form) else {
      let tip = try reads.tip()?.height ?? height
      if tip > height + UInt64(SnapshotLimits.linksMax) {
        candidates.chosen = nil
        state.withLock { $0.hasFailed = true }
      }
      return
    }
    candidates.chosen = nil
    let handover = Handover(moment)
    let previous = state.withLock { state -> WorkerThread? in
      state.isWriting = true
      state.heldHeights.written = height
      defer { state.thread = nil }
      return state.thread
    }
    previous?.join()
    let thread = WorkerThread(isBackground: true) { [self] in
      if let moment = handover.moment {
        handover.moment = nil
        write(moment, proof)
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
    ) { $0.newest ?? 0 },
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
      "Requests for a snapshot or part that this node does not have.", \.statistics.nothings),
  ]
}
