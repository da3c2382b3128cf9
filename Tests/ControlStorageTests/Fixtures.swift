import Journal
import ControlStorage
import Glibc
import Platform
import Primitives
import Records
import StorageTestKit
import Synchronization
import Testing

extension TemporaryDirectory {
  /// The directory of the Raft log, created on first open.
  var control: String { "\(path)/control" }
}

extension TestFiles {
  static func copyTree(from source: String, to target: String) throws {
    removeTree(target)
    unlink(target + JournalMark.suffix)
    mkdir(target, 0o700)
    for name in names(in: source) {
      try write(read("\(source)/\(name)"), to: "\(target)/\(name)")
    }
  }
}

/// A recorder of the storage's durability and failure callbacks.
final class CallbackLog: Sendable {
  private let state = Mutex((durable: [UInt64](), failures: [IOError]()))

  var durable: [UInt64] { state.withLock { $0.durable } }
  var failures: [IOError] { state.withLock { $0.failures } }
  var lastDurable: UInt64 { durable.last ?? 0 }

  func add(durable sequence: UInt64) { state.withLock { $0.durable.append(sequence) } }
  func add(_ failure: IOError) { state.withLock { $0.failures.append(failure) } }
}

extension ControlStorage {
  /// Opens with segments of the smallest size.
  static func open(
    _ directory: String, raftIncarnation: UInt64 = 7, _ reports: CallbackLog = CallbackLog(),
    interception: FileInterception? = nil, change: (inout ControlStorageOptions) -> Void = { _ in }
  ) throws(OpenJournalError) -> Opened {
    var options = ControlStorageOptions()
    options.segmentBytes = ControlStorageOptions.segmentBytesMin
    options.interception = interception
    change(&options)
    return try open(
      directory: directory, newRaftIncarnation: raftIncarnation, options: options,
      onDurable: { reports.add(durable: $0) }, onFailure: { reports.add($0) })
  }

  /// Submits steps and waits until they are durable.
  func write(_ steps: ControlWrite...) throws {
    for step in steps { try #require(submit(step) == .accepted) }
    try flush()
  }
}

/// Deterministic bytes from a seed, repeating every 512 bytes.
enum TestBytes {
  static func make(_ count: Int, seed: UInt64) -> [UInt8] {
    var random = Xoshiro256(seed: seed)
    var bytes = (0..<min(count, 512)).map { _ in UInt8(truncatingIfNeeded: random.next()) }
    while bytes.count < count { bytes += bytes.prefix(count - bytes.count) }
    return bytes
  }
}

extension ControlWrite {
  static func step(
    _ sequence: UInt64, term: UInt64? = nil, vote: UInt64 = 0, commit: UInt64 = 0,
    entries: [RaftEntry] = [], change: (inout ControlWrite) -> Void = { _ in }
  ) -> ControlWrite {
    var step = ControlWrite(sequence: sequence)
    if let term {
      step.hardState = RaftHardState(term: term, vote: RaftID(vote), commit: commit)
    }
    step.entries = entries
    change(&step)
    return step
  }
}

extension RaftEntry {
  /// Returns contiguous entries of one term with distinct payloads.
  static func run(
    _ indexes: ClosedRange<UInt64>, term: UInt64, byteCount: Int = 40
  ) -> [RaftEntry] {
    indexes.map { index in
      let payload = TestBytes.make(byteCount, seed: index &* 1_000 &+ term)
      return RaftEntry(term: term, index: index, kind: .command, payload: payload)
    }
  }
}

extension RaftSnapshot {
  /// Returns a snapshot whose bytes are derived from its index and term.
  static func make(_ index: UInt64, term: UInt64, byteCount: Int = 300) -> RaftSnapshot {
    let member = RaftMember(node: NodeID(key: .zero), incarnation: 0)
    return RaftSnapshot(
      index: index, term: term,
      configuration: RaftConfiguration(members: [member], voters: [member.id]),
      bytes: TestBytes.make(byteCount, seed: index &* 77 &+ term))
  }
}

/// A barrier that blocks the writer thread at a file operation until it is opened.
final class WriterBarrier: Sendable {
  private let arrived = Pipe()
  private let opened = Pipe()
  private let isArmed = Atomic<Bool>(false)

  /// Blocks the next operation.
  func arm() { isArmed.store(true, ordering: .sequentiallyConsistent) }

  var interception: FileInterception {
    FileInterception { [self] _ in
      if isArmed.exchange(false, ordering: .sequentiallyConsistent) {
        arrived.signal()
        opened.wait()
      }
      return .proceed
    }
  }

  func waitForArrival() { arrived.wait() }
  func open() { opened.signal() }
}

/// A pipe that carries signals from one thread to another.
private final class Pipe: Sendable {
  private let descriptors: [Int32]

  init() {
    var ends: [Int32] = [0, 0]
    precondition(pipe(&ends) == 0, "no pipe")
    descriptors = ends
  }

  deinit {
    for descriptor in descriptors { close(descriptor) }
  }

  func signal() {
    var byte: UInt8 = 1
    _ = Glibc.write(descriptors[1], &byte, 1)
  }

  func wait() {
    var byte: UInt8 = 0
    _ = Glibc.read(descriptors[0], &byte, 1)
  }
}

/// A crash simulator that fails a chosen file operation and all later ones.
final class CrashInjector: Sendable {
  private struct State {
    var countdown: Int?
    var random: Xoshiro256
    var tears: Bool
    var isDown = false
    var operations: [FileOperation] = []
  }

  private let state: Mutex<State>

  /// Crashes after `after` operations. If `tears`, a failing write is torn at a random offset.
  init(after: Int?, seed: UInt64 = 1, tears: Bool = true) {
    state = Mutex(
      State(countdown: after, random: Xoshiro256(seed: seed), tears: tears))
  }

  /// Crashes after `after` more operations.
  func arm(after: Int) { state.withLock { $0.countdown = after } }

  var hasCrashed: Bool { state.withLock { $0.isDown } }
  var operations: [FileOperation] { state.withLock { $0.operations } }

  var interception: FileInterception {
    FileInterception { [self] operation in
      state.withLock { state in
        if state.isDown { return .fail(code: EIO) }
        state.operations.append(operation)
        guard let countdown = state.countdown else { return .proceed }
        guard countdown == 0 else {
          state.countdown = countdown - 1
          return .proceed
        }
        state.isDown = true
        guard state.tears, case .write(_, _, let byteCount, _) = operation else {
          return .fail(code: EIO)
        }
        return .tear(byteCount: state.random.next(below: byteCount + 1), code: EIO)
      }
    }
  }
}
