internal import Primitives
internal import Records

/// The state of anti-entropy: pending fetches, and items that could not be fetched.
struct Repair: Sendable {
  /// The time that a text may trail its card before it is fetched. It is usually in flight.
  private static let fetchDelay = TimeSpan.milliseconds(100)
  /// The maximum time by which newly missing items can postpone a fetch.
  private static let fetchDelayMax = TimeSpan.seconds(1)
  /// The maximum number of newly missing texts tracked in RAM; beyond it, the stored missing list
  /// is read.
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
  /// The time at which `recentTexts` and `recentKeys` are fetched.
  var recentDue: Instant?
  private var recentSince = Instant.origin
  /// The time at which `unavailableTexts` and `unavailableKeys` are retried.
  var retryDue: Instant?
  var recentTexts: [MemoryReference] = []
  var recentKeys: Set<SpaceID> = []
  /// Replicated spaces with a missing key.
  var keylessSpaces: Set<SpaceID> = []
  /// Members that failed to respond in the latest round.
  var unresponsiveNodes: Set<NodeID> = []
  /// The length of the missing list: exact after a round, an estimate in between.
  var missingCount = 0

  /// Texts that an absent member may have.
  var unavailableTexts: [MemoryID: SpaceID] = [:]
  var unavailableKeys: Set<SpaceID> = []
  /// Texts that no member has.
  var lostTexts: [MemoryID: SpaceID] = [:]
  /// The public keys whose secrets no member has.
  var lostKeys: [SpaceID: [Digest]] = [:]
  /// Stored texts that were encrypted with a lost key.
  var undecryptableTexts: [MemoryID: SpaceID] = [:]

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
    if !lostTexts.isEmpty || !lostKeys.isEmpty { fullDue = min(fullDue ?? now, now) }
  }

  mutating func requestTexts(_ memories: [MemoryReference], at now: Instant) {
    guard !memories.isEmpty else { return }
    guard recentTexts.count + memories.count <= Repair.recentMax else { return restart() }
    recentTexts += memories
    scheduleFetch(at: now)
  }

  mutating func requestKeys(of space: SpaceID, at now: Instant) {
    keylessSpaces.insert(space)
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
    if let keys = lostKeys[text.space], keys.contains(where: text.isEncrypted) {
      undecryptableTexts[text.memory] = text.space
    }
  }

  /// Stops reporting a text.
  mutating func abandon(_ memory: MemoryID) {
    unavailableTexts[memory] = nil
    lostTexts[memory] = nil
    undecryptableTexts[memory] = nil
  }

  /// Stops reporting the texts and keys of a space.
  mutating func abandon(_ space: SpaceID) {
    abandonKeys(of: space)
    unavailableTexts = unavailableTexts.filter { $0.value != space }
    lostTexts = lostTexts.filter { $0.value != space }
  }

  mutating func abandonKeys(of space: SpaceID) {
    keylessSpaces.remove(space)
    unavailableKeys.remove(space)
    guard lostKeys.removeValue(forKey: space) != nil else { return }
    undecryptableTexts = undecryptableTexts.filter { $0.value != space }
  }
}
