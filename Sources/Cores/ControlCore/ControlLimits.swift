/// The bounds of single values of the control state, on the wire and in the state.
package enum ControlLimits {
  /// Bytes of a key's or lock's name.
  package static let nameBytes = 1...512
  /// Bytes of a value.
  package static let valueBytesMax = 64 * 1_024
  /// Milliseconds that a lease may be granted for.
  package static let leaseMilliseconds: ClosedRange<UInt32> = 500...86_400_000
  /// Milliseconds that a lease may wait for a lock.
  package static let waitMilliseconds: ClosedRange<UInt32> = 1...3_600_000
  /// Names of operations that one command forgets: what it costs must not hold up a node.
  package static let namesForgottenMax = 4_096
  /// Leases that wait for one lock; beyond: `tooManyWaiters`.
  package static let waitersPerLockMax = 1_024
  /// Members, removed ones included; beyond: `tooManyMembers`.
  package static let membersMax = 4_096
  /// Swarms besides `main`; beyond: `tooManySwarms`.
  package static let swarmsMax = 64
  /// Bytes of a webhook's URL.
  package static let webhookURLBytes = 2_048
  /// Rooms of a webhook.
  package static let webhookWordsMax = 16
  /// Types of events that a webhook wants. Before protocol version 7 there are fewer than 16.
  package static let webhookTypesMax = 32
  /// Bytes of the name of a room or type.
  package static let webhookWordBytes = 64
  /// Bytes of a cursor: more than a position takes that names as many lanes as it may.
  package static let webhookCursorBytes = 12_288
  /// Bytes of an event's name.
  package static let webhookEventBytes = 128
  /// Events that a webhook has given up. It takes 17 hours to give one up, so that in the month for
  /// which lanes are kept there are no more.
  package static let webhookDeadMax = 48
  /// News of webhooks in one command.
  package static let webhookNewsMax = 1_024
  /// Entries of one answer.
  package static let answerEntriesMax = 1_000
  /// Bytes of one answer after which no further entry is added.
  package static let answerBytesMax = 512 * 1_024
}

/// The bounds of a whole control state. What reaches one is refused or leaves, as each says.
///
/// Part of the rules: states that are to agree have equal bounds. A node uses `standard`, whose
/// snapshot stays below what a `RaftSnapshot` may have; smaller ones let simulations and tests
/// reach them.
package struct ControlBounds: Hashable, Sendable {
  /// Bytes of all keys, values and names of locks; beyond: `storeFull`.
  package var storeBytes = 64 * 1_024 * 1_024
  /// Keys; beyond: `storeFull`.
  package var keyCount = 1_000_000
  /// Leases; beyond: `tooManyLeases`.
  package var leases = 100_000
  /// Keys attached to one lease and locks that it holds or waits for; beyond: `leaseFull`. Bounds
  /// what the end of a lease does at once.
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
  /// Open messages to one swarm; beyond: `queueFull`.
  package var messagesPerSwarm = 10_000
  /// Bytes of all messages; beyond, finished ones leave, and then: `queueFull`.
  package var queueBytes = 16 * 1_024 * 1_024
  /// Sessions; beyond, the least recently used leaves.
  package var sessions = 1_024
  /// Results that a session keeps; beyond: `tooManyUnacknowledged`.
  package var resultsPerSession = 4_096
  /// Results that all sessions keep; beyond, the least recently used session leaves.
  package var results = 262_144
  /// Results that are remembered by idempotency name under the first rules; beyond, the oldest
  /// leaves.
  package var idempotencyNames = 16_384
  /// The same from rules 2 on, where they stay until they are forgotten by a command; beyond:
  /// `tooManyNames`.
  package var namesKept = 262_144
  /// Events in the history; beyond, the oldest revisions leave.
  package var historyEvents = 65_536
  /// Bytes of the history, by `ControlEvent.byteCount`; beyond, the oldest revisions leave.
  package var historyBytes = 16 * 1_024 * 1_024

  /// The bounds that nodes use.
  package static let standard = ControlBounds()

  /// Starts from the bounds that nodes use.
  package init() {}
}
