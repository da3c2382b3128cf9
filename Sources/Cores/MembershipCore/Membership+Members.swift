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
    var listed = members.filter { $0.node != node }.sorted { $0.node < $1.node }
    if listed.count > MembershipLimits.membersMax {
      counters.overflows += 1
      listed.removeSubrange(MembershipLimits.membersMax...)
    }
    var kept: [MemberEntry] = []
    kept.reserveCapacity(listed.count)
    var old = entries[...]
    for member in listed where kept.last?.node != member.node {
      while let entry = old.first, entry.node < member.node {
        old.removeFirst()
        forget(entry, keepingIn: &kept, at: now)
      }
      if let entry = old.first, entry.node == member.node {
        old.removeFirst()
        kept.append(entry)
        if entry.attributesIncarnation == 0 && entry.state != .removed {
          kept[kept.count - 1].attributes = member.attributes
        }
      } else {
        kept.append(
          MemberEntry(
            member, isConnected: isConnected(member.node), at: now, backoff: limits.announceMin))
      }
    }
    for entry in old { forget(entry, keepingIn: &kept, at: now) }
    entries = kept
    queue = queue.filter { $0.update.node == node || index(of: $0.update.node) != nil }
  }

  /// Drops an unlisted entry unless it records a removal.
  private mutating func forget(
    _ entry: MemberEntry, keepingIn kept: inout [MemberEntry], at now: Instant
  ) {
    if entry.state == .removed {
      kept.append(entry)
    } else if entry.state.isPresent {
      leaveRound(entry.node)
      recordViewChange(at: now)
    }
  }

  /// Marks a node as removed, whether or not it is listed.
  mutating func remove(
    _ removed: NodeID, at now: Instant, into effects: inout MembershipEffects
  ) {
    guard removed != node else { return }
    var slot = position(of: removed)
    if slot == entries.count || entries[slot].node != removed {
      guard let placeholder = MemberAttributes.empty else { return }
      entries.insert(
        MemberEntry(
          KnownMember(node: removed, attributes: placeholder), isConnected: isConnected(removed),
          at: now, backoff: limits.announceMin), at: slot)
    }
    if entries[slot].state != .removed { setState(.removed, at: slot, now, into: &effects) }
    queue.removeAll { $0.update.node == removed }
    relays.removeAll { $0.target == removed || $0.requester == removed }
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
    _ restored: NodeID, at now: Instant, into effects: inout MembershipEffects
  ) {
    guard let index = index(of: restored), entries[index].state == .removed else { return }
    entries[index] = MemberEntry(
      KnownMember(node: restored, attributes: entries[index].attributes),
      isConnected: isConnected(restored), at: now, backoff: limits.announceMin)
    effects.changes.append(
      MembershipEffects.Change(node: restored, old: .removed, new: .down, incarnation: 0))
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
    wantedIncarnation = max(wantedIncarnation, claimed + 1)
    adoptIncarnation(at: now)
  }

  /// Announces the wanted incarnation if it is durable.
  private mutating func adoptIncarnation(at now: Instant) {
    guard wantedIncarnation > incarnation, wantedIncarnation <= durableIncarnation else { return }
    incarnation = wantedIncarnation
    attributes = wantedAttributes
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
    let isLow = requestedIncarnation < wantedIncarnation + limits.incarnationReserve / 2
    guard isLow, !hasLeft else { return }
    requestedIncarnation = wantedIncarnation + limits.incarnationReserve
    effects.persistIncarnation = requestedIncarnation
  }

  /// This node's `alive` update.
  var ownRecord: MembershipUpdate {
    MembershipUpdate(node: node, incarnation: incarnation, claim: .alive(attributes))
  }
}
