package import Configuration
internal import Encryption
internal import Glibc
internal import Platform
internal import SwarmRuntime
package import Telemetry

/// The thread that changes a running node's key files: it rotates keys when they are due or the
/// operator asks, resumes a rotation after a restart, and rewrites a corrupt key file.
package final class KeyRotator: Sendable {
  private struct Request {
    let directories: [String]
    let waits: Bool
    let result = Monitor<Result<Void, any Error>?>(nil)
  }

  private static let periodNanoseconds: UInt64 = 60_000_000_000
  private static let keyCheckNanoseconds: UInt64 = 3_000_000_000

  private let node: NodeEncryption
  private let logger: Logger
  private let worker = Worker<Request>(jobsMax: 16)
  private let fault = Monitor<String?>(nil)
  private let keyFault = Monitor<String?>(nil)

  /// Starts the thread, in the process that has locked the node's data. `now` is in milliseconds.
  package init(
    _ node: NodeEncryption, _ logger: Logger, masterID: String? = nil,
    now: @escaping @Sendable () -> UInt64 = { SystemClock.wallMilliseconds }
  ) {
    self.node = node
    self.logger = logger
    // The thread runs at normal priority, because writers wait for its locks. It throttles itself
    // by pausing instead.
    worker.start { [self] worker in
      maintain(at: now())
      var maintainedAt = SystemClock.nanoseconds
      while let requests = worker.nextBatch(timeoutNanoseconds: KeyRotator.keyCheckNanoseconds) {
        let reason = masterID.flatMap(node.masterKeyFault)
        keyFault.update { $0 = reason }
        guard !requests.isEmpty || SystemClock.nanoseconds >= maintainedAt + Self.periodNanoseconds
        else { continue }
        maintainedAt = SystemClock.nanoseconds
        for request in requests {
          let result = Result { try serve(request) }
          request.result.update { $0 = result }
        }
        maintain(at: now())
      }
      // The last chance to save keys that are only in memory.
      maintain(at: now())
    }
  }

  /// The reason why the last round of maintenance failed, if it did.
  var failure: String? { fault.read { $0 } }
  /// The reason why the master key could not be loaded again, if any.
  var masterKeyFault: String? { keyFault.read { $0 } }

  /// Rotates the keys of one swarm, or all, and returns their number. Blocks until the new keys are
  /// in use or, if it `waits`, until the old ones are retired.
  package func rotate(_ swarm: String?, waits: Bool) throws -> Int {
    let request = Request(directories: try node.directories(of: swarm), waits: waits)
    guard worker.submit(request) == .accepted else {
      throw StartError("too many rotations are queued, or the node is stopping")
    }
    do { try request.result.wait { $0 }.get() } catch is KeyRotation.Cancelled {
      throw StartError("the node is stopping; a rotation that has begun resumes at its next start")
    }
    return request.directories.count
  }

  /// Stops the thread after its current step.
  package func stop() {
    worker.cancel { $0.result.update { $0 = .failure(KeyRotation.Cancelled()) } }
  }

  private func serve(_ request: Request) throws {
    for directory in request.directories {
      try withRotation(of: directory, pauses: false) { rotation, _ in try rotation.begin() }
    }
    for directory in request.directories where request.waits {
      try withRotation(of: directory, pauses: false) { rotation, _ in try rotation.finish() }
    }
  }

  private func maintain(at now: UInt64) {
    let ageMax = UInt64(node.settings.keyRotationDays) * 86_400_000
    var failure: String?
    for (_, directory) in node.scopes {
      do {
        try withRotation(of: directory, pauses: true) { rotation, keyring in
          if !keyring.isIntact {
            try keyring.rewrite()
            logger.log(.warning, "rewrote a damaged key file", ["directory": directory])
          }
          guard !worker.isClosed else { return }
          if ageMax > 0, now >= keyring.keys.createdMilliseconds + ageMax { try rotation.begin() }
          try rotation.finish()
        }
      } catch {
        if !worker.isClosed { failure = "\(directory): \(error)" }
      }
    }
    fault.update { [failure] in $0 = failure }
  }

  private func withRotation(
    of directory: String, pauses: Bool, _ body: (KeyRotation, Keyring) throws -> Void
  ) throws {
    let keyring: Keyring
    do { keyring = try Keyring.open(directory) } catch let error as IOError
      where error.code == ENOENT
    {
      // The swarm is being created, or reports its own failure to open.
      return
    }
    var stepStart = SystemClock.nanoseconds
    do {
      let previousKeys = keyring.keys
      let rotation = KeyRotation(keyring) { [worker] in
        // Half of the time is left to the node's own work, unless an operator is waiting.
        if pauses, worker.pendingCount == 0 {
          let now = SystemClock.nanoseconds
          SystemClock.wait(until: now + min(now - stepStart, 100_000_000))
        }
        stepStart = SystemClock.nanoseconds
        return !worker.isClosed && Files.exists(directory)
      }
      try body(rotation, keyring)
      if keyring.keys != previousKeys, !keyring.keys.isRotating {
        logger.log(
          .info, "rotated a data key", ["directory": directory, "key": "\(keyring.keys.number)"])
      }
    } catch  where !Files.exists(directory) {
      // The swarm has gone to the trash.
    }
  }
}
