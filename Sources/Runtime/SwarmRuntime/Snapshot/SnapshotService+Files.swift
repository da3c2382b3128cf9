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
  func write(_ moment: LedgerReadView, _ proof: SnapshotProof) {
    let height = moment.executed.height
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
  private func export(_ moment: LedgerReadView, _ proof: SnapshotProof) throws -> SnapshotManifest {
    let height = moment.executed.height
    do {
      try Files.makeDirectory(paths.served)
      let manifest = try SnapshotExport.write(moment, proof, to: paths.served(height)) {
        isStopping.load(ordering: .relaxed)
      }
      var served = try read(height)
      served.cut = try moment.reads.cut(at: height)
      state.withLock { state in
        state.served.append(served)
        state.statistics.noteWritten()
      }
      return manifest
    } catch {
      // What cannot be removed now is when the next one is written.
      try? SnapshotExport.remove(paths.served(height))
      throw error
    }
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
    let bytes = try StoredFile.read(
      "\(paths.served(height))/\(SwarmPaths.manifestName)",
      limit: SnapshotLimits.manifestBytesMax)
    guard try SnapshotManifest(decoding: bytes).height == height else {
      throw SnapshotError("its manifest is for another height")
    }
    let parts = try SnapshotFile(
      path: "\(paths.served(height))/\(SwarmPaths.partsName)", isNew: false)
    return Served(height: height, manifest: bytes, parts: parts)
  }

  // MARK: Serving, on any thread

  /// The height of the newest snapshot; `nil` when there is none.
  var newest: UInt64? { state.withLock { $0.served.last?.height } }

  /// What was written and served so far.
  var statistics: SnapshotStatistics { state.withLock { $0.statistics } }

  /// Answers a request.
  func answer(_ request: SnapshotRequest) -> SnapshotAnswer {
    state.withLock { state in
      func served(_ height: UInt64) -> Served? { state.served.first { $0.height == height } }
      let answer: SnapshotAnswer
      switch request {
      case .offer:
        answer = state.served.last.map { .offer(height: $0.height) } ?? .nothing
      case .manifest(let height):
        answer = served(height).map { .manifest($0.manifest) } ?? .nothing
      case .part(let height, let index):
        answer = served(height)?.parts.part(Int(index)).map { .part($0) } ?? .nothing
      }
      state.statistics.note(answer)
      return answer
    }
  }
}
