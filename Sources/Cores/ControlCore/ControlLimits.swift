/// Limits on individual control state values, on the wire and in the state.
package enum ControlLimits {
  /// Bytes of a key's or lock's name.
  package static let nameBytes = 1...512
  /// Bytes of a value.
  package static let valueBytesMax = 64 * 1_024
  /// Milliseconds that a lease may be granted for.
  package static let leaseMilliseconds: ClosedRange<UInt32> = 500...86_400_000
  /// Milliseconds that a lease may wait for a lock.
  package static let waitMilliseconds: ClosedRange<UInt32> = 1...3_600_000
  /// Idempotency keys that one command prunes, so that it cannot stall a node.
  package static let idempotencyPruneMax = 4_096
  /// Leases that wait for one lock; beyond: `tooManyWaiters`.
  package static let waitersPerLockMax = 1_024
  /// Members, removed ones included; beyond: `tooManyMembers`.
  package static let membersMax = 4_096
  /// Swarms besides `main`; beyond: `tooManySwarms`.
  package static let swarmsMax = 64
  /// Bytes of a webhook's URL.
  package static let webhookURLBytes = 2_048
  /// Topics of a webhook.
  package static let webhookTopicsMax = 16
  /// Event types that a webhook subscribes to.
  package static let webhookTypesMax = 32
  /// Bytes of the name of a topic or type.
  package static let webhookNameBytes = 64
  /// Bytes of a cursor: enough for a position with the maximum number of lanes.
  package static let webhookCursorBytes = 12_288
  /// Bytes of an event's name.
  package static let webhookEventBytes = 128
  /// Dead-lettered events per webhook. Retrying one takes 17 hours, so no more can accumulate in
  /// the month for which lanes are retained.
  package static let webhookDeadMax = 48
  /// Webhook updates in one command.
  package static let webhookUpdatesMax = 1_024
  /// Entries of one response.
  package static let responseEntriesMax = 1_000
  /// Bytes of one response after which no further entry is added.
  package static let responseBytesMax = 512 * 1_024
}

/// The capacity limits of a control state. Reaching one causes a refusal or an eviction, as
/// documented for each.
///
/// They are part of the protocol: all replicas must have equal bounds. Nodes use `standard`, which
/// keeps a snapshot below the `RaftSnapshot` size limit; simulations and tests use smaller bounds
/// in order to reach them.
package struct ControlBounds: Hashable, Sendable {
  /// Bytes of all keys, values and names of locks; beyond: `storeFull`.
  package var storeBytes = 64 * 1_024 * 1_024
  /// Keys; beyond: `storeFull`.
  package var keyCount = 1_000_000
  /// Leases; beyond: `tooManyLeases`.
  package var leases = 100_000
  /// Keys attached to one lease and locks that it holds or waits for; beyond: `leaseFull`. Bounds
  /// the work done when a lease ends.
  package var attachmentsPerLease = 4_096
  /// Locks that are held; beyond: `storeFull`.
  package var locks = 100_000
  /// Leases that wait, counted once per lock; beyond: `tooManyWaiters`.
  package var waiters = 200_000
  /// Webhooks; beyond: `tooManyWebhooks`.
  package var webhooks = 1_024
  /// Webhooks of one agent, or of the operator; beyond: `tooManyWebhooks`.
  package var webhooksPerOwner = 16
  /// Suspended agents; beyond: `tooManySuspensions`.
  package var suspensions = 100_000
  /// The sum of the swarms' key-value quotas; beyond: `tooManySwarms`.
  package var scopeBytes = 64 * 1_024 * 1_024
  /// Open messages to one swarm, per source; beyond: `queueFull`.
  package var messagesPerSwarm = 10_000
  /// Bytes of all messages; beyond, finished ones are evicted, and then: `queueFull`.
  package var queueBytes = 16 * 1_024 * 1_024
  /// Sessions; beyond, the least recently used is evicted.
  package var sessions = 1_024
  /// Results that a session keeps; beyond: `tooManyUnacknowledged`.
  package var resultsPerSession = 4_096
  /// Results that all sessions keep; beyond, the least recently used session is evicted.
  package var results = 262_144
  /// The same as `idempotencyKeys` for a state that retains none; beyond, the oldest is evicted.
  package var legacyIdempotencyKeys = 16_384
  /// Results cached by idempotency key, which stay until a command prunes them;
  /// beyond: `tooManyNames`.
  package var idempotencyKeys = 262_144
  /// Events in the history; beyond, the oldest revisions are compacted.
  package var historyEvents = 65_536
  /// Bytes of the history, by `ControlEvent.byteCount`; beyond, the oldest revisions are compacted.
  package var historyBytes = 16 * 1_024 * 1_024

  /// The bounds that nodes use.
  package static let standard = ControlBounds()

  /// Starts from the bounds that nodes use.
  package init() {}
}
