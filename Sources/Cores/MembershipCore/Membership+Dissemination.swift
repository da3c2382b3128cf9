internal import Primitives
internal import Records

/// An update queued for dissemination.
struct QueuedUpdate: Sendable {
  let update: MembershipUpdate
  let byteCount: Int
  /// Higher for more recent updates.
  let order: UInt64
  var transmitCount = 0
}

/// Message sending, with piggybacked updates.
extension Membership {
  /// Queues an update for piggybacking and drops those that it supersedes.
  mutating func enqueue(_ update: MembershipUpdate, at now: Instant) {
    guard isActive else { return }
    if queue.contains(where: { $0.update == update }) { return }
    queue.removeAll { queued in
      guard queued.update.node == update.node else { return false }
      return queued.update.incarnation != update.incarnation
        || queued.update.state != .suspect || update.state != .suspect
    }
    if queue.count >= limits.queueMax {
      counters.overflows += 1
      queue.removeLast()
    }
    queue.insert(
      QueuedUpdate(update: update, byteCount: update.byteCount, order: nextOrder), at: 0)
    nextOrder += 1
    if gossipDue == nil {
      let earliest = lastGossip.map { $0 + gossipInterval } ?? now
      gossipDue = max(now, earliest)
    }
  }

  /// The interval between dedicated gossip messages while updates are queued.
  private var gossipInterval: TimeSpan { period.scaled(by: 1, over: 2) }

  /// The number of times that each update is sent.
  private var retransmitsMax: Int {
    limits.retransmitFactor * Scale.decimalDigits(entries.count + 2)
  }

  /// Sends the queued updates to a few random members.
  mutating func gossipUpdates(at now: Instant, into effects: inout MembershipEffects) {
    lastGossip = now
    let receivers = pickReachable(limits.gossipFanout) { _ in true }
    // A new connection starts with a full state exchange, so the queue is not needed.
    if receivers.isEmpty { queue.removeAll() }
    for index in receivers where !queue.isEmpty {
      send(.gossip, to: index, over: .datagram, into: &effects)
    }
    gossipDue = queue.isEmpty ? nil : now + gossipInterval
  }

  /// Returns up to `count` random members that are live and connected.
  mutating func pickReachable(
    _ count: Int, where isEligible: (MemberEntry) -> Bool
  ) -> [Int] {
    var candidates: [Int] = []
    for index in entries.indices where entries[index].isReachable && isEligible(entries[index]) {
      candidates.append(index)
    }
    var picked: [Int] = []
    while picked.count < count, !candidates.isEmpty {
      let slot = random.next(below: candidates.count)
      candidates.swapAt(slot, candidates.count - 1)
      picked.append(candidates.removeLast())
    }
    return picked
  }

  /// Sends a message with as many updates as fit. Updates about the receiver come first, so that it
  /// can refute them, then requested updates, then queued updates by lowest transmit count, newest
  /// first.
  mutating func send(
    _ body: MembershipMessage.Body, to index: Int, over channel: MembershipChannel,
    withOwnRecord: Bool = false, about subject: Int? = nil,
    into effects: inout MembershipEffects
  ) {
    guard isActive, entries[index].isConnected, entries[index].state != .removed else { return }
    var updates: [MembershipUpdate] = []
    let receiver = entries[index]
    if receiver.state != .alive || receiver.hasStaleIncarnation, let record = receiver.record {
      updates.append(record)
    }
    if withOwnRecord { updates.append(ownRecord) }
    if let subject, let record = entries[subject].record { updates.append(record) }
    let head = MembershipMessage(incarnation: incarnation, load: load, body: body, updates: [])
    var freeBytes = MembershipMessage.datagramBytesMax - head.headByteCount
    for update in updates { freeBytes -= update.byteCount }
    precondition(freeBytes >= 0, "\(-freeBytes) bytes too many in a datagram")
    fill(&updates, freeBytes: freeBytes, for: receiver.node)
    emit(body, updates, to: index, over: channel, into: &effects)
  }

  private mutating func fill(
    _ updates: inout [MembershipUpdate], freeBytes: Int, for receiver: NodeID
  ) {
    guard !queue.isEmpty else { return }
    var freeBytes = freeBytes
    var didAppend = false
    let included = updates
    for slot in queue.indices {
      // The minimum size of an update.
      if freeBytes < 34 { break }
      let queued = queue[slot]
      guard queued.byteCount <= freeBytes, queued.update.node != receiver,
        !included.contains(queued.update)
      else { continue }
      freeBytes -= queued.byteCount
      updates.append(queued.update)
      queue[slot].transmitCount += 1
      didAppend = true
    }
    guard didAppend else { return }
    let limit = retransmitsMax
    queue.removeAll { $0.transmitCount >= limit }
    queue.sort {
      $0.transmitCount != $1.transmitCount
        ? $0.transmitCount < $1.transmitCount : $0.order > $1.order
    }
  }

  /// Appends a message to the effects.
  mutating func emit(
    _ body: MembershipMessage.Body, _ updates: [MembershipUpdate], to index: Int,
    over channel: MembershipChannel, into effects: inout MembershipEffects
  ) {
    precondition(
      incarnation <= durableIncarnation,
      "M1: incarnation \(incarnation) is announced, \(durableIncarnation) is durable")
    switch channel {
    case .datagram: counters.datagrams += 1
    case .reliable: counters.reliables += 1
    }
    effects.sends.append(
      MembershipEffects.Send(
        node: entries[index].node, channel: channel,
        message: MembershipMessage(
          incarnation: incarnation, load: load, body: body, updates: updates)))
  }

  // MARK: Full state exchange

  /// Sends the full state over the reliable channel.
  mutating func exchange(
    with index: Int, wantsReply: Bool, into effects: inout MembershipEffects
  ) {
    guard isActive, entries[index].isConnected, entries[index].state != .removed else { return }
    counters.exchanges += 1
    var updates = [ownRecord]
    for entry in entries where entry.state != .removed {
      // Send the state first, so that a down member's attributes do not briefly mark it alive.
      if let record = entry.record { updates.append(record) }
      let hasAttributes = entry.state == .alive && entry.attributesIncarnation == entry.incarnation
      if !hasAttributes, let announcement = entry.announcement { updates.append(announcement) }
    }
    emit(.exchange(wantsReply: wantsReply), updates, to: index, over: .reliable, into: &effects)
  }

  /// Replies to an exchange, at most once per `exchangeReplyMin` for each member.
  mutating func replyToExchange(
    with index: Int, at now: Instant, into effects: inout MembershipEffects
  ) {
    if let last = entries[index].exchangedAt, now.since(last) < limits.exchangeReplyMin { return }
    entries[index].exchangedAt = now
    exchange(with: index, wantsReply: false, into: &effects)
  }
}
