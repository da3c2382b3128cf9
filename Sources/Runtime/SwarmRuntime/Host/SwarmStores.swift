internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import Primitives
internal import Reactor
internal import Synchronization
internal import VoteStorage

/// The files and worker threads of a swarm, from one opening to the next closing.
final class SwarmStores: Sendable {
  let inbox: SwarmInbox
  let storage: SwarmStorage
  let verifier = BundleVerifier()
  let journal: VoteJournal
  let gate: FinalityVerifierWorker
  let worker: ExecutionWorker
  /// Reads the ledger beside the thread that executes.
  let reader: LedgerReader
  /// The same for reads that applying waits for.
  let urgentReader: LedgerReader
  let questions: UnloadedQuestions
  let settlements: UnloadedSettlements
  let snapshots: SnapshotService
  let scrubber: LedgerScrubber
  /// The download that preceded the opening, if there was one.
  let join: SnapshotJoin
  /// The last executed height and its root at the opening.
  let executed: (height: UInt64, root: Digest)
  private let scrubberThread = Mutex<WorkerThread?>(nil)

  init(
    _ storage: SwarmStorage, _ finality: FinalityStart.Opened, _ join: SnapshotJoin,
    _ inbox: SwarmInbox
  ) {
    self.storage = storage
    self.join = join
    self.inbox = inbox
    (journal, gate, worker) = (finality.journal, finality.gate, finality.worker)
    (reader, snapshots, scrubber) = (finality.reader, finality.snapshots, finality.scrubber)
    urgentReader = finality.urgentReader
    executed = finality.executed
    questions = UnloadedQuestions(storage)
    settlements = UnloadedSettlements(finality.loopReader, worker, inbox)
  }

  /// Starts the threads that verify, execute and scrub.
  func start() {
    snapshots.onCut { [inbox] in inbox.post(.execution(.snapshotKept($0))) }
    snapshots.onDamage { [inbox] in inbox.post(.execution(.damaged($0))) }
    verifier.start(reportingTo: inbox)
    gate.start(reportingTo: inbox)
    worker.start { [inbox] in inbox.post(.execution($0)) }
    scrubberThread.withLock { [scrubber, inbox] in
      $0 = WorkerThread { scrubber.run { inbox.post(.execution(.damaged($0))) } }
    }
  }

  /// Ends the threads and closes every file, then throws the first failure. Blocks that wait to be
  /// executed are executed after the next opening.
  func close() throws {
    settlements.close()
    verifier.stop()
    gate.stop()
    scrubber.stop()
    worker.stop()
    scrubberThread.withLock { $0 }?.join()
    let results = [
      Result { try journal.close() }, Result { try worker.close() }, Result { try storage.close() },
    ]
    for result in results { try result.get() }
  }
}

/// The one way from the threads of a `SwarmStores` to the loop.
///
/// The host reads only the inbox of the stores that are open, so nothing that is posted late can
/// reach a later core. It needs no limit: every message answers work from a bounded queue.
final class SwarmInbox: Sendable {
  enum Message: Sendable {
    /// Every batch of lanes and rows up to this one is durable.
    case durable(UInt64)
    /// Every step of votes up to this one is durable.
    case votesDurable(UInt64)
    case bundles(BundleVerifier.Finding)
    case finality(FinalityVerifierWorker.Finding)
    case execution(ExecutionWorker.Report)
    case damaged(StorageCorruption)
    /// A store has stopped, and why.
    case failed(String)
    case call(@Sendable (SwarmHost) -> Void)
  }

  private struct State {
    var messages: [Message] = []
    var damage: StorageCorruption?
    var doorbell: Mailbox<Bool>?
  }

  private let state = Mutex(State())

  /// The first damage that any thread has found, of the lanes before the rows.
  var damage: StorageCorruption? { state.withLock { $0.damage } }

  var isEmpty: Bool { state.withLock { $0.messages.isEmpty } }

  /// Wakes the loop through a mailbox from now on, and at once for what has come already.
  func attach(_ doorbell: Mailbox<Bool>) {
    state.withLock { $0.doorbell = doorbell }
    _ = doorbell.post(true)
  }

  func post(_ message: consuming Message) {
    var message = Optional(message)
    let doorbell = state.withLock { state in
      if let message = message.take() { state.messages.append(message) }
      return state.messages.count == 1 ? state.doorbell : nil
    }
    // A full mailbox wakes the loop as well.
    _ = doorbell?.post(true)
  }

  /// Runs a closure on the loop, unless the swarm is closed first.
  func call(_ body: @escaping @Sendable (SwarmHost) -> Void) { post(.call(body)) }

  @Sendable func report(_ damage: StorageCorruption) {
    state.withLock { state in
      if state.damage == nil || state.damage?.file == .state && damage.file == .log {
        state.damage = damage
      }
    }
    post(.damaged(damage))
  }

  func removeAll() -> [Message] {
    state.withLock { state in
      defer { state.messages = [] }
      return state.messages
    }
  }
}
