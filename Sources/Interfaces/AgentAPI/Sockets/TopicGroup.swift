internal import EventService
internal import AgentService
internal import Records
internal import ServiceKit

/// The WebSocket subscribers of a topic. Those that are caught up share one feed subscription.
final class TopicGroup: EventSubscriber {
  private let topic: Topic
  private unowned let registry: TopicRegistry
  let sockets: any BroadcastGroup
  private var handle: (any SubscriptionHandle)?
  /// Whether the last batch had a cursor; otherwise the next batch continues it.
  private var isAtCursor = true
  private var members: [UInt64: TopicSubscription] = [:]
  /// The members that have their own feed subscription.
  private var laggingMembers: [UInt64: TopicSubscription] = [:]
  private var isMergeScheduled = false

  init(of topic: Topic, in registry: TopicRegistry, _ sockets: any BroadcastGroup) {
    self.topic = topic
    self.registry = registry
    self.sockets = sockets
  }

  func begin(by credentials: Credentials) throws(APIProblem) {
    do throws(APIProblem) {
      handle = try registry.feed.begin(topic, after: nil, by: credentials, self)
    } catch {
      sockets.end()
      throw error
    }
    sockets.onReady = { [weak self] in self?.handle?.resume() }
    sockets.onLagging = { [weak self] id, lastCursor in self?.members[id]?.fallBehind(lastCursor) }
  }

  /// The shared cursor; `nil` in the middle of a delivery, when no member can join.
  var cursor: SwarmPosition? { isAtCursor ? handle?.cursor : nil }

  func add(_ member: TopicSubscription) { members[member.number] = member }

  func remove(_ member: TopicSubscription) {
    guard members.removeValue(forKey: member.number) != nil else { return }
    laggingMembers[member.number] = nil
    guard members.isEmpty else { return }
    handle?.cancel()
    handle = nil
    sockets.end()
    registry.close(self, of: topic)
  }

  /// Records that a member is catching up on its own subscription.
  func trackCatchUp(_ member: TopicSubscription) {
    laggingMembers[member.number] = member
    scheduleMerge()
  }

  /// Merges caught-up members into the broadcast in the next loop iteration.
  func scheduleMerge() {
    guard !isMergeScheduled, !laggingMembers.isEmpty else { return }
    isMergeScheduled = true
    registry.later { [weak self] in self?.mergeCaughtUp() }
  }

  private func mergeCaughtUp() {
    isMergeScheduled = false
    guard isAtCursor, let handle else { return }
    for member in laggingMembers.values where member.joinGroup(ifInSyncWith: handle) {
      laggingMembers[member.number] = nil
    }
  }

  // MARK: Events

  func receive(_ batch: EventBatch) -> Bool {
    isAtCursor = batch.cursor != nil
    scheduleMerge()
    return sockets.send(registry.text(of: batch), cursor: batch.cursor?.description)
  }

  func reset(_ topic: Topic, _ reason: String) {
    // No member can join until the next batch provides the cursor and checks for backpressure.
    isAtCursor = false
    _ = sockets.send(TopicRegistry.text(ofReset: topic, reason), cursor: nil)
  }
}
