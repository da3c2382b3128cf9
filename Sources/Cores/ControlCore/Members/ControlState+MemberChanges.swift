internal import Primitives
package import Records
internal import Wire

/// The records of membership changes, and the access policy.
extension ControlState {
  package static let memberChangesMax = 512
  /// The finished changes that are kept, to tell a late joiner why it is refused.
  private static let finishedChangesMax = 128

  /// Returns the change with an ID.
  package func memberChange(_ id: NodeID) -> MemberChange? { memberChanges.first { $0.id == id } }

  mutating func perform(_ command: MemberCommand) -> ControlOutcome {
    let before = (memberChanges, accessPolicy)
    do throws(MemberRefusal) {
      switch command {
      case .begin(let change) where change.terms.kind == .group:
        try beginGroup(MemberChange(change.terms, signature: change.signature))
      case .begin(let change):
        try begin(
          MemberChange(change.terms, signature: change.signature, isLeaverLost: change.isLeaverLost)
        )
      case .enroll(let id, let enrollment, let time):
        let index = try index(ofChange: id)
        try memberChanges[index].enroll(enrollment, at: time)
      case .advance(let id, let phase):
        let index = try index(ofChange: id)
        memberChanges[index].advance(to: phase)
      case .declareLost(let id): memberChanges[try index(ofChange: id)].isLeaverLost = true
      case .setPolicy(let policy): try set(policy)
      case .admit(let admission): try admit(admission)
      }
    } catch {
      return .refused(.member(error))
    }
    guard before != (memberChanges, accessPolicy) else { return .unchanged }
    advance()
    return .memberChanged
  }

  func index(ofChange id: NodeID) throws(MemberRefusal) -> Int {
    guard let index = memberChanges.firstIndex(where: { $0.id == id }) else { throw .unknown }
    return index
  }

  private mutating func begin(_ change: MemberChange) throws(MemberRefusal) {
    if let existing = memberChange(change.id) {
      guard existing.terms == change.terms else { throw .conflict }
      return
    }
    guard !memberChanges.contains(where: { $0.isInProgress && $0.conflicts(with: change) }) else {
      throw .conflict
    }
    try checkRoom(for: 1, areSigned: change.signature != nil)
    append(change)
  }

  /// Throws unless more changes can be recorded. Unsigned ones leave room for the operator's.
  func checkRoom(for count: Int, areSigned: Bool) throws(MemberRefusal) {
    let limit = Self.memberChangesMax - Self.finishedChangesMax - (areSigned ? 0 : 128)
    guard memberChanges.count(where: { !isObsolete($0) }) + count <= limit else { throw .tooMany }
  }

  mutating func append(_ change: MemberChange) {
    while memberChanges.count(where: isObsolete) > Self.finishedChangesMax,
      let oldest = memberChanges.firstIndex(where: isObsolete)
    {
      memberChanges.remove(at: oldest)
    }
    memberChanges.append(change)
  }

  /// Whether a change may be forgotten. A group's record has the names of its nodes, and only the
  /// change that admitted a node says that it is behind NAT.
  private func isObsolete(_ change: MemberChange) -> Bool {
    change.isFinished && change.terms.kind != .group && memberBehindNAT(admittedBy: change) == nil
  }

  func isRemoved(_ node: NodeID) -> Bool { member(node).map { $0.role == nil } ?? false }

  // MARK: Members behind NAT

  /// The members that were invited as being behind NAT. Lookup only.
  package var membersBehindNAT: Set<NodeID> { Set(memberChanges.compactMap(memberBehindNAT)) }

  /// The members that get replicas and swarms only if no other member can take them: those behind
  /// NAT to which the operator has given no role. Lookup only.
  package var lastResortMembers: Set<NodeID> {
    let nodes = memberChanges.filter { $0.terms.role == nil }.compactMap(memberBehindNAT)
    // The reconciler promotes to voter by itself, but only the operator makes a learner.
    return Set(nodes.filter { member($0)?.role != .learner })
  }

  private func memberBehindNAT(admittedBy change: MemberChange) -> NodeID? {
    // A join token has the flag only because it has no address to check.
    guard avoidsMembersBehindNAT, change.terms.isBehindNAT,
      !change.isJoinToken, let node = change.enrollment?.node, !isRemoved(node)
    else { return nil }
    return node
  }

  private mutating func set(_ policy: AccessPolicy) throws(MemberRefusal) {
    guard policy != accessPolicy else { return }
    guard policy.isValid else { throw .invalidSignature }
    guard policy.supersedes(accessPolicy, pinnedKey: policy.signer) else { throw .stalePolicy }
    accessPolicy = policy
    // A restored cluster has another operator key, and stays closed by its settings.
    if policy.isClosed {
      settings[.registration] = 1
      settings[.reads] = 1
    }
  }

  // MARK: Snapshots

  func writeMemberChanges(into writer: inout WireWriter) {
    _ = writer.list(memberChanges, bytesEach: 0, RawSpan())
    _ = writer.optional(accessPolicy, RawSpan())
  }

  mutating func readMemberChanges(_ span: borrowing RawSpan, _ cursor: inout WireCursor)
    throws(WireError)
  {
    memberChanges = try cursor.list([], limit: Self.memberChangesMax, bytesEach: 40, span)
    accessPolicy = try cursor.optional(nil, span)
    let hasUniqueIDs = Set(memberChanges.map(\.id)).count == memberChanges.count
    let hasValidPolicy = accessPolicy?.isValid ?? true
    guard hasUniqueIDs, hasValidPolicy else { throw .invalid("unsound membership changes") }
  }
}

extension MemberChange {
  /// Returns why a node cannot use the invitation. The node that has used it may retry.
  package func refusal(of node: NodeID, at milliseconds: UInt64) -> MemberRefusal? {
    guard terms.invites else { return .unknown }
    if groupMembers.contains(where: { $0.node == node }) { return nil }
    if let enrollment, enrollment.node != node { return .used }
    if phase == .cancelled { return .revoked }
    guard enrollment == nil else { return nil }
    return phase != .invited || milliseconds >= terms.expiresMilliseconds ? .expired : nil
  }

  fileprivate mutating func enroll(_ new: Enrollment, at time: UInt64) throws(MemberRefusal) {
    guard terms.kind != .group else { throw .unknown }
    if let refusal = refusal(of: new.node, at: time) { throw refusal }
    guard new.isValid(for: id) else { throw .invalidSignature }
    if enrollment == nil {
      enrollment = new
      phase = signature == nil ? .done : .joined
    }
  }

  mutating func advance(to next: Phase) {
    // An expired group can be renewed, so it must be revocable too.
    if terms.kind == .group, next == .cancelled { return phase = .cancelled }
    guard !isFinished, next.rawValue > phase.rawValue else { return }
    switch next {
    case .cancelled: break
    case .expired: guard phase == .invited else { return }
    // Only an enrollment uses an invitation.
    case .invited, .joined, .running, .standby, .done: guard phase != .invited else { return }
    }
    phase = next
  }

  /// Two changes that each shrink the cluster were checked against the same state.
  fileprivate func conflicts(with other: MemberChange) -> Bool {
    let ours = terms
    let theirs = other.terms
    // A group's name and address are not those of a node.
    guard ours.kind != .group else { return false }
    if !ours.name.isEmpty, ours.name == theirs.name { return true }
    if !ours.address.isEmpty, ours.address == theirs.address { return true }
    guard ours.leaver != nil, theirs.leaver != nil else { return false }
    // A swarm that was created after a change was signed needs a change of its own.
    if theirs.kind == .validators, !theirs.seats.contains(where: { covers($0.chain) }) {
      return false
    }
    let doBothShrink = !ours.invites && !theirs.invites
    return ours.leaver == theirs.leaver || doBothShrink
  }
}
