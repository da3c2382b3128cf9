internal import SwarmBackend
package import ControlCore
internal import NodeCore
internal import Primitives
package import ServiceKit

extension Endpoint<ControlHandler> {
  static let locks: [Endpoint] = [
    Endpoint(
      "acquireLock", .init(.post, "/v1/locks/{name}...", sdk: "locks.acquire"),
      "Acquires a lock, optionally waiting for it, and returns a fencing token.", .agentOrOperator,
      .command, policy: .command(needing: .node).needing(.state),
      problems: [.lockTaken, .limitReached],
      ControlHandler.acquireLock),
    Endpoint(
      "releaseLock", .init(.delete, "/v1/locks/{name}...", sdk: "locks.release"),
      "Releases a lock.", .agentOrOperator, .command,
      policy: .command(needing: .node).needing(.state),
      problems: [.notHolder],
      ControlHandler.releaseLock),
    Endpoint(
      "getLock", .init(.get, "/v1/locks/{name}...", sdk: "locks.get"),
      "Returns a lock's holder and waiters.", .agentOrOperator, .control,
      policy: .read(of: .node).needing(.state),
      ControlHandler.getLock),
    Endpoint(
      "listLocks", .init(.get, "/v1/locks", sdk: "locks.list"),
      "Lists held locks in byte order of their names.", .agentOrOperator, .control,
      policy: .read(of: .node).needing(.state),
      ControlHandler.listLocks),
  ]
}

private struct LockRequest: Request {
  var lease: LeaseID?
  var waitMilliseconds: UInt32 = 0

  static var title: String? { "LockRequest" }
  static let fields: [Field<LockRequest>] = [
    Field(
      "lease", .integer(1...Int64.max), \.lease, isRequired: true,
      "The lease that will hold the lock."),
    Field(
      "waitMilliseconds", .integer(0...60_000), \.waitMilliseconds, defaultValue: "0",
      "The time to wait if another lease holds the lock, in milliseconds."),
  ]
}

private struct ReleaseRequest: Request {
  var lease: LeaseID?
  var token: UInt64?

  static let fields: [Field<ReleaseRequest>] = [
    Field(
      "lease", .integer(1...Int64.max), \.lease, isRequired: true,
      "The lease that holds the lock."),
    Field(
      "token", .integer(1...Int64.max), \.token,
      "Release the lock only if it is held with this fencing token."),
  ]
}

private struct HeldLock: DescribedObject {
  let lock: ControlName
  let lease: LeaseID
  let token: UInt64

  static var title: String? { "LockHeld" }
  static let properties: [Property<HeldLock>] = [
    Property("lock") { $0.lock },
    Property("lease") { $0.lease },
    Property("token", note: "The fencing token. It increases with each new holder.") { $0.token },
  ]
}

private struct ReleasedLock: DescribedObject {
  let lock: ControlName
  let lease: LeaseID

  static var title: String? { "LockReleased" }
  static let properties: [Property<ReleasedLock>] = [
    Property("lock") { $0.lock }, Property("lease") { $0.lease },
    Property("released") { _ in true },
  ]
}

extension ControlLock: ControlListed {
  package static var title: String? { "LockEntry" }
  package static var standaloneTitle: String? { "Lock" }
  package static var listTitle: String { "LockList" }
  package static var plural: String { "locks" }
  package static let properties: [Property<ControlLock>] = [
    Property("lock") { $0.name },
    Property("holder", note: "The lease that holds the lock.") { $0.holder },
    Property("token", note: "The fencing token. It increases with each new holder.") { $0.token },
    Property("waiters", note: "The waiting leases, in queue order.") { $0.waiters },
  ]
}

extension ControlHandler {
  fileprivate func releaseLock(
    _ request: ReleaseRequest
  ) throws(APIProblem) -> Deferred<Ordered<ReleasedLock>> {
    let response = ReleasedLock(
      lock: try context.controlName(), lease: try Self.required(request.lease))
    return try order(
      .releaseLock(name: response.lock, lease: response.lease, token: request.token)
    ) { _ in response }
  }

  fileprivate func getLock() throws(APIProblem) -> Deferred<Fresh<ControlLock>> {
    try query(.lock(name: try context.controlName()), orElse: "the lock is not held") { content in
      guard case .lock(let lock) = content else { preconditionFailure("expected a lock") }
      return lock
    }
  }

  fileprivate func listLocks(
    _ request: NamesRequest
  ) throws(APIProblem) -> Deferred<Fresh<ControlList<ControlLock>>> {
    let after = try request.afterName()
    return try query(.locks(prefix: request.prefixBytes, after: after, limit: request.limit)) {
      guard case .locks(let locks, let more) = $0 else {
        preconditionFailure("expected locks")
      }
      return ControlList(elements: locks, more: more)
    }
  }

  private static func required(_ lease: LeaseID?) throws(APIProblem) -> LeaseID {
    guard let lease else { throw APIProblem(field: "lease", rule: "required", "is required") }
    return lease
  }

  // MARK: Acquiring a lock

  /// A request for a lock.
  private struct Claim {
    let name: ControlName
    let lease: LeaseID
    let deadline: Instant
  }

  /// The result of waiting for a lock.
  private enum WaitResult {
    /// The lease holds the lock.
    case held(token: UInt64)
    /// The lease is no longer in the wait queue.
    case dequeued
    /// The client has disconnected, or is no longer authorized; the lease is still queued.
    case abandoned
    /// The deadline has passed; the lease is still queued.
    case timedOut
  }

  fileprivate func acquireLock(
    _ request: LockRequest
  ) throws(APIProblem) -> Deferred<Ordered<HeldLock>> {
    let milliseconds = request.waitMilliseconds
    let claim = Claim(
      name: try context.controlName(), lease: try Self.required(request.lease),
      deadline: context.start + .milliseconds(UInt64(milliseconds)))
    return try order(acquireCommand(claim, milliseconds)).then { result throws(APIProblem) in
      guard context.options.idempotencyKey != nil, case .lockQueued = result.outcome
      else { return try handle(result, claim) }
      // The idempotency key may replay the result of an earlier client, whose wait ends because it
      // disconnected. So this request starts its own wait.
      let remaining = claim.deadline.since(min(clock.now, claim.deadline)).nanoseconds / 1_000_000
      return try submit(
        acquireCommand(claim, UInt32(max(1, remaining))), commandID: nil, until: context.deadline
      )
      .then {
        result throws(APIProblem) in try handle(result, claim)
      }
    }
  }

  /// Returns the command that acquires a lock, waiting up to `milliseconds`.
  private func acquireCommand(_ claim: Claim, _ milliseconds: UInt32) -> ControlOperation {
    guard milliseconds > 0 else {
      return .acquireLock(name: claim.name, lease: claim.lease, wait: false)
    }
    return .awaitLock(name: claim.name, lease: claim.lease, milliseconds: milliseconds)
  }

  private func handle(
    _ result: ControlResult, _ claim: Claim
  ) throws(APIProblem) -> Deferred<Ordered<HeldLock>> {
    switch result.outcome {
    case .lockHeld(let token): return .now(held(claim, token, at: result.revision))
    case .lockQueued:
      return try waitInQueue(claim).then { waitResult throws(APIProblem) in
        if let refusal = plane.access.refusal(of: context.credentials) {
          return try Deferred.attempt { () throws(APIProblem) in
            try cancelWait(claim, wait: result.revision, isAbandoned: true)
          }.map { _ throws(APIProblem) -> Ordered<HeldLock> in throw refusal }
        }
        switch waitResult {
        case .held(let token): return .now(held(claim, token, at: token))
        case .dequeued: return .now(try currentResult(of: claim))
        case .abandoned: return try cancelWait(claim, wait: result.revision, isAbandoned: true)
        case .timedOut: return try cancelWait(claim, wait: result.revision, isAbandoned: false)
        }
      }
    case .put, .deleted, .leaseGranted, .leaseRenewed, .leaseEnded, .lockReleased,
      .waitCancelled, .memberChanged, .settingChanged, .unchanged, .webhooksChanged, .swarmsChanged,
      .refused:
      preconditionFailure("a lock request returned \(result.outcome)")
    }
  }

  private func held(_ claim: Claim, _ token: UInt64, at revision: UInt64) -> Ordered<HeldLock> {
    ordered(HeldLock(lock: claim.name, lease: claim.lease, token: token), at: revision)
  }

  /// Waits until the local state shows that the lease holds the lock or is no longer queued.
  private func waitInQueue(_ claim: Claim) -> Deferred<WaitResult> {
    .later { done in
      clock.requestWaits.begin(.lock, on: .lock(claim.name, claim.lease), until: claim.deadline) {
        context.isDisconnected() || plane.access.refusal(of: context.credentials) != nil
      } check: { () -> WaitResult? in
        guard let lock = lock(claim.name) else { return .dequeued }
        if lock.holder == claim.lease { return .held(token: lock.token) }
        return lock.waiters.contains(claim.lease) ? nil : .dequeued
      } completion: { result in
        done(.success(result ?? (clock.now < claim.deadline ? .abandoned : .timedOut)))
      }
    }
  }

  /// Leaves the wait queue, unless the lock was granted meanwhile. An abandoned wait releases such
  /// a lock, since no client reads the response.
  private func cancelWait(
    _ claim: Claim, wait: UInt64, isAbandoned: Bool
  ) throws(APIProblem) -> Deferred<Ordered<HeldLock>> {
    let deadline = clock.now + .milliseconds(UInt64(context.options.timeoutMilliseconds))
    let command = ControlOperation.endWait(
      name: claim.name, lease: claim.lease, wait: wait, isAbandoned: isAbandoned)
    let reply = request { .submit($0, command, idempotencyKey: nil, deadline: deadline) }
    return try reply.map { reply throws(APIProblem) in
      // If the command was not committed, the lease may still be queued, so the outcome is unknown.
      guard case .result(let result) = reply, !result.isRefused else { throw .commandUnknown }
      if case .lockHeld(let token) = result.outcome {
        return held(claim, token, at: result.revision)
      }
      return try currentResult(of: claim)
    }
  }

  /// Returns the lock if the lease holds it; otherwise throws, naming the holder or the ended
  /// lease.
  private func currentResult(of claim: Claim) throws(APIProblem) -> Ordered<HeldLock> {
    if case .lease(nil) = backend.readLocal(.lease(claim.lease)).content {
      throw .of(.leaseUnknown, revision: backend.controlRevision)
    }
    let lock = lock(claim.name)
    // Another request with the same lease may have acquired it.
    if let lock, lock.holder == claim.lease {
      return held(claim, lock.token, at: backend.controlRevision)
    }
    throw .lockTaken(lock?.holder, lock?.token).with("consistency", "ordered")
  }

  /// Reads a lock from the local state.
  private func lock(_ name: ControlName) -> ControlLock? {
    if case .lock(let lock) = backend.readLocal(.lock(name: name)).content { lock } else { nil }
  }
}
