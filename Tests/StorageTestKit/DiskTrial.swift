internal import Primitives
internal import Encryption
internal import ModelDisk
internal import Platform

/// Runs a store's workload on a `ModelDisk` under faults. Each trial returns its failures.
package struct DiskTrial {
  private static let master = MasterKey(loading: .zero)

  private let isEncrypted: Bool
  private let work: (_ root: String, _ acknowledge: () -> Void) throws -> Void
  private let recover: (_ root: String) throws -> Int

  /// `work` acknowledges each step once it is durable. `recover` reopens the store, checks its
  /// content and returns the number of steps in it.
  package init(
    isEncrypted: Bool, work: @escaping (String, () -> Void) throws -> Void,
    recover: @escaping (String) throws -> Int
  ) {
    (self.isEncrypted, self.work, self.recover) = (isEncrypted, work, recover)
  }

  /// Cuts the power at every sync and acknowledgement, dropping or tearing what is not durable.
  package func powerLosses(ignoringSyncs: Bool = false) throws -> [String] {
    let (disk, crashPoints) = (
      try makeDisk(), Monitor<[(ModelDisk.Snapshot, steps: Int, at: String)]>([])
    )
    let record = { @Sendable [unowned disk] (steps: Int, label: String) in
      crashPoints.update { $0.append((disk.snapshot, ($0.last?.steps ?? 0) + steps, label)) }
    }
    disk.onSync {
      if !ignoringSyncs { record(0, $0) }
      return ignoringSyncs ? .ignore : .perform
    }
    try work(disk.root) { record(1, "an acknowledgement") }
    disk.onSync(nil)
    return crashPoints.read { $0 }.enumerated().flatMap { number, crashPoint in
      [0, 50].compactMap { percent in
        check(
          crashPoint.0.afterPowerLoss(keepingPercent: percent, seed: UInt64(number)),
          has: crashPoint.steps
        ).map { "at \(number), \(crashPoint.at), keeping \(percent) %: \($0)" }
      }
    }
  }

  /// Fails each sync in turn and restarts. The recovered state must survive a power loss.
  package func failedSyncs() throws -> [String] {
    var failures: [String] = []
    for number in 1... {
      let (disk, paths) = (try makeDisk(), Monitor<[String]>([]))
      disk.onSync { path in
        paths.update {
          $0.append(path)
          return $0.count == number ? .fail : .perform
        }
      }
      var steps = 0
      let outcome = Result { try work(disk.root) { steps += 1 } }
      disk.onSync(nil)
      guard let path = paths.read({ $0.dropFirst(number - 1).first }) else {
        try outcome.get()
        break
      }
      try Files.syncNames(below: disk.root)
      steps = max(steps, try recover(disk.root))
      if let failure = check(disk.snapshot.afterPowerLoss(), has: steps) {
        failures.append("sync \(number), \(path): \(failure)")
      }
    }
    return failures
  }

  /// Flips a bit in each used block of a file in turn, after a crash at the last acknowledgement,
  /// and returns the failure of each flip. `keepingPercent` 0 makes it a power loss.
  package func flips(in name: String, from first: Int, keepingPercent: Int = 0) throws -> [String?]
  {
    let disk = try makeDisk()
    var (last, steps) = (disk.snapshot, 0)
    try work(disk.root) { (last, steps) = (disk.snapshot, steps + 1) }
    let intact = last.afterPowerLoss(keepingPercent: keepingPercent)
    let bytes = try Directory(intact.root).read(name)
    defer { extendLifetime((disk, intact)) }
    let zeros = [UInt8](repeating: 0, count: DiskBlock.byteCount)
    let used = stride(from: first * zeros.count, to: bytes.count, by: zeros.count).filter {
      Array(bytes[$0...].prefix(64)) != Array(zeros.prefix(64)) || name.hasSuffix("-wal")
    }
    return try used.enumerated().map { number, start in
      let (copy, offset) = (
        last.afterPowerLoss(keepingPercent: keepingPercent),
        min(start + number * 7 % 64, bytes.count - 1)
      )
      try TestFiles.patch("\(copy.root)/\(name)", at: offset, [bytes[offset] ^ 4])
      return check(copy, has: steps)
    }
  }

  private func makeDisk() throws -> ModelDisk {
    let disk = ModelDisk()
    if isEncrypted { try Keyring.create(in: disk.root, under: Self.master) }
    return disk
  }

  private func check(_ disk: ModelDisk, has steps: Int) -> String? {
    defer { extendLifetime(disk) }
    do {
      let found = try recover(disk.root)
      return found < steps ? "lost \(steps - found) of \(steps) steps" : nil
    } catch { return "\(error)" }
  }
}
