internal import EventService
internal import AgentService
internal import Records
internal import ServiceKit

/// One WebSocket client's subscription to a topic.
final class TopicSubscription: EventSubscriber {
  private enum State {
    /// Has its own feed subscription.
    case catchingUp(any SubscriptionHandle)
    /// Receives the group's broadcast.
    case live
    /// Resumes from this position once the socket has drained.
    case behind(SwarmPosition)
    case ended
  }

  let number: UInt64
  /// The authorization check before each batch of its own feed subscription.
  var isAllowed = { true }
  private let topic: Topic
  let credentials: Credentials
  private let socket: any MessageSocket
  private unowned let registry: TopicRegistry
  /// `nil` for a topic that is not shared.
  private let group: TopicGroup?
  private var state = State.ended
  /// Whether the last batch had a cursor.
  private var isAtCursor = true
  /// Whether its feed subscription is paused until the socket drains.
  private var isPaused = false

  init(
    _ number: UInt64, _ topic: Topic, _ credentials: Credentials, on socket: any MessageSocket,
    in registry: TopicRegistry, _ group: TopicGroup?
  ) {
    self.number = number
    self.topic = topic
    self.credentials = credentials
    self.socket = socket
    self.registry = registry
    self.group = group
    group?.add(self)
  }

  /// Starts after a cursor, or from now.
  func begin(
    after cursor: SwarmPosition?, onJoined: (SwarmPosition) -> Void
  ) throws(APIProblem) {
    // The group already got the current states, so a new member needs its own subscription for
    // them.
    if cursor == nil, !topic.hasStates, let group, let current = group.cursor {
      onJoined(current)
      state = .live
      group.sockets.add(socket, member: number)
    } else {
      let handle = try subscribe(after: cursor)
      onJoined(cursor ?? handle.cursor)
    }
  }

  @discardableResult
  private func subscribe(after cursor: SwarmPosition?) throws(APIProblem) -> any SubscriptionHandle
  {
    let handle = try registry.feed.begin(topic, after: cursor, by: credentials, self)
    state = .catchingUp(handle)
    isAtCursor = true
    isPaused = false
    group?.trackCatchUp(self)
    return handle
  }

  /// Ends the subscription.
  func leave() {
    switch state {
    case .catchingUp(let handle): handle.cancel()
    case .live: group?.sockets.remove(socket)
    case .behind, .ended: break
    }
    state = .ended
    group?.remove(self)
  }

  /// Switches to the group's broadcast if caught up, and returns whether it did.
  func joinGroup(ifInSyncWith shared: any SubscriptionHandle) -> Bool {
    guard case .catchingUp(let handle) = state, isAtCursor, !isPaused, let group,
      handle.isAtPosition(of: shared)
    else { return false }
    handle.cancel()
    state = .live
    group.sockets.add(socket, member: number)
    return true
  }

  /// Records that the client was dropped from the broadcast after `lastCursor`.
  func fallBehind(_ lastCursor: String) {
    guard case .live = state else { return }
    guard let cursor = SwarmPosition(lastCursor) else {
      preconditionFailure("this node wrote the invalid position \(lastCursor)")
    }
    registry.lagCount += 1
    state = .behind(cursor)
  }

  /// Resumes delivery after the socket has drained.
  func resume() {
    switch state {
    case .catchingUp(let handle):
      guard isPaused else { return }
      isPaused = false
      handle.resume()
    case .behind(let cursor):
      do throws(APIProblem) {
        try subscribe(after: cursor)
      } catch {
        // The feed rejected the subscription; the client can reconnect with its cursors.
        socket.close(RPCSession.CloseCode.slow, "slow")
      }
    case .live, .ended: break
    }
  }

  // MARK: Events

  func receive(_ batch: EventBatch) -> Bool {
    guard isAllowed() else { return false }
    isAtCursor = batch.cursor != nil
    socket.send(registry.text(of: batch))
    group?.scheduleMerge()
    isPaused = socket.pendingBytes >= TopicRegistry.pendingBytesMax
    return !isPaused
  }

  func reset(_ topic: Topic, _ reason: String) {
    socket.send(TopicRegistry.text(ofReset: topic, reason))
  }
}
