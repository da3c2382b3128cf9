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
      }
    } catch {
      return .refused(.member(error))
    }
    guard before != (memberChanges, accessPolicy) else { return .unchanged }
    advance()
    return .memberChanged
  }

  private func index(ofChange id: NodeID) throws(MemberRefusal) -> Int {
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
    // Join tokens leave room for the operator's changes.
    let limit =
      Self.memberChangesMax - Self.finishedChangesMax - (change.signature == nil ? 128 : 0)
    guard memberChanges.count(where: { !$0.isFinished }) < limit else { throw .tooMany }
    while memberChanges.count(where: \.isFinished) > Self.finishedChangesMax,
      let oldest = memberChanges.firstIndex(where: \.isFinished)
    {
      memberChanges.remove(at: oldest)
    }
    memberChanges.append(change)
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
    if let enrollment, enrollment.node != node { return .used }
    if phase == .cancelled { return .revoked }
    guard enrollment == nil else { return nil }
    return phase != .invited || milliseconds >= terms.expiresMilliseconds ? .expired : nil
  }

  fileprivate mutating func enroll(_ new: Enrollment, at time: UInt64) throws(MemberRefusal) {
    if let refusal = refusal(of: new.node, at: time) { throw refusal }
    guard new.isValid(for: id) else { throw .invalidSignature }
    if enrollment == nil {
      enrollment = new
      phase = signature == nil ? .done : .joined
    }
  }

  fileprivate mutating func advance(to next: Phase) {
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
