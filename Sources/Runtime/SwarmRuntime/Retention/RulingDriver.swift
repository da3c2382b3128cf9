internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import NodeCore
internal import Primitives
internal import Reactor
internal import Records
internal import SwarmState

/// The driver that writes the ledger's refusals into the live tables, a page at a time.
///
/// ```
/// block is executed ─► its report is held ─► pages are read, applied, durable ─► report
/// ```
///
/// A `final` response, a height in a token, `settled` and the events of a block all follow from its
/// report, so none precedes its rulings. A block without refusals or rivals is reported at once.
/// Confined to the loop thread.
final class RulingDriver {
  private enum Stage { case idle, reading, applying }

  /// The longest that a report is held, since consensus waits for it too.
  private static let holdTimeout = TimeSpan.seconds(10)
  private static let retryNanoseconds: UInt64 = 10_000_000
  /// The pages with the same rivals after which these wait for the next tick.
  private static let repeatsMax = 4

  private unowned let swarm: SwarmHost
  private var held: [(report: ExecutionWorker.Report, since: Instant)] = []
  private var stage = Stage.idle
  /// The position of the last refusal applied; `nil` if it is the stored one.
  private var cursor: ChangeCursor?
  /// The last height that may have a refusal.
  private var refusalHeight: UInt64 = 0
  /// Whether the live tables have lacked executed operations, so that pages must be repeated.
  private var isProvisional = false
  private var lastRivals: (list: [Rival], repeats: Int) = ([], 0)

  init(of swarm: SwarmHost) { self.swarm = swarm }

  /// Whether a page is being read or applied.
  var isBusy: Bool { stage != .idle }

  /// Passes a report of the execution thread to the host, in order and after its rulings.
  func receive(_ report: ExecutionWorker.Report) {
    held.append((report, swarm.now))
    advance()
  }

  /// Continues after a storage batch has become durable.
  func batchBecameDurable() {
    if stage == .applying || !held.isEmpty { advance() }
  }

  /// Looks for rivals that are due without a block.
  func tick() {
    lastRivals.repeats = 0
    advance()
  }

  private func advance() {
    guard swarm.isRunning else { return }
    if stage == .applying, swarm.withMachine(\.areRulingsDurable) { stage = .idle }
    repeatPagesIfOperationsHaveArrived()
    while swarm.isRunning, let (report, since) = held.first,
      isRuled(report) || since + Self.holdTimeout <= swarm.now
    {
      held.removeFirst()
      swarm.perform(report)
    }
    if swarm.isRunning, swarm.retention.canApplyPage { readPage() }
  }

  /// Operations return after a repair, or wait for their protocol version. Pages cannot wait for
  /// them, since they may never come.
  private var lacksOperations: Bool {
    swarm.withMachine { machine in machine.tables.hasPostponed ? true : !machine.hasExecutedBundles
    }
  }

  private func repeatPagesIfOperationsHaveArrived() {
    guard !lacksOperations else {
      isProvisional = true
      return
    }
    guard isProvisional, stage == .idle else { return }
    isProvisional = false
    cursor = nil
    refusalHeight = max(refusalHeight, swarm.finality.executed.height)
  }

  private var position: ChangeCursor {
    cursor
      ?? ChangeCursor(on: swarm.setup.chain, from: swarm.withMachine(\.tables.nextRulingHeight))
  }

  private func lacksRefusals(through height: UInt64) -> Bool {
    height > 0 && position.height <= height
  }

  private func isRuled(_ report: ExecutionWorker.Report) -> Bool {
    guard case .executed(let blocks) = report else { return true }
    refusalHeight = max(refusalHeight, blocks.summary.lastRefusalHeight)
    guard stage == .idle, !lacksRefusals(through: refusalHeight) else { return false }
    return dueRivals(blocks.cut, blocks.summary, limit: 1).isEmpty
  }

  private func dueRivals(_ cut: Frontier, _ summary: FinalSummary, limit: Int) -> [Rival] {
    guard lastRivals.repeats < Self.repeatsMax else { return [] }
    return swarm.withMachine { $0.tables.dueRivals(below: cut, summary.questions, limit: limit) }
  }

  private func readPage() {
    let rivals =
      if case .executed(let blocks)? = held.first?.report {
        dueRivals(blocks.cut, blocks.summary, limit: RulingPage.slotsMax)
      } else {
        dueRivals(swarm.finality.cut, swarm.finality.summary, limit: RulingPage.slotsMax)
      }
    guard lacksRefusals(through: refusalHeight) || !rivals.isEmpty else { return }
    let isRepeat = !rivals.isEmpty && rivals == lastRivals.list
    lastRivals = (rivals, isRepeat ? lastRivals.repeats + 1 : 0)
    stage = .reading
    let start = position
    swarm.readFlushed { [weak self] result in
      // A failed read is repeated, and the host repairs a corrupt file.
      self?.apply(try? result.get())
    } _: { ledger, live in
      try RulingPage.read(after: start, rivals, ledger, live)
    }
  }

  private func apply(_ result: RulingPage?) {
    guard swarm.isRunning, swarm.retention.rulings === self else { return }
    guard var page = result?.page else {
      stage = .idle
      swarm.loop.schedule(at: swarm.loop.now() + Self.retryNanoseconds) { [weak swarm] in
        swarm?.retention.rulings.advance()
      }
      return
    }
    isProvisional = isProvisional || lacksOperations
    page.isProvisional = isProvisional
    cursor = result?.next
    stage = .applying
    swarm.step(.syncAwaited)
    swarm.step(.expired(page))
  }
}

/// The rulings on some rivals and on the next refusals of the ledger.
struct RulingPage {
  /// The limit on the refusals of a page, and on its rivals.
  static let slotsMax = 512

  let page: ExpiryPage
  let next: ChangeCursor
  let hasRefusals: Bool

  /// Reads a page from one snapshot of the ledger. It blocks.
  static func read(
    after cursor: ChangeCursor, _ rivals: [Rival], _ ledger: LedgerReader, _ live: Reader
  ) throws -> RulingPage {
    // Safe: the ledger calls the closure on this thread, before it returns.
    nonisolated(unsafe) let live = live
    return try ledger.read { reads in
      let feed = try reads.changes(
        after: cursor, in: [Ledger.refusedSchema.number], limit: Self.slotsMax)
      let reader = RulingReader(ledger: reads.read, live: live.row) {
        try live.complete(
          $0, of: LiveTables.answerSchema, archive: LiveTables.displacedAnswerSchema)
      }
      let page = try reader.page(
        refusals: feed.changes.map(\.value), rivals: rivals, nextHeight: feed.next.height)
      return RulingPage(page: page, next: feed.next, hasRefusals: !feed.changes.isEmpty)
    }
  }
}
