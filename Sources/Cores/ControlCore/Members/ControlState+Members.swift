internal import Primitives
package import Records

extension ControlState {
  /// Sets a node's target role. A removed node requires `restoring`.
  mutating func setMember(
    _ node: NodeID, _ role: ControlRole, restoring: Bool, _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    if role == .edge, hostsSwarms(node) { return .refused(.swarm(.hostsSwarms)) }
    let position = memberTable.search(node)
    guard position.isFound else {
      if role != .voter && isLastFounder(node) { return .refused(.lastVoter) }
      return addMember(ControlMember(node: node, role: role), &notices)
    }
    let previous = memberTable[position].role
    if previous == nil && !restoring { return .refused(.memberRemoved) }
    if previous == role { return .unchanged }
    if previous == .voter && voterCount == 1 { return .refused(.lastVoter) }
    return change(ControlMember(node: node, role: role), from: previous, &notices)
  }

  /// Removes a node. An unknown node is also recorded as removed.
  mutating func removeMember(
    _ node: NodeID, _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    if hostsSwarms(node) { return .refused(.swarm(.hostsSwarms)) }
    let position = memberTable.search(node)
    guard position.isFound else {
      if isLastFounder(node) { return .refused(.lastVoter) }
      return addMember(ControlMember(node: node, role: nil), &notices)
    }
    guard let previous = memberTable[position].role else { return .unchanged }
    if previous == .voter && voterCount == 1 { return .refused(.lastVoter) }
    return change(ControlMember(node: node, role: nil), from: previous, &notices)
  }

  private mutating func addMember(
    _ member: ControlMember, _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    guard memberTable.count < ControlLimits.membersMax else {
      return .refused(.tooManyMembers)
    }
    return change(member, from: founders.contains(member.node) ? .voter : nil, &notices)
  }

  /// Whether `node`, which has no member record yet, is an initial member and the only voter.
  private func isLastFounder(_ node: NodeID) -> Bool {
    voterCount == 1 && founders.contains(node)
  }

  private mutating func change(
    _ member: ControlMember, from previous: ControlRole?, _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    advance()
    if previous == .voter { voterCount -= 1 }
    if member.role == .voter { voterCount += 1 }
    memberTable[member.node] = MemberRecord(role: member.role)
    notices.append(.memberChanged(member))
    return .memberChanged
  }

  /// Changes a setting. The protocol version never decreases.
  mutating func set(
    _ setting: ControlSetting, _ value: UInt64, _ notices: inout [ControlNotice]
  ) -> ControlOutcome {
    guard setting.range.contains(value), setting != .rules || value >= settings.protocolVersion
    else {
      return .refused(.settingOutOfRange)
    }
    if settings[setting] == value { return .unchanged }
    advance()
    if setting == .rules { settings.adoptEarlierDefaults(risingTo: value) }
    settings[setting] = value
    notices.append(.settingChanged(setting, value: value))
    return .settingChanged
  }

  /// All members in the order of their keys, removed ones included.
  package var members: [ControlMember] {
    memberTable.map { ControlMember(node: $0.key, role: $0.value.role) }
  }

  /// Returns a node's member record, if it has one.
  package func member(_ node: NodeID) -> ControlMember? {
    memberTable[node].map { ControlMember(node: node, role: $0.role) }
  }
}
