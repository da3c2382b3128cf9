internal import Primitives
internal import Records

/// The state of anti-entropy: pending fetches, and items that could not be fetched.
struct Repair: Sendable {
  /// The time that a text may trail its card before it is fetched. It is usually in flight.
  private static let fetchDelay = TimeSpan.milliseconds(100)
  /// The longest that later findings postpone the fetch.
  private static let fetchDelayMax = TimeSpan.seconds(1)
  /// Newly missing texts that are listed in RAM; beyond that the missing list is read.
  private static let recentMax = 16_384

  /// One pass over missing keys and texts.
  struct Round: Sendable {
    /// Whether the round covers all missing items rather than only recent ones.
    let isFull: Bool
    /// The items not yet loaded into a page.
    var keysLeft: [SpaceID]
    var textsLeft: [MemoryReference]
    /// The cursor in the missing list; only used in a full round.
    var hasMoreRows: Bool
    var lastRow: MemoryID?
    /// The current page: the spaces whose keys are requested, and the texts.
    var spaces: [SpaceID] = []
    var texts: [MemoryReference] = []
    /// The members still to query for the page, in order.
    var sources: [NodeID] = []
    /// Whether every member is asked for the page and has responded so far.
    var isConclusive = false
    var request: UInt64?
  }

  var round: Round?
  /// Whether a full round has ended since the last restart (R4).
  var isVerified = false
  var fullDue: Instant? = .origin
  /// The time at which `recent` and `recentKeys` are fetched.
  var recentDue: Instant?
  private var recentSince = Instant.origin
  /// The time at which `unavailable` and `unavailableKeys` are retried.
  var retryDue: Instant?
  var recent: [MemoryReference] = []
  var recentKeys: Set<SpaceID> = []
  /// Replicated spaces of which a key is not stored.
  var keyless: Set<SpaceID> = []
  /// Members that failed to respond in the latest round.
  var unresponsive: Set<NodeID> = []
  /// The length of the missing list: exact after a round, an estimate in between.
  var missingCount = 0

  /// Texts that an absent member may have.
  var unavailable: [MemoryID: SpaceID] = [:]
  var unavailableKeys: Set<SpaceID> = []
  /// Texts that no member has.
  var lost: [MemoryID: SpaceID] = [:]
  /// The public keys whose secrets no member has.
  var lostKeys: [SpaceID: [Digest]] = [:]
  /// Stored texts that were encrypted with such a key.
  var undecryptable: [MemoryID: SpaceID] = [:]

  /// Whether a round is active and has no request in flight.
  var canContinue: Bool { round.map { $0.request == nil } ?? false }

  var nextDeadline: Instant? {
    round == nil ? [fullDue, recentDue, retryDue].compactMap(\.self).min() : nil
  }

  /// Withdraws readiness until a new full round has ended.
  mutating func restart() {
    isVerified = false
    round = nil
    fullDue = .origin
  }

  /// Retries all failed fetches after a member has become reachable.
  mutating func retryAll(at now: Instant) {
    retryDue = now
    if !lost.isEmpty || !lostKeys.isEmpty { fullDue = min(fullDue ?? now, now) }
  }

  mutating func requestTexts(_ memories: [MemoryReference], at now: Instant) {
    guard !memories.isEmpty else { return }
    guard recent.count + memories.count <= Repair.recentMax else { return restart() }
    recent += memories
    scheduleFetch(at: now)
  }

  mutating func requestKeys(of space: SpaceID, at now: Instant) {
    keyless.insert(space)
    recentKeys.insert(space)
    scheduleFetch(at: now)
  }

  private mutating func scheduleFetch(at now: Instant) {
    if recentDue == nil { recentSince = now }
    recentDue = min(now + Repair.fetchDelay, recentSince + Repair.fetchDelayMax)
  }

  /// Records that the text which a card names is stored.
  mutating func recordStored(_ text: EncryptedContent) {
    abandon(text.memory)
    if lostKeys[text.space]?.contains(where: text.isEncrypted) == true {
      undecryptable[text.memory] = text.space
    }
  }

  /// Stops reporting a text.
  mutating func abandon(_ memory: MemoryID) {
    unavailable[memory] = nil
    lost[memory] = nil
    undecryptable[memory] = nil
  }

  /// Stops reporting anything of a space.
  mutating func abandon(_ space: SpaceID) {
    abandonKeys(of: space)
    unavailable = unavailable.filter { $0.value != space }
    lost = lost.filter { $0.value != space }
  }

  mutating func abandonKeys(of space: SpaceID) {
    keyless.remove(space)
    unavailableKeys.remove(space)
    guard lostKeys.removeValue(forKey: space) != nil else { return }
    undecryptable = undecryptable.filter { $0.value != space }
  }
}
