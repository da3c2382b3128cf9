internal import Primitives
internal import Records

/// The member list, connections and the local incarnation.
extension Membership {
  /// Replaces the member list. New members start as down, and unlisted ones are dropped.
  mutating func setMembers(_ members: [KnownMember], at now: Instant) {
    if exchangeDue == nil {
      exchangeDue =
        now
        + TimeSpan(
          nanoseconds: random.next(below: max(1, limits.exchangeInterval.nanoseconds)))
    }
    var peers = members.filter { $0.node != node }.sorted { $0.node < $1.node }
    if peers.count > MembershipLimits.membersMax {
      counters.overflows += 1
      peers.removeSubrange(MembershipLimits.membersMax...)
    }
    var newEntries: [MemberEntry] = []
    newEntries.reserveCapacity(peers.count)
    var oldEntries = entries[...]
    for member in peers where newEntries.last?.node != member.node {
      while let entry = oldEntries.first, entry.node < member.node {
        oldEntries.removeFirst()
        forget(entry, keepingIn: &newEntries, at: now)
      }
      if let entry = oldEntries.first, entry.node == member.node {
        oldEntries.removeFirst()
        newEntries.append(entry)
        if entry.attributesIncarnation == 0 && entry.state != .removed {
          newEntries[newEntries.count - 1].attributes = member.attributes
        }
      } else {
        newEntries.append(
          MemberEntry(
            member, isConnected: isConnected(member.node), at: now, backoff: limits.announceMin))
      }
    }
    for entry in oldEntries { forget(entry, keepingIn: &newEntries, at: now) }
    entries = newEntries
    queue = queue.filter { $0.update.node == node || index(of: $0.update.node) != nil }
  }

  /// Drops an unlisted entry unless it records a removal.
  private mutating func forget(
    _ entry: MemberEntry, keepingIn newEntries: inout [MemberEntry], at now: Instant
  ) {
    if entry.state == .removed {
      newEntries.append(entry)
    } else if entry.state.isPresent {
      leaveRound(entry.node)
      recordViewChange(at: now)
    }
  }

  /// Marks a node as removed, whether or not it is listed.
  mutating func remove(
    _ peer: NodeID, at now: Instant, into effects: inout MembershipEffects
  ) {
    guard peer != node else { return }
    var slot = position(of: peer)
    if slot == entries.count || entries[slot].node != peer {
      guard let placeholder = MemberAttributes.empty else { return }
      entries.insert(
        MemberEntry(
          KnownMember(node: peer, attributes: placeholder), isConnected: isConnected(peer),
          at: now, backoff: limits.announceMin), at: slot)
    }
    if entries[slot].state != .removed { setState(.removed, at: slot, now, into: &effects) }
    queue.removeAll { $0.update.node == peer }
    relays.removeAll { $0.target == peer || $0.requester == peer }
    while entries.count(where: { $0.state == .removed }) > MembershipLimits.removedMax {
      slot =
        entries.indices.filter { entries[$0].state == .removed }
        .min { entries[$0].since < entries[$1].since } ?? slot
      entries.remove(at: slot)
      counters.overflows += 1
    }
  }

  /// Undoes a removal. The node's state is reset to down until it is seen again.
  mutating func restore(
    _ peer: NodeID, at now: Instant, into effects: inout MembershipEffects
  ) {
    guard let index = index(of: peer), entries[index].state == .removed else { return }
    entries[index] = MemberEntry(
      KnownMember(node: peer, attributes: entries[index].attributes),
      isConnected: isConnected(peer), at: now, backoff: limits.announceMin)
    effects.changes.append(
      MembershipEffects.Change(node: peer, old: .removed, new: .down, incarnation: 0))
  }

  /// Whether there is a connection to a node, listed or not.
  func isConnected(_ peer: NodeID) -> Bool { connections.contains(peer) }

  /// Records a connection and pushes the full state; the peer does the same.
  mutating func connect(
    _ peer: NodeID, at now: Instant, into effects: inout MembershipEffects
  ) {
    guard peer != node, !connections.contains(peer) else { return }
    guard connections.count < limits.connectionsMax else {
      counters.overflows += 1
      return
    }
    connections.append(peer)
    guard let index = index(of: peer) else { return }
    entries[index].isConnected = true
    entries[index].announceBackoff = limits.announceMin
    entries[index].announceDue = now + limits.announceMin
    exchange(with: index, wantsReply: false, into: &effects)
  }

  /// Records a lost connection and prioritizes an indirect probe of the member.
  mutating func disconnect(_ peer: NodeID, at now: Instant) {
    connections.removeAll { $0 == peer }
    guard let index = index(of: peer) else { return }
    entries[index].isConnected = false
    if entries[index].state == .alive { prioritizeProbe(peer) }
  }

  /// Announces the departure on every connection and stops sending.
  mutating func leave(at now: Instant, into effects: inout MembershipEffects) {
    guard !hasLeft else { return }
    if incarnation > 0 {
      let update = MembershipUpdate(node: node, incarnation: incarnation, claim: .left)
      for index in entries.indices where entries[index].isConnected {
        guard entries[index].state != .removed else { continue }
        emit(.gossip, [update], to: index, over: .reliable, into: &effects)
      }
    }
    hasLeft = true
    since = now
    probe = nil
    relays.removeAll()
    queue.removeAll()
  }

  // MARK: Local incarnation

  /// Requests an incarnation above `claimed`, which is announced once it is durable.
  mutating func raiseIncarnation(above claimed: UInt64, at now: Instant) {
    guard !hasLeft else { return }
    guard claimed < MembershipUpdate.incarnationMax / 4 else {
      counters.overflows += 1
      return
    }
    targetIncarnation = max(targetIncarnation, claimed + 1)
    adoptIncarnation(at: now)
  }

  /// Announces the target incarnation if it is durable.
  private mutating func adoptIncarnation(at now: Instant) {
    guard targetIncarnation > incarnation, targetIncarnation <= durableIncarnation else { return }
    incarnation = targetIncarnation
    attributes = targetAttributes
    enqueue(ownRecord, at: now)
  }

  /// Handles a durable reservation. The first one activates the node.
  mutating func announceIncarnation(at now: Instant, into effects: inout MembershipEffects) {
    let isFirst = incarnation == 0
    adoptIncarnation(at: now)
    guard isFirst, isActive else { return }
    since = now
    lastContact = now
    // Nodes that start together do not probe together.
    let phase = TimeSpan(nanoseconds: random.next(below: max(1, period.nanoseconds)))
    nextProbe = order.isEmpty ? nil : now + phase
    for index in entries.indices where entries[index].isConnected {
      exchange(with: index, wantsReply: false, into: &effects)
    }
  }

  /// Requests the reservation of more incarnations before they run out.
  mutating func reserveIncarnations(into effects: inout MembershipEffects) {
    let isLow = requestedIncarnation < targetIncarnation + limits.incarnationReserve / 2
    guard isLow, !hasLeft else { return }
    requestedIncarnation = targetIncarnation + limits.incarnationReserve
    effects.persistIncarnation = requestedIncarnation
  }

  /// This node's `alive` update.
  var ownRecord: MembershipUpdate {
    MembershipUpdate(node: node, incarnation: incarnation, claim: .alive(attributes))
  }
}
