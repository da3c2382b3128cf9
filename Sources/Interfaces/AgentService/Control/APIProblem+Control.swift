internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records

/// What the control plane refuses.
extension APIProblem {
  /// The refusal of a request that has no result and no answer.
  static func of(_ reply: ControlReply) -> APIProblem {
    switch reply {
    case .result, .answer: preconditionFailure("a request was answered as another kind: \(reply)")
    case .unknown: return commandUnknown
    case .unavailable(let leader):
      let known = leader.map { "the leader was \($0.key.short)" } ?? "no leader is known"
      return APIProblem(
        .noLeader,
        "nothing was done: no answer came from a leader in time (\(known)); try again, or raise"
          + " timeout", pauseSeconds: 1,
        causes: [.stopping, .removed, .diskFull, .alone, .noQuorum, .noLeader]
      ).with("leader", leader).with("consistency", "none")
    case .overloaded:
      return overloaded(1, "too many requests to the control state wait")
        .with("consistency", "none")
    case .votersMissing(let missing):
      let names = missing.map(\.key.short).joined(separator: ", ")
      return APIProblem(
        .votersMissing,
        "without this node the voters in reach would be no majority, because \(names) "
          + (missing.count == 1 ? "is" : "are")
          + " away: start what is missing, or remove it, first"
      ).with("missing", missing).with("consistency", "none")
    }
  }

  /// The refusal that says neither yes nor no (A3).
  static var commandUnknown: APIProblem {
    APIProblem(
      .outcomeUnknown,
      "the command may have been carried out or may yet be; repeat it with the same"
        + " Idempotency-Key, which does nothing twice, or read what is there"
    ).with("consistency", "unknown")
  }

  /// What the state refused, as of a revision.
  static func of(_ refusal: ControlRefusal, revision: UInt64) -> APIProblem {
    let problem = bare(refusal)
    return problem.kind == .outcomeUnknown
      ? problem : problem.with("revision", revision).with("consistency", "ordered")
  }

  private static func bare(_ refusal: ControlRefusal) -> APIProblem {
    switch refusal {
    case .conditionFailed(let version):
      return APIProblem(
        .versionConflict,
        version == 0 ? "there is no such key" : "the key's version is \(version)"
      ).with("version", version)
    case .lockTaken(let holder, let token): return lockTaken(holder, token)
    case .leaseUnknown:
      return APIProblem(.notFound, "there is no such lease, or no more: grant a new one")
    case .notHolder: return APIProblem(.notHolder, "the lease does not hold the lock")
    case .staleToken(let token):
      return APIProblem(.notHolder, "the lock is held with the token \(token)")
        .with("token", token)
    case .memberRemoved:
      return APIProblem(
        .memberRemoved, "the member was removed: POST /v1/members/{nodeId}/restore lets it return")
    case .lastVoter:
      return APIProblem(.lastVoter, "let another node vote first")
    case .leaseOutOfRange, .settingOutOfRange:
      return APIProblem(field: "body", rule: "range", "holds a number that is out of range")
    case .idempotencyReused:
      return APIProblem(
        .idempotencyMismatch,
        "the Idempotency-Key was used for another command; repeat that one or take a new key")
    case .notOwner: return .notOwner
    case .suspended: return .suspended
    case .stale, .sessionExpired: return commandUnknown
    case .tooManyNames:
      return APIProblem(
        .overloaded,
        "as many Idempotency-Keys as may be are remembered, each for ten minutes: come back after"
          + " 60 s, or send the command without one", pauseSeconds: 60)
    case .storeFull, .tooManyLeases, .leaseFull, .tooManyWaiters, .tooManyMembers,
      .tooManyUnacknowledged, .tooManyWebhooks, .tooManySuspensions:
      return limitReached(refusal)
    }
  }

  private static func limitReached(_ refusal: ControlRefusal) -> APIProblem {
    let what =
      switch refusal {
      case .storeFull: "keys, values and locks take all their room: delete some"
      case .tooManyLeases: "there are as many leases as there may be"
      case .leaseFull: "the lease has as many keys and locks as it may have: grant another one"
      case .tooManyWaiters: "as many leases wait for locks as may"
      case .tooManyMembers: "there are as many members as there may be"
      case .tooManyUnacknowledged: "too many commands of this node are under way"
      case .tooManyWebhooks: "there are as many webhooks as there may be, or as you may have"
      case .tooManySuspensions: "as many agents are suspended as may be"
      case .conditionFailed, .lockTaken, .leaseUnknown, .notHolder, .staleToken, .memberRemoved,
        .lastVoter, .leaseOutOfRange, .settingOutOfRange, .idempotencyReused, .stale,
        .sessionExpired, .tooManyNames, .notOwner, .suspended:
        preconditionFailure("\(refusal) is no bound")
      }
    return APIProblem(.limitReached, what)
  }

  /// The refusal that names who holds a lock.
  static func lockTaken(_ holder: LeaseID?, _ token: UInt64?) -> APIProblem {
    let who = holder.map { "the lease \($0) holds the lock" } ?? "the lock was not granted"
    return APIProblem(.lockTaken, who + "; wait with waitMilliseconds, or try again")
      .with("holder", holder).with("token", token)
  }
}
