package import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import ServiceKit

/// Error responses of the control plane.
extension APIProblem {
  /// Returns the problem for a reply that has neither a command result nor a query result.
  static func of(_ reply: ControlReply) -> APIProblem {
    switch reply {
    case .result, .answer: preconditionFailure("a request was answered as another kind: \(reply)")
    case .unknown: return commandUnknown
    case .unavailable(let leader):
      let leaderHint = leader.map { "the leader was \($0.key.short)" } ?? "no leader is known"
      return APIProblem(
        .noLeader,
        "the request was not applied: no Raft leader responded in time (\(leaderHint)); retry, or"
          + " increase timeout",
        retryAfterSeconds: 1,
        causes: [.stopping, .removed, .diskFull, .alone, .noQuorum, .noLeader]
      ).with("leader", leader).with("consistency", "none")
    case .overloaded:
      return overloaded(1, "too many control plane requests are pending")
        .with("consistency", "none")
    case .votersMissing(let missing):
      let names = missing.map(\.key.short).joined(separator: ", ")
      return APIProblem(
        .votersMissing,
        "without this node, the reachable voters would not form a majority, because \(names) "
          + (missing.count == 1 ? "is" : "are")
          + " unreachable; start or remove the missing voters first"
      ).with("missing", missing).with("consistency", "none")
    }
  }

  /// The problem for a command whose outcome is unknown (A3).
  static var commandUnknown: APIProblem {
    APIProblem(
      .outcomeUnknown,
      "the command may have been applied, or may still be; retry with the same Idempotency-Key,"
        + " which applies it only once, or read the current state"
    ).with("consistency", "unknown")
  }

  /// Returns the problem for a command that the state machine rejected at `revision`.
  static func of(_ refusal: ControlRefusal, revision: UInt64) -> APIProblem {
    let problem = baseProblem(refusal)
    return problem.kind == .outcomeUnknown
      ? problem : problem.with("revision", revision).with("consistency", "ordered")
  }

  private static func baseProblem(_ refusal: ControlRefusal) -> APIProblem {
    switch refusal {
    case .conditionFailed(let version):
      return APIProblem(
        .versionConflict,
        version == 0 ? "key not found" : "the key's version is \(version)"
      ).with("version", version)
    case .lockTaken(let holder, let token): return lockTaken(holder, token)
    case .leaseUnknown:
      return APIProblem(.notFound, "the lease does not exist or has ended; grant a new one")
    case .notHolder: return APIProblem(.notHolder, "the lease does not hold the lock")
    case .staleToken(let token):
      return APIProblem(.notHolder, "the lock is held with fencing token \(token)")
        .with("token", token)
    case .memberRemoved:
      return APIProblem(
        .memberRemoved, "the member was removed; restore it with POST /v1/members/{nodeId}/restore")
    case .lastVoter:
      return APIProblem(.lastVoter, "promote another node to voter first")
    case .leaseOutOfRange, .settingOutOfRange:
      return APIProblem(field: "body", rule: "range", "contains a number that is out of range")
    case .idempotencyReused:
      return APIProblem(
        .idempotencyMismatch,
        "the Idempotency-Key was used for a different command; retry that one or use a new key")
    case .notOwner: return .notOwner
    case .foreignLease:
      return APIProblem(
        .forbidden,
        "the lease belongs to another agent or to the operator; grant your own with"
          + " POST /v1/leases, or have the operator end this one with DELETE /v1/leases/{leaseId}")
    case .leasedKey:
      return APIProblem(
        .forbidden,
        "the key is attached to another caller's lease; wait until that ends, or have the operator"
          + " run 'swarmoracle kv delete KEY'")
    case .operatorKey:
      return APIProblem(
        .forbidden,
        "only the operator can change a key that the operator wrote; use another key, or have the"
          + " operator run 'swarmoracle kv delete KEY', after which agents can create it")
    case .swarm(let refusal): return APIProblem(refusal)
    case .member(let refusal):
      return APIProblem(refusal == .unknown ? .notFound : .changeRefused, "\(refusal)")
    case .suspended: return .suspended
    case .stale, .sessionExpired: return commandUnknown
    case .tooManyNames:
      return APIProblem(
        .overloaded,
        "too many Idempotency-Keys are stored (each for ten minutes); retry after 60 s, or send the"
          + " command without one",
        retryAfterSeconds: 60)
    case .storeFull, .tooManyLeases, .leaseFull, .tooManyWaiters, .tooManyMembers,
      .tooManyUnacknowledged, .tooManyWebhooks, .tooManySuspensions:
      return limitReached(refusal)
    }
  }

  private static func limitReached(_ refusal: ControlRefusal) -> APIProblem {
    let detail =
      switch refusal {
      case .storeFull: "the key-value store is full; delete keys or release locks"
      case .tooManyLeases: "the maximum number of leases is reached"
      case .leaseFull: "the lease has the maximum number of keys and locks; grant another"
      case .tooManyWaiters: "the maximum number of lock waiters is reached"
      case .tooManyMembers: "the maximum number of members is reached"
      case .tooManyUnacknowledged: "too many commands from this node are in flight"
      case .tooManyWebhooks: "the webhook limit of the cluster or the caller is reached"
      case .tooManySuspensions: "the maximum number of suspended agents is reached"
      case .conditionFailed, .lockTaken, .leaseUnknown, .notHolder, .staleToken, .memberRemoved,
        .lastVoter, .leaseOutOfRange, .settingOutOfRange, .idempotencyReused, .stale,
        .sessionExpired, .tooManyNames, .notOwner, .foreignLease, .leasedKey, .operatorKey,
        .suspended, .swarm, .member:
        preconditionFailure("\(refusal) is no bound")
      }
    return APIProblem(.limitReached, detail)
  }

  /// Returns the problem for a lock that was not granted, naming its holder.
  static func lockTaken(_ holder: LeaseID?, _ token: UInt64?) -> APIProblem {
    let detail = holder.map { "lease \($0) holds the lock" } ?? "the lock was not granted"
    return APIProblem(.lockTaken, detail + "; wait with waitMilliseconds, or retry")
      .with("holder", holder).with("token", token)
  }

  /// Creates the problem for a rejected swarm command.
  package init(_ refusal: SwarmRefusal) {
    let (kind, detail): (ProblemKind, String) =
      switch refusal {
      case .unknownSwarm: (.unknownSwarm, "no swarm has this name; GET /v1/swarms lists them")
      case .nameTaken:
        (.swarmExists, "a swarm has this name; choose another, or terminate it first")
      case .terminating: (.swarmTerminating, "the swarm is draining and will be removed")
      case .tooManySwarms:
        (.limitReached, "swarmsMax is reached, or controlBytes would exceed 64 MiB in total")
      case .invalidSettings: (.invalid, "memoryBytes must not exceed maxMemoryBytes")
      case .ineligibleHost:
        (.noHosts, "a host must be a member of the cluster, and not an edge node")
      case .hostsChanging:
        (.noHosts, "another host is joining or leaving; wait for that, or reverse it")
      case .lastHost:
        (.noHosts, "the last host cannot be removed; add another, or terminate the swarm")
      case .tooManyHosts: (.noHosts, "a swarm has at most \(SwarmGenesis.hostsMax) hosts")
      case .hostsSwarms:
        (
          .hostsSwarms,
          "first run 'swarmoracle member drain NODE', or 'swarmoracle swarm hosts NAME "
            + "--remove NODE' for each swarm, "
            + "or terminate a swarm that has no other host"
        )
      case .isolation:
        (.isolation, "both swarms must list this kind in a peering that their isolation allows")
      case .queueFull: (.limitReached, "the peering's queue is full; settle or cancel messages")
      case .wrongState:
        (
          .messageState,
          "only a dead message can be requeued, and only a queued or dead one cancelled"
        )
      case .unknownMessage:
        (.notFound, "message not found in this inbox or outbox; finished ones are kept for a day")
      case .claimLost:
        (.claimLost, "the lease has ended, or the token is not the latest; claim again")
      case .budgetLacking: (.swarmFull, "the source swarm does not have that much budget to lend")
      }
    self.init(kind, detail)
  }
}
