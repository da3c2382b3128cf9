internal import ExecutionCore
internal import Primitives

/// A generator of random episodes (runs of one operator procedure), using only procedures that the
/// manual allows for the current membership.
struct EpisodePlanner {
  typealias Step = OperationsPlan.Step

  /// Procedures, repeated by weight. Disk replacement is the most frequent, since it is the one
  /// that destroys state.
  private static let weightedProcedures: [OperationsPlan.Procedure] =
    OperationsPlan.Procedure.allCases + [.diskReplacement, .diskReplacement, .diskReplacement]
  /// Fewer voters would not survive the loss of a disk.
  private static let votersMin = 3

  var roster: OperationsPlan.Roster
  var random: Xoshiro256

  mutating func next() -> OperationsPlan.Episode {
    while true {
      let procedure = pick(EpisodePlanner.weightedProcedures)
      guard let steps = steps(of: procedure) else { continue }
      let isLoaded = random.chance(Ratio(1, in: 2))
      let isDisturbed = procedure != .restore && random.chance(Ratio(1, in: 2))
      let disturbedStep = isDisturbed ? random.next(below: steps.count) : nil
      var disturbance: OperationsPlan.Disturbance?
      for (index, step) in steps.enumerated() {
        if index == disturbedStep { disturbance = disturb(step, at: index) }
        roster.apply(step)
      }
      return OperationsPlan.Episode(
        procedure: procedure, steps: steps, isLoaded: isLoaded, disturbance: disturbance,
        roster: roster)
    }
  }

  /// The steps of a procedure; `nil` when the roster does not allow it.
  private mutating func steps(of procedure: OperationsPlan.Procedure) -> [Step]? {
    switch procedure {
    case .rollingRestart: return shuffled(roster.members).map(Step.restart)
    case .diskReplacement:
      let count = pick([1, 2, 2, 3, roster.members.count])
      return shuffled(roster.members).prefix(count).map(Step.replaceDisk)
    case .addMember: return addition()
    case .removeMember: return removal()
    case .replaceMember: return replacement()
    case .validatorChange: return validatorChange()
    case .roleChange:
      let node = pick(roster.members)
      let isVoter = roster.voters.contains(node)
      return canSpareVote(of: node) ? [.setRole(node, isVoter: !isVoter)] : nil
    case .leaderTransfer: return [.transferLeadership]
    case .restore: return [.restore(from: pick(roster.members), founders: roster.members.count)]
    }
  }

  private mutating func addition() -> [Step]? {
    guard roster.members.count < OperationsPlan.sizes.upperBound else { return nil }
    let node = roster.nodeCount
    let join = Step.join(node, asVoter: random.chance(Ratio(1, in: 2)))
    return random.chance(Ratio(1, in: 2))
      ? [join] : [join, .changeValidators(added: [node], removed: [])]
  }

  private mutating func removal() -> [Step]? {
    let node = pick(roster.members)
    guard roster.members.count > OperationsPlan.sizes.lowerBound, canSpareVote(of: node) else {
      return nil
    }
    guard roster.validators.contains(node) else { return [.remove(node)] }
    guard roster.validators.count > ExecutionLimits.validatorsMin else { return nil }
    return [.changeValidators(added: [], removed: [node]), .remove(node)]
  }

  /// Replacing a lost validator needs a quorum of the others, which is impossible with only three
  /// validators.
  private mutating func replacement() -> [Step]? {
    let lostNode = pick(roster.members)
    let newNode = roster.nodeCount
    let isValidator = roster.validators.contains(lostNode)
    guard !isValidator || roster.validators.count >= ExecutionLimits.validatorsMin else {
      return nil
    }
    return [.loseHost(lostNode), .join(newNode, asVoter: roster.voters.contains(lostNode))]
      + (isValidator ? [.changeValidators(added: [newNode], removed: [lostNode])] : []) + [
        .remove(lostNode)
      ]
  }

  private mutating func validatorChange() -> [Step]? {
    let changeMax = max(1, (roster.validators.count - 1) / 3)
    let others = shuffled(roster.members.filter { !roster.validators.contains($0) })
    let added = others.prefix(random.next(below: changeMax + 1)).sorted()
    let spare = max(0, roster.validators.count + added.count - ExecutionLimits.validatorsMin)
    let removed = shuffled(roster.validators).prefix(random.next(below: min(changeMax, spare) + 1))
    guard !added.isEmpty || !removed.isEmpty else { return nil }
    return [.changeValidators(added: added, removed: removed.sorted())]
  }

  private mutating func disturb(_ step: Step, at index: Int) -> OperationsPlan.Disturbance {
    let victim = pick(roster.members.filter { $0 != step.node })
    let side = shuffled(roster.members).prefix(1 + random.next(below: roster.members.count / 2))
    let lead = random.next(in: 0...500)
    return OperationsPlan.Disturbance(
      kind: pick([.crash(victim), .pause(victim), .partition(side.sorted())]), step: index,
      leadMilliseconds: lead, milliseconds: lead + random.next(in: 200...3_000))
  }

  private func canSpareVote(of node: Int) -> Bool {
    !roster.voters.contains(node) || roster.voters.count > EpisodePlanner.votersMin
  }

  private mutating func pick<Element>(_ elements: [Element]) -> Element {
    elements[random.next(below: elements.count)]
  }

  private mutating func shuffled(_ nodes: [Int]) -> [Int] {
    var nodes = nodes
    random.shuffle(&nodes)
    return nodes
  }
}
