internal import Journal
internal import Configuration
internal import LedgerStorage
internal import Platform
internal import SnapshotCore
internal import Synchronization
internal import Telemetry
internal import Wire

extension SnapshotService {
  // MARK: Writing, on a thread of its own

  /// Writes a snapshot and serves it; one that fails leaves nothing behind.
  func write(_ moment: SnapshotExport.Source, _ proof: SnapshotProof) {
    let height = moment.height
    do {
      let manifest = try export(moment, proof)
      trim()
      tellCut()
      logger.log(
        .info, "wrote a snapshot",
        ["height": "\(height)", "rows": "\(manifest.rowCount)", "parts": "\(manifest.parts.count)"])
    } catch is SnapshotExport.GivenUp {
      // The node is about to end.
    } catch {
      state.withLock { state in
        state.statistics.noteFailure(error)
        state.hasFailed = true
      }
      logger.log(.error, "cannot write a snapshot", ["height": "\(height)", "reason": "\(error)"])
      tellDamage(error)
    }
  }

  /// Makes the files and serves them; or removes what there is of them.
  private func export(_ moment: SnapshotExport.Source, _ proof: SnapshotProof) throws
    -> SnapshotManifest
  {
    let height = moment.height
    do {
      try Files.makeDirectory(paths.served)
      let rowCount = try writeFiles(moment, proof)
      var served = try read(height)
      served.cut = try moment.view.reads.cut(at: height)
      state.withLock { state in
        state.served.append(served)
        state.statistics.noteWritten(rows: rowCount)
        if served.files.layers.count == 1 { state.isCorrupt = false }
      }
      return served.files.manifest
    } catch {
      // What cannot be removed now is when the next one is written.
      try? SnapshotExport.remove(paths.served(height))
      throw error
    }
  }

  /// Writes a delta on the newest snapshot if that works, and else a base.
  private func writeFiles(_ moment: SnapshotExport.Source, _ proof: SnapshotProof) throws -> Int {
    let (directory, texts) = (paths.served(moment.height), try openTexts())
    func write(after earlier: StoredSnapshot?) throws -> Int {
      try SnapshotExport.remove(directory)
      return try SnapshotExport.write(moment, proof, to: directory, after: earlier, texts: texts) {
        isStopping.load(ordering: .relaxed)
      }
    }
    if let earlier = state.withLock({ $0.isCorrupt ? nil : $0.served.last?.files }) {
      do {
        if earlier.layers.isTruncated { throw SnapshotError("a layer is truncated") }
        if earlier.layers.prefersDelta { return try write(after: earlier) }
      } catch  where !(error is SnapshotExport.GivenUp) {
        logger.log(
          .warning, "cannot extend the last snapshot; writing a full one",
          [
            "snapshot": paths.served(earlier.manifest.height),
            "reason": LedgerDamage(error)?.finding ?? "\(error)",
          ])
      }
    }
    return try write(after: nil)
  }

  /// Serves no more than the newest ones, and removes all others.
  private func trim() {
    let kept = state.withLock { state -> [UInt64] in
      state.served.removeFirst(max(0, state.served.count - SnapshotService.keptMax))
      return state.served.map(\.height)
    }
    clear { !kept.contains($0) }
  }

  /// Removes snapshots from the disk.
  func clear(where isObsolete: (UInt64) -> Bool) {
    do {
      try paths.removeServed(where: isObsolete)
    } catch {
      logger.log(
        .warning, "cannot delete obsolete snapshot files",
        ["directory": paths.served, "reason": "\(error)"])
    }
  }

  /// Gives up the snapshot that is being written: it can take longer than an end may. Before the
  /// ledger is closed.
  func stop() {
    isStopping.store(true, ordering: .relaxed)
    let thread = state.withLock { state -> WorkerThread? in
      defer { state.thread = nil }
      return state.thread
    }
    thread?.join()
  }

  /// Opens a snapshot that was written.
  func read(_ height: UInt64) throws -> Served {
    let files = try StoredSnapshot(paths.served(height))
    guard files.manifest.height == height else {
      throw SnapshotError("its manifest is for another height")
    }
    return Served(height: height, files: files)
  }

  // MARK: Serving, on any thread

  /// The height of the newest snapshot; `nil` when there is none.
  var newest: UInt64? { state.withLock { $0.served.last?.height } }

  /// What was written and served so far.
  var statistics: SnapshotStatistics { state.withLock { $0.statistics } }

  /// Answers a request.
  func answer(_ request: SnapshotRequest) -> SnapshotResponse {
    func served(_ height: UInt64) -> StoredSnapshot? {
      state.withLock { $0.served.first { $0.height == height }?.files }
    }
    let answer: SnapshotResponse? =
      switch request {
      case .offer: newest.map { .offer(height: $0) }
      case .manifest(let height): served(height).map { .manifest($0.manifestBytes) }
      case .part(let height, let index):
        served(height).flatMap { part(Int(index), of: $0) }.map { .part($0) }
      }
    state.withLock { $0.statistics.note(answer ?? .notFound) }
    return answer ?? .notFound
  }

  /// Reads the newest snapshot part by part while it may `proceed`, since later ones inherit its
  /// files.
  func scrub(while proceed: () -> Bool) {
    guard let files = state.withLock({ $0.served.last?.files }) else { return }
    for index in files.indexes { guard part(index, of: files) != nil, proceed() else { return } }
  }

  private func part(_ index: Int, of files: StoredSnapshot) -> [UInt8]? {
    guard files.has(part: index) else { return nil }
    do { return try files.part(index) } catch {
      if !state.withLock({ exchange(&$0.isCorrupt, with: true) }) {
        logger.log(
          .warning, "a snapshot is corrupt; the next one replaces it",
          ["height": "\(files.manifest.height)", "reason": "\(error)"])
      }
      return nil
    }
  }
}
