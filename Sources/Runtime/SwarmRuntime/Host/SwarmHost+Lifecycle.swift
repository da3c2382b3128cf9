internal import LaneStorage
internal import Platform
internal import Reactor
internal import ServiceKit
internal import Telemetry

/// Closing a swarm, and opening it again in the running process.
extension SwarmHost {
  /// Stops the swarm permanently; no further write is acknowledged.
  func fail(_ reason: String) {
    node.swarm(self, did: .fail(reason))
    close(because: StartError(reason))
  }

  /// Closes the swarm after a store has stopped. It is repaired if its threads have found
  /// corruption by the time they exit; otherwise it fails.
  func storageFailed(_ reason: String) { close(because: StartError(reason)) }

  /// Stops serving immediately, then closes, repairs and reopens the files on another thread.
  func close(because reason: any Error) {
    guard isRunning else { return }
    let teardown = Monitor(detach())
    reopen { [setup] relay in
      let cause = try SwarmHost.close(teardown, because: reason, setup)
      // A node that is stopping leaves the repair to its next start.
      if relay.isStopped { throw SnapshotDownload.Stopped() }
      try SwarmRepair.begin(after: cause, setup)
    }
    stopServing()
  }

  /// Whether a thread is closing or opening the files.
  package var isOpening: Bool { reopening != nil }

  /// Runs `prepare` and opens the files of a closed swarm, on another thread.
  package func open(after prepare: @escaping @Sendable () throws -> Void) {
    precondition(!isOpen && !isOpening, "the swarm \(setup.name) is opened twice")
    reopen { _ in try prepare() }
  }

  /// Stops serving permanently, and returns a blocking function that closes the files.
  package func retire() -> @Sendable () throws -> Void {
    let teardown = detach()
    let reopening = reopening.take()
    reopening?.relay.stop()
    stopServing()
    return {
      reopening?.thread.join()
      if case .success(let opened)? = reopening?.result.update({ $0.take() }) {
        try opened.stores.close()
      }
      try teardown?.run()
    }
  }

  private func reopen(after prepare: @escaping @Sendable (SnapshotRelay) throws -> Void) {
    let relay = SnapshotRelay()
    let result = Monitor<Result<OpenedSwarm, any Error>?>(nil)
    let (handle, host) = (loop.handle, LoopBound(self))
    let onLoop = { @Sendable (body: @escaping @Sendable (SwarmHost) -> Void) in
      _ = handle.post { _ in host.value.map(body) }
    }
    let open = { @Sendable [setup] in
      let opened = Result {
        try prepare(relay)
        return try SwarmStart.open(setup) { download in

          try relay.run(download) {
            onLoop { host in
              for peer in host.links.connectedPeers {
                host.peerChanged(peer.index, isConnected: true)
              }
            }
          } network: { effects in
            onLoop { $0.perform(effects) }
          }
        }
      }
      result.update { $0 = opened }
      onLoop { $0.finishReopening() }
    }
    reopening = (
      WorkerThread.$niceness.withValue(setup.niceness) { WorkerThread(open) }, relay, result
    )
  }

  private func stopServing() {
    // Deferred: the core's effects may be in progress, and completions reenter the host.
    loop.schedule(at: loop.now()) { [weak self] in self?.waits.expire([.level, .reading, .receipt])
    }
    let notices = node.close(index)
    node.swarm(self, did: .close)
    endWrites(notices)
  }

  /// The blocking part of closing, which can run on any thread.
  private struct Teardown: Sendable {
    let stores: SwarmStores
    /// Functions that stop the threads that read the stores.
    let stops: [@Sendable () -> Void]

    func run() throws {
      for stop in stops { stop() }
      try stores.close()
    }
  }

  /// Detaches the stores and their threads from the event loop.
  private func detach() -> Teardown? {
    guard let stores = stores.take() else { return nil }
    if let rescue = rescue.take() { loop.cancel(rescue.timer) }
    pulls = [:]
    retention.stop()
    return Teardown(stores: stores, stops: [backup?.stop(), memories?.stop()].compactMap(\.self))
  }

  /// Records the repair and closes the stores, whose connections are released on return. Returns
  /// the error to repair, or throws it if it is not repairable.
  private static func close(
    _ teardown: Monitor<Teardown?>, because reason: any Error, _ setup: SwarmSetup
  ) throws -> any Error {
    guard let teardown = teardown.update({ $0.take() }) else { throw reason }
    // First, since closing may take long, and the process may be killed meanwhile.
    let recordResult = Result { try SwarmRepair.record(reason, setup) }
    do {
      try teardown.run()
    } catch {
      setup.logger.log(.warning, "storage did not close", ["reason": "\(error)"])
    }
    if let corruption = teardown.stores.inbox.corruption {
      try SwarmRepair.record(corruption, setup)
      return corruption
    }
    try recordResult.get()
    return reason
  }

  private func joinReopening() -> Result<OpenedSwarm, any Error>? {
    guard let reopening = reopening.take() else { return nil }
    reopening.thread.join()
    return reopening.result.update { $0.take() }
  }

  private func finishReopening() {
    guard node.fatal == nil, let result = joinReopening() else { return }
    do {
      let (opened, isFirst) = (try result.get(), memories == nil)
      node.host(try opened.makeMachine(at: moment), as: index)
      try WorkerThread.$niceness.withValue(setup.niceness) { try start(opened) }
      logger.log(
        .info,
        isFirst ? "the swarm is open" : "the swarm is open again", ["swarm": setup.name])
      node.swarm(self, did: .reopen)
    } catch {
      fail("\(error)")
    }
  }

  /// Closes the swarm at node shutdown, and blocks until its threads have exited. A recorded but
  /// unfinished repair is left to the next startup.
  package func stop() throws {
    reopening?.relay.stop()
    switch joinReopening() {
    case .success(let opened): try opened.stores.close()
    case .failure(let error): if !(error is SnapshotDownload.Stopped) { throw error }
    case nil: break
    }
    guard let teardown = detach() else { return }
    let closeResult = Result { try teardown.run() }
    guard let corruption = teardown.stores.inbox.corruption else { return try closeResult.get() }
    try SwarmRepair.record(corruption, setup)
  }

  // MARK: Metadata

  /// Reads a metadata value stored with the lanes. Blocks.
  package func storedValue(_ key: String) throws -> [UInt8]? { try stores?.storage.meta(key) }

  /// Stores a metadata value ahead of all later writes. Returns false if it is rejected; otherwise
  /// `completion` is called later with whether the value is durable.
  package func store(_ bytes: [UInt8], as key: String, completion: @escaping (Bool) -> Void) -> Bool
  {
    guard let stores else { return false }
    var isAccepted = false
    let wait = begin(.reading, onTimeout: false) { if isAccepted { completion($0) } }
    let result = stores.storage.submitMeta(key, bytes) { [inbox = stores.inbox] in
      inbox.call { $0.waits.end(wait, with: true) }
    }
    isAccepted = result == .accepted
    if !isAccepted { waits.end(wait, with: false) }
    return isAccepted
  }
}
