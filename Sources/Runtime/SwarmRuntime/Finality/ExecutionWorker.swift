internal import BFTCore
internal import CoreKit
internal import ExecutionCore
internal import LaneStorage
internal import NodeCore
internal import Platform
internal import Records
internal import Synchronization

/// Executes final blocks and reads stored ones, on a thread of its own.
final class ExecutionWorker: Sendable {
  /// What the loop asks for.
  enum Job: Sendable {
    /// Blocks to execute after all earlier ones.
    case execute([FinalizedBlock])
    /// The certificate by which an epoch was handed over.
    case handover(Certificate)
    /// Something that needs the ledger as it is between two batches of blocks.
    case look(@Sendable (borrowing ExecutionState) -> Void)
    /// A file of the tree over the rows was written.
    case takeUpTree
  }

  /// What is handed to the loop.
  enum Report: Sendable {
    /// Blocks were executed, and are durable with what they led to; the events are for whoever
    /// follows the ledger.
    case executed([ExecutionReport], events: [FinalEvent])
    /// What readers ask for most is no more what was told last.
    case summary(FinalSummary)
    /// The earliest epoch whose end no quorum has confirmed, if there is one.
    case unconfirmed(EpochEnd?)
    /// The oldest snapshot that is served has this cut.
    case snapshotKept(Frontier)
    /// The log holds another version of a bundle than the final one; reads go on.
    case contradicted(Contradiction)
    /// The ledger on the disk is not what was written.
    case damaged(LedgerDamage)
    /// Execution has stopped, and why.
    case failed(String)
  }

  /// Reads that may wait; more are dropped, since peers ask again.
  static let readsMax = 256

  private struct Queue {
    var jobs: [Job] = []
    var reads = 0
    var isStopped = false
  }

  private let queue = Monitor(Queue())
  private let state: Mutex<ExecutionState>

  private let onDamage: @Sendable (StorageDamage) -> Void

  /// Takes what it works on; `onDamage` hears of damage to the lanes, whose owner repairs them.
  init(
    _ state: sending ExecutionState, onDamage: @escaping @Sendable (StorageDamage) -> Void
  ) {
    self.state = Mutex(state)
    self.onDamage = onDamage
  }

  /// Hands over a job; false when it is a read and too many wait.
  func submit(_ job: Job) -> Bool {
    queue.update { queue in
      switch job {
      case .execute, .handover, .takeUpTree: break
      case .look:
        guard queue.reads < ExecutionWorker.readsMax else { return false }
        queue.reads += 1
      }
      queue.jobs.append(job)
      return true
    }
  }

  /// Ends `run` once what waits is done, but for blocks: the next start executes them, and they may
  /// take longer than whoever ends the node is ready to wait.
  func stop() { queue.update { $0.isStopped = true } }

  /// Closes the database, after `run` has returned.
  func close() throws {
    try state.withLock { try $0.close() }
  }

  /// Works until `stop`; the body of the worker's thread.
  func run(reporting report: @Sendable (Report) -> Void) {
    _ = submit(.takeUpTree)
    while true {
      let jobs: [Job] = queue.wait { queue in
        guard !queue.jobs.isEmpty || queue.isStopped else { return nil }
        defer {
          queue.jobs = []
          queue.reads = 0
        }
        return queue.jobs
      }
      if jobs.isEmpty { return }
      do {
        try state.withLock { state in
          for job in jobs { try perform(job, &state, report) }
        }
      } catch {
        if let damage = LedgerDamage(error) { return report(.damaged(damage)) }
        // The swarm is then closed and its log repaired, instead of failing at it again.
        if let damage = StorageDamage(error) { return onDamage(damage) }
        return report(.failed("\(error)"))
      }
    }
  }

  private func perform(
    _ job: Job, _ state: inout ExecutionState, _ report: @Sendable (Report) -> Void
  ) throws {
    switch job {
    case .execute(let blocks):
      var start = 0
      while start < blocks.count, !queue.read({ $0.isStopped }) {
        let end = start + state.batch(blocks.count - start)
        guard state.contradiction == nil else { return }
        let executed = try state.execute(blocks[start..<end])
        // First, so that whoever hears that a write is final reads what it led to.
        if let summary = state.takeNewSummary() { report(.summary(summary)) }
        report(.executed(executed, events: state.news.events))
        if executed.contains(where: { $0.nextValidators != nil }) {
          report(.unconfirmed(try state.unconfirmed()))
        }
        if let found = state.contradiction { return report(.contradicted(found)) }
        start += executed.count
      }
    case .handover(let certificate):
      try state.store(handover: certificate)
      report(.unconfirmed(try state.unconfirmed()))
    case .look(let body): body(state)
    case .takeUpTree:
      try state.takeUpTree { [weak self] in _ = self?.submit(.takeUpTree) }
      if let summary = state.takeNewSummary() { report(.summary(summary)) }
    }
  }
}
