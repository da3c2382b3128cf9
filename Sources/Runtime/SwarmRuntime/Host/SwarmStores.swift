internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import Primitives
internal import Reactor
internal import VoteStorage

/// The files and worker threads of a swarm, from one opening to the next closing.
final class SwarmStores: Sendable {
  let inbox: SwarmInbox
  let storage: SwarmStorage
  let verifier: BundleVerifier
  let journal: VoteJournal
  let finalityVerifier: FinalityVerifierWorker
  let worker: ExecutionWorker
  /// Reads the ledger concurrently with the execution thread.
  let reader: LedgerReader
  /// The reader for loads that block applying operations.
  let urgentReader: LedgerReader
  let questions: UnloadedQuestions
  let settlements: UnloadedSettlements
  let snapshots: SnapshotService
  let scrubber: LedgerScrubber
  /// The download that preceded the opening, if there was one.
  let join: SnapshotJoin
  /// The last executed height and its root at the opening.
  let executed: (height: UInt64, root: Digest)
  private let scrubberThread = Lock<WorkerThread?>(nil)

  init(
    _ storage: SwarmStorage, _ finality: FinalityStart.Opened, _ join: SnapshotJoin,
    _ inbox: SwarmInbox, _ envelopes: EnvelopeVerifier?
  ) {
    verifier = BundleVerifier(envelopes)
    self.storage = storage
    self.join = join
    self.inbox = inbox
    journal = finality.journal
    finalityVerifier = finality.verifier
    worker = finality.worker
    (reader, snapshots, scrubber) = (finality.reader, finality.snapshots, finality.scrubber)
    urgentReader = finality.urgentReader
    executed = finality.executed
    questions = UnloadedQuestions(storage)
    settlements = UnloadedSettlements(finality.loopReader, worker, inbox)
  }

  /// Starts the threads that verify, execute and scrub.
  func start() {
    snapshots.onCut { [inbox] in inbox.post(.execution(.snapshotRetained($0))) }
    snapshots.onCorruption { [inbox] in inbox.post(.execution(.corrupt($0))) }
    verifier.start(reportingTo: inbox)
    finalityVerifier.start(reportingTo: inbox)
    worker.start { [inbox] in inbox.post(.execution($0)) }
    scrubberThread.withLock { [scrubber, inbox] in
      $0 = WorkerThread { scrubber.run { inbox.post(.execution(.corrupt($0))) } }
    }
  }

  /// Stops the threads and closes every file, then throws the first failure. Blocks that wait to be
  /// executed are executed after the next opening.
  func close() throws {
    settlements.close()
    verifier.stop()
    finalityVerifier.stop()
    scrubber.stop()
    worker.stop()
    scrubberThread.withLock { $0 }?.join()
    let results = [
      Result { try journal.close() }, Result { try worker.close() }, Result { try storage.close() },
    ]
    for result in results { try result.get() }
  }
}

/// The only channel from the threads of a `SwarmStores` to the event loop.
///
/// The host reads only the inbox of the open stores, so a late message cannot reach a later core.
/// It needs no limit: every message results from work in a bounded queue.
final class SwarmInbox: Sendable {
  enum Message: Sendable {
    /// Every batch of lanes and rows up to this one is durable.
    case durable(UInt64)
    /// Every vote step up to this one is durable.
    case votesDurable(UInt64)
    case bundles(BundleVerifier.Verdict)
    case finality(FinalityVerifierWorker.Verdict)
    case execution(ExecutionWorker.Report)
    case corrupt(StorageCorruption)
    /// A store has stopped, and why.
    case failed(String)
    case call(@Sendable (SwarmHost) -> Void)
  }

  private struct State {
    var messages: [Message] = []
    var corruption: StorageCorruption?
    var wakeup: Mailbox<Bool>?
  }

  private let state = Lock(State())

  /// The first corruption that any thread has found; the lanes take precedence over the rows.
  var corruption: StorageCorruption? { state.withLock { $0.corruption } }

  var isEmpty: Bool { state.withLock { $0.messages.isEmpty } }

  /// Sets the mailbox that wakes the loop, and wakes it once for messages already queued.
  func attach(_ wakeup: Mailbox<Bool>) {
    state.withLock { $0.wakeup = wakeup }
    _ = wakeup.post(true)
  }

  func post(_ message: consuming Message) {
    var message = Optional(message)
    let wakeup = state.withLock { state in
      if let message = message.take() { state.messages.append(message) }
      return state.messages.count == 1 ? state.wakeup : nil
    }
    // A full mailbox wakes the loop as well.
    _ = wakeup?.post(true)
  }

  /// Runs a closure on the loop, unless the swarm is closed first.
  func call(_ body: @escaping @Sendable (SwarmHost) -> Void) { post(.call(body)) }

  @Sendable func report(_ corruption: StorageCorruption) {
    state.withLock { state in
      let isWorse = state.corruption?.file == .state && corruption.file == .log
      if state.corruption == nil || isWorse { state.corruption = corruption }
    }
    post(.corrupt(corruption))
  }

  func removeAll() -> [Message] {
    state.withLock { state in
      defer { state.messages = [] }
      return state.messages
    }
  }
}
