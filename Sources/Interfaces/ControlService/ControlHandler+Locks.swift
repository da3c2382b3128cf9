package import ControlCore
internal import NodeCore
internal import Primitives
package import ServiceKit

extension Endpoint<ControlHandler> {
  static let locks: [Endpoint] = [
    Endpoint(
      "acquireLock", .init(.post, "/v1/locks/{name}...", sdk: "locks.acquire"),
      "Acquires a lock, optionally waiting for it, and returns a fencing token.", .agentOrOperator,
      .command, policy: .command(needing: .node), problems: [.lockTaken, .limitReached],
      ControlHandler.acquireLock),
    Endpoint(
      "releaseLock", .init(.delete, "/v1/locks/{name}...", sdk: "locks.release"),
      "Releases a lock.", .agentOrOperator, .command, policy: .command(needing: .node),
      problems: [.notHolder],
      ControlHandler.releaseLock),
    Endpoint(
      "getLock", .init(.get, "/v1/locks/{name}...", sdk: "locks.get"),
      "Returns a lock's holder and waiters.", .agentOrOperator, .control, policy: .read(of: .node),
      ControlHandler.getLock),
    Endpoint(
      "listLocks", .init(.get, "/v1/locks", sdk: "locks.list"),
      "Lists held locks in byte order of their names.", .agentOrOperator, .control,
      policy: .read(of: .node),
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
      "waitMilliseconds", .integer(0...60_000), \.waitMilliseconds, fallback: "0",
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
  package static var titleAlone: String? { "Lock" }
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
    let released = ReleasedLock(
      lock: try context.controlName(), lease: try Self.given(request.lease))
    return try order(
      .releaseLock(name: released.lock, lease: released.lease, token: request.token)
    ) { _ in released }
  }

  fileprivate func getLock() throws(APIProblem) -> Deferred<Fresh<ControlLock>> {
    try query(.lock(name: try context.controlName()), orElse: "the lock is not held") { content in
      guard case .lock(let lock) = content else { preconditionFailure("a lock was asked for") }
      return lock
    }
  }

  fileprivate func listLocks(
    _ request: NamesRequest
  ) throws(APIProblem) -> Deferred<Fresh<ControlList<ControlLock>>> {
    let after = try request.afterName()
    return try query(.locks(prefix: request.prefixBytes, after: after, limit: request.limit)) {
      guard case .locks(let locks, let more) = $0 else {
        preconditionFailure("locks were asked for")
      }
      return ControlList(elements: locks, more: more)
    }
  }

  private static func given(_ lease: LeaseID?) throws(APIProblem) -> LeaseID {
    guard let lease else { throw APIProblem(field: "lease", rule: "required", "is required") }
    return lease
  }

  // MARK: Taking a lock

  /// A request for a lock.
  private struct Claim {
    let name: ControlName
    let lease: LeaseID
    /// Until when it waits.
    let end: Instant
  }

  /// How the wait for a lock ended.
  private enum WaitEnd {
    /// The lease holds the lock.
    case held(token: UInt64)
    /// The lease is not in line any more.
    case gone
    /// The client has gone away, or is no longer authorized; the lease still waits.
    case left
  }

  /// How often it is looked whether a client that waits for a lock is still there.
  private static let lookSpan = TimeSpan.milliseconds(250)

  fileprivate func acquireLock(
    _ request: LockRequest
  ) throws(APIProblem) -> Deferred<Ordered<HeldLock>> {
    let milliseconds = request.waitMilliseconds
    let claim = Claim(
      name: try context.controlName(), lease: try Self.given(request.lease),
      end: context.start + .milliseconds(UInt64(milliseconds)))
    return try order(taking(claim, milliseconds)).then { result throws(APIProblem) in
      guard context.options.idempotencyKey != nil, backend.commandRules >= 2,
        case .lockQueued = result.outcome
      else { return try take(result, claim) }
      // What a name stands for may have been done for a former client, which left, and whose wait
      // ends: this one makes a wait of its own.
      let left = claim.end.since(min(clock.now, claim.end)).nanoseconds / 1_000_000
      return try submit(taking(claim, UInt32(max(1, left))), named: nil, until: context.deadline)
        .then {
          result throws(APIProblem) in try take(result, claim)
        }
    }
  }

  /// The command that takes a lock, or waits for it for so long.
  private func taking(_ claim: Claim, _ milliseconds: UInt32) -> ControlOperation {
    guard backend.commandRules >= 2, milliseconds > 0 else {
      return .acquireLock(name: claim.name, lease: claim.lease, wait: milliseconds > 0)
    }
    return .awaitLock(name: claim.name, lease: claim.lease, milliseconds: milliseconds)
  }

  private func take(
    _ result: ControlResult, _ claim: Claim
  ) throws(APIProblem) -> Deferred<Ordered<HeldLock>> {
    switch result.outcome {
    case .lockHeld(let token): return .now(held(claim, token, at: result.revision))
    case .lockQueued:
      return try waitInLine(claim).then { end throws(APIProblem) in
        if let refusal = plane.access.refusal(of: context.credentials) {
          return try Deferred.attempt { () throws(APIProblem) in
            try giveUp(claim, wait: result.revision, isAbandoned: true)
          }.map { _ throws(APIProblem) -> Ordered<HeldLock> in throw refusal }
        }
        switch end {
        case .held(let token)?: return .now(held(claim, token, at: token))
        case .gone?: return .now(try standing(of: claim))
        case .left?, nil: return try giveUp(claim, wait: result.revision, isAbandoned: end != nil)
        }
      }
    case .put, .deleted, .leaseGranted, .leaseRenewed, .leaseEnded, .lockReleased,
      .waitCancelled, .memberChanged, .settingChanged, .unchanged, .webhooksChanged, .swarmsChanged,
      .refused:
      preconditionFailure("a lock's request came to \(result.outcome)")
    }
  }

  private func held(_ claim: Claim, _ token: UInt64, at revision: UInt64) -> Ordered<HeldLock> {
    ordered(HeldLock(lock: claim.name, lease: claim.lease, token: token), at: revision)
  }

  /// Waits until the state here says that the lease has the lock, or is in line no more.
  private func waitInLine(_ claim: Claim) -> Deferred<WaitEnd?> {
    .later { done in
      var due = clock.now + Self.lookSpan
      var seen: UInt64?
      clock.wait(for: .lock, until: claim.end) { () -> WaitEnd? in
        // The line can be long, and turns are many: it is looked at when something has changed.
        if seen != backend.controlRevision {
          seen = backend.controlRevision
          let lock = lock(claim.name)
          if let lock, lock.holder == claim.lease { return .held(token: lock.token) }
          if lock?.waiters.contains(claim.lease) != true { return .gone }
        }
        guard due <= clock.now else { return nil }
        due = clock.now + Self.lookSpan
        return context.hasLeft() || plane.access.refusal(of: context.credentials) != nil
          ? .left : nil
      } completion: {
        done(.success($0))
      }
    }
  }

  /// The wait is over without the lock: leaves the line, unless the lock came in the meantime. An
  /// abandoned one gives that back; nobody reads the answer then.
  private func giveUp(
    _ claim: Claim, wait: UInt64, isAbandoned: Bool
  ) throws(APIProblem) -> Deferred<Ordered<HeldLock>> {
    let end = clock.now + .milliseconds(UInt64(context.options.timeoutMilliseconds))
    let leaving: ControlOperation =
      if backend.commandRules >= 2 {
        .endWait(name: claim.name, lease: claim.lease, wait: wait, isAbandoned: isAbandoned)
      } else {
        .cancelWait(name: claim.name, lease: claim.lease)
      }
    let reply = request { .submit($0, leaving, idempotencyKey: nil, deadline: end) }
    return try reply.map { reply throws(APIProblem) in
      // The lease may still wait when the log did not take this: nobody knows what comes of it.
      guard case .result(let result) = reply, !result.isRefused else { throw .commandUnknown }
      if case .lockHeld(let token) = result.outcome {
        return held(claim, token, at: result.revision)
      }
      return try standing(of: claim)
    }
  }

  /// Says who holds a lock that was not granted, or that the lease that waited is gone.
  private func standing(of claim: Claim) throws(APIProblem) -> Ordered<HeldLock> {
    if case .lease(nil) = backend.answer(.lease(claim.lease)).content {
      throw .of(.leaseUnknown, revision: backend.controlRevision)
    }
    let lock = lock(claim.name)
    // A request of the same lease that was not this one may have got it.
    if let lock, lock.holder == claim.lease {
      return held(claim, lock.token, at: backend.controlRevision)
    }
    throw .lockTaken(lock?.holder, lock?.token).with("consistency", "ordered")
  }

  /// The lock as it is here.
  private func lock(_ name: ControlName) -> ControlLock? {
    if case .lock(let lock) = backend.answer(.lock(name: name)).content { lock } else { nil }
  }
}
