/// The result of applying a command.
package struct ControlResult: Hashable, Sendable {
  /// The revision that the command created, or the latest one if it changed nothing.
  package let revision: UInt64
  package let outcome: ControlOutcome

  package init(revision: UInt64, outcome: ControlOutcome) {
    self.revision = revision
    self.outcome = outcome
  }

  package var isRefused: Bool {
    if case .refused = outcome { true } else { false }
  }

  /// Whether this is a possible result of `operation`, so that the caller can rely on its case.
  package func fits(_ operation: ControlOperation) -> Bool {
    switch (outcome, operation.unwrapped) {
    case (.refused, _), (.put, .put), (.deleted, .delete), (.unchanged, .delete),
      (.leaseGranted, .grantLease), (.leaseRenewed, .renewLease), (.leaseEnded, .revokeLease),
      (.leaseEnded, .expireLease), (.unchanged, .expireLease), (.lockHeld, .acquireLock),
      (.lockQueued, .acquireLock), (.lockHeld, .cancelWait), (.waitCancelled, .cancelWait),
      (.unchanged, .cancelWait), (.lockReleased, .releaseLock), (.memberChanged, .setMember),
      (.memberChanged, .restoreMember), (.memberChanged, .removeMember), (.unchanged, .setMember),
      (.unchanged, .restoreMember), (.unchanged, .removeMember), (.settingChanged, .setSetting),
      (.unchanged, .setSetting), (.lockHeld, .awaitLock), (.lockQueued, .awaitLock),
      (.lockHeld, .endWait), (.lockReleased, .endWait), (.waitCancelled, .endWait),
      (.unchanged, .endWait), (.unchanged, .pruneIdempotency), (.webhooksChanged, .setWebhook),
      (.webhooksChanged, .deleteWebhook), (.webhooksChanged, .updateWebhooks),
      (.unchanged, .setWebhook), (.unchanged, .deleteWebhook), (.unchanged, .updateWebhooks),
      (.settingChanged, .setBackupRecipients), (.unchanged, .setBackupRecipients),
      (.settingChanged, .setSuspension), (.unchanged, .setSuspension),
      (.swarmsChanged, .createSwarm), (.unchanged, .createSwarm), (.swarmsChanged, .swarm),
      (.unchanged, .swarm), (.swarmsChanged, .expireSwarmTimers), (.unchanged, .expireSwarmTimers),
      (.memberChanged, .member), (.unchanged, .member):
      true
    // open set: every other pair
    default: false
    }
  }
}

/// The effect of a command.
package enum ControlOutcome: Hashable, Sendable {
  /// The key was written at the result's revision. `formerVersion` is 0 for a new key.
  case put(created: UInt64, formerVersion: UInt64)
  /// The key was deleted.
  case deleted(formerVersion: UInt64)
  /// The lease was granted.
  case leaseGranted(LeaseID, ttlMilliseconds: UInt32)
  /// The lease's TTL restarted.
  case leaseRenewed(LeaseID, ttlMilliseconds: UInt32, renewals: UInt64)
  /// The lease ended; the counts are of deleted keys and released locks.
  case leaseEnded(LeaseID, keys: UInt32, locks: UInt32)
  /// The lock is held, since the revision `token`.
  case lockHeld(token: UInt64)
  /// The lease is queued for the lock behind `ahead` others.
  case lockQueued(ahead: UInt32)
  /// The lock was released.
  case lockReleased
  /// The lease has left the lock's queue.
  case waitCancelled
  /// The member was updated.
  case memberChanged
  /// The setting or suspension was updated.
  case settingChanged
  /// At least one webhook was updated.
  case webhooksChanged
  /// A swarm or its messages have changed.
  case swarmsChanged
  /// The command was a no-op: a missing key or wait, a stale expiry, or an identical role, value or
  /// webhook.
  case unchanged
  /// The command was rejected.
  case refused(ControlRefusal)
}

/// The reason that a command was rejected.
package enum ControlRefusal: Hashable, Sendable {
  /// The compare-and-set failed. `version` is the key's current one, or 0 if it is absent.
  case conditionFailed(version: UInt64)
  /// Keys, values and names of locks have reached their bound.
  case storeFull
  /// The lease does not exist or has ended.
  case leaseUnknown
  /// The TTL is out of range.
  case leaseOutOfRange
  /// The lease limit is reached.
  case tooManyLeases
  /// The lease has reached its limit of keys and locks.
  case leaseFull
  /// Another lease holds the lock.
  case lockTaken(holder: LeaseID, token: UInt64)
  /// The waiter limit is reached.
  case tooManyWaiters
  /// The lease does not hold the lock.
  case notHolder
  /// The lock is held with another token.
  case staleToken(token: UInt64)
  /// The member was removed and not restored.
  case memberRemoved
  /// The member limit is reached.
  case tooManyMembers
  /// The change would leave no voter.
  case lastVoter
  /// The value is out of the setting's range.
  case settingOutOfRange
  /// The idempotency key was used for a different operation.
  case idempotencyReused
  /// The session has already acknowledged this command's result.
  case stale
  /// The session may have been evicted.
  case sessionExpired
  /// The session has too many results that it has not acknowledged.
  case tooManyUnacknowledged
  /// The idempotency key limit is reached; this key was not recorded.
  case tooManyNames
  /// The per-owner or total webhook limit is reached.
  case tooManyWebhooks
  /// The key or lease has a different owner, and the `keys` setting is `owned`.
  case notOwner
  /// The lease is another agent's, or the operator's.
  case foreignLease
  /// The key is attached to such a lease.
  case leasedKey
  /// The key is the operator's.
  case operatorKey
  /// The agent is suspended.
  case suspended
  /// The limit of suspended agents is reached.
  case tooManySuspensions
  /// A swarm-specific refusal.
  case swarm(SwarmRefusal)
  /// A refusal of a `MemberCommand`.
  case member(MemberRefusal)
}
