import ControlStorage
import Journal
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// Crash tests: recovery returns everything that was reported durable and nothing that was never
/// written.
@Suite struct CrashTests {
  @Test(arguments: 1...16)
  func `a crash at any operation keeps what was reported durable`(_ seed: UInt64) throws {
    let directory = try TemporaryDirectory()
    var random = Xoshiro256(seed: seed, purpose: "crashes")
    var generator = StepGenerator(seed: seed)
    var model = Model()
    for round in 0..<12 {
      let reports = CallbackLog()
      let crash = CrashInjector(after: random.next(below: 60), seed: seed &* 100 &+ UInt64(round))
      guard
        let opened = try open(directory, reports, crash, model, generator, "seed \(seed) \(round)")
      else { continue }
      model = Model(opened.recovery)
      let base = generator.sequence
      var states: [[Model]] = [[model]]
      while !crash.hasCrashed && states.count < 120 {
        let step = generator.next(&model)
        let before = states[states.count - 1]
        states.append(before[before.count - 1].states(of: step))
        _ = opened.storage.submit(step)
        if random.chance(Ratio(1, in: 3)) { try? opened.storage.flush() }
      }
      if !crash.hasCrashed { try? opened.storage.flush() }
      // The injected crash is an I/O error; closing only releases the directory.
      try? opened.storage.close()
      let reported = Int(max(reports.lastDurable, base) - base)
      let image = try ControlStorage.open(directory.control)
      try expect(
        image.recovery, in: states, reported: reported, generator, "seed \(seed) round \(round)")
      model = Model(image.recovery)
      try image.storage.close()
    }
  }

  /// Opens the storage with a crash armed. Returns nil if it crashes while opening, which leaves
  /// the state unchanged.
  private func open(
    _ directory: TemporaryDirectory, _ reports: CallbackLog, _ crash: CrashInjector, _ model: Model,
    _ generator: StepGenerator, _ context: String
  ) throws -> ControlStorage.Opened? {
    do {
      let opened = try ControlStorage.open(
        directory.control, reports, interception: crash.interception)
      try expect(opened.recovery, in: [[model]], reported: 0, generator, context)
      return opened
    } catch let error as OpenJournalError {
      guard case .system = error.reason else { throw error }
      return nil
    }
  }

  /// Requires that the recovered state results from the last step reported durable, or from all or
  /// part of a later one.
  private func expect(
    _ recovery: ControlRecovery, in states: [[Model]], reported: Int, _ generator: StepGenerator,
    _ context: String
  ) throws {
    let completed = states.map { $0[$0.count - 1] }
    let possible = [completed[reported]] + states.dropFirst(reported + 1).flatMap(\.self)
    try #require(
      possible.contains { $0.matchesLog(of: recovery) },
      "\(context): a log that is none of those after step \(reported)")
    try #require(
      completed.dropFirst(reported).contains { $0.matchesHardState(of: recovery) },
      "\(context): promises that are none of those after step \(reported)")
    let entries = recovery.entries
    let snapshotIndex = recovery.snapshot?.metadata.index ?? 0
    try #require(zip(entries, entries.dropFirst()).allSatisfy { $0.index + 1 == $1.index })
    try #require(entries.first.map { $0.index <= snapshotIndex + 1 } ?? true, "\(context): a gap")
    for entry in entries where entry.index <= snapshotIndex {
      try #require(generator.final[entry.index] == entry, "\(context): entry \(entry.index)")
    }
    let committed = completed.map(\.hardState.commit).max() ?? 0
    try #require(recovery.hardState.commit <= committed, "\(context): never ahead")
    try #require(recovery.hardState.commit <= entries.last?.index ?? snapshotIndex)
    try #require(recovery.hardState.commit >= snapshotIndex)
  }

  @Test(arguments: 0...6)
  func `a torn multi-frame write recovers a prefix and no commit index beyond it`(
    _ count: Int
  ) throws {
    let directory = try TemporaryDirectory()
    let crash = CrashInjector(after: nil, tears: false)
    let storage = try ControlStorage.open(
      directory.control, interception: crash.interception
    ).storage
    let entries = RaftEntry.run(1...3, term: 1, byteCount: 100_000)
    crash.arm(after: count)
    _ = storage.submit(.step(1, term: 1, commit: 3, entries: entries))
    // The injected crash may make this fail.
    try? storage.close()
    let recovery = try ControlStorage.open(directory.control).recovery
    #expect(recovery.entries == Array(entries.prefix(recovery.entries.count)))
    #expect(recovery.hardState.commit == UInt64(recovery.entries.count))
  }

  @Test(arguments: 100...105)
  func `a cleanly closed log is recovered exactly across restarts`(_ seed: UInt64) throws {
    let directory = try TemporaryDirectory()
    var generator = StepGenerator(seed: seed)
    var model = Model()
    for round in 0..<6 {
      let opened = try ControlStorage.open(directory.control)
      try #require(model.matchesLog(of: opened.recovery), "seed \(seed) round \(round)")
      try #require(model.matchesHardState(of: opened.recovery), "seed \(seed) round \(round)")
      try #require(opened.recovery.hardState.commit == model.hardState.commit)
      for _ in 0..<40 {
        try #require(opened.storage.submit(generator.next(&model)) == .accepted)
        if generator.random.chance(Ratio(1, in: 4)) { try opened.storage.flush() }
      }
      try opened.storage.close()
      try #require(try ControlStorage.inspect(directory.control).corruptions.isEmpty)
    }
  }

  @Test(arguments: [true, false])
  func `an install interrupted at any operation leaves the old state or the new`(
    _ tears: Bool
  ) throws {
    let original = try TemporaryDirectory()
    let first = try ControlStorage.open(original.control).storage
    for index in UInt64(1)...40 {
      let entries = RaftEntry.run(index...index, term: 1)
      try first.write(.step(index, term: 1, commit: index / 2, entries: entries))
    }
    try first.close()
    var sawOld = 0
    var sawNew = 0
    // Each crash point is tried with two seeds, which tear a write at different offsets.
    for attempt in 0... {
      let (count, directory) = (attempt / 2, try TemporaryDirectory())
      try TestFiles.copyTree(from: original.control, to: directory.control)
      let crash = CrashInjector(after: nil, seed: UInt64(attempt), tears: tears)
      let reports = CallbackLog()
      let storage = try ControlStorage.open(
        directory.control, reports, interception: crash.interception.ignoringPreallocation
      ).storage
      crash.arm(after: count)
      let install = ControlWrite.step(
        1, term: 2, vote: 1, commit: 60, entries: RaftEntry.run(61...62, term: 2)
      ) { $0.installedSnapshot = .make(60, term: 2, byteCount: 1_100_000) }
      _ = storage.submit(install)
      // The injected crash may make this fail.
      try? storage.close()
      let recovery = try ControlStorage.open(directory.control).recovery
      if let snapshot = recovery.snapshot {
        sawNew += 1
        #expect(snapshot == install.installedSnapshot)
        #expect([[], RaftEntry.run(61...61, term: 2), install.entries].contains(recovery.entries))
      } else {
        sawOld += 1
        #expect(recovery.entries == RaftEntry.run(1...40, term: 1))
      }
      #expect(reports.lastDurable == 0 || recovery.entries == install.entries)
      if !crash.hasCrashed { break }
    }
    #expect(sawOld > 3)
    #expect(sawNew > 3)
  }
}

extension FileInterception {
  /// Lets the preallocation of the next segment pass unseen. It runs whenever the writer is idle,
  /// so counting its operations would move a crash point from run to run.
  fileprivate var ignoringPreallocation: FileInterception {
    FileInterception { operation in
      switch operation {
      case .open(let file), .reserve(let file, _), .write(let file, _, _, _), .sync(let file),
        .rename(let file, _), .remove(let file):
        file.hasPrefix("log-") && file.hasSuffix(".tmp") ? .proceed : decide(operation)
      case .syncDirectory: decide(operation)
      }
    }
  }
}
