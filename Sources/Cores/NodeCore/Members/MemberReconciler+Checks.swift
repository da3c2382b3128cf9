package import ControlCore
internal import ExecutionCore
internal import Primitives
package import Records

/// The checks that refuse a change, or pause its next step, because it would lose a quorum or data.
extension MemberReconciler {
  /// Returns the chains that a node's departure affects. For a drain, each has `preferred` as its
  /// successor if possible, or else the least loaded node that the operator has authorized before.
  package func seats(leftBy leaver: NodeID, isReplaced: Bool, preferred: NodeID? = nil)
    -> [ChangeTerms.Seat]
  {
    let swarms = state.swarms
    let current = validators[main, default: []]
    let hosted = swarms.filter { $0.host(leaver) != nil }
    if isReplaced { return ([main] + hosted.map(\.chain)).map { .init(on: $0) } }
    let invited = state.memberChanges.filter { $0.phase == .standby }.compactMap {
      $0.successor(on: main)
    }
    let lastResort = state.lastResortMembers
    func rank(_ node: NodeID) -> (tier: Int, load: Int, node: NodeID) {
      let tier = node == preferred ? 0 : lastResort.contains(node) ? 2 : 1
      return (tier, swarms.count { $0.host(node) != nil }, node)
    }
    let available = members.filter {
      $0 != leaver && reachable.contains($0) && !isLeaving($0)
        && control.desiredRole(of: $0) != .edge
    }.sorted { rank($0) < rank($1) }
    let trusted = available.filter {
      $0 == preferred || current.contains($0) || invited.contains($0)
    }
    let successor = trusted.first {
      current.contains(leaver) ? !current.contains($0) : $0 == preferred
    }
    var seats = [ChangeTerms.Seat(on: main, successor: successor)]
    for swarm in hosted {
      let candidates = swarm.genesis.followsHosts ? available : trusted
      let host = candidates.first { canSucceed(leaver, $0, in: swarm) }
      seats.append(ChangeTerms.Seat(on: swarm.chain, successor: host))
    }
    return seats
  }

  private func canSucceed(_ leaver: NodeID, _ node: NodeID, in swarm: SwarmRecord) -> Bool {
    guard swarm.host(node) != nil else { return hostFault(of: node, in: swarm) == nil }
    let current = validators[swarm.chain, default: []]
    return !swarm.genesis.followsHosts && current.contains(leaver) && !current.contains(node)
  }

  /// Returns the reason that a change cannot begin, if any.
  package func refusal(of change: MemberChange) -> String? {
    let terms = change.terms
    for node in ([terms.leaver] + terms.seats.map(\.successor)).compactMap(\.self) {
      guard members.contains(node) else { return "\(name(node)) is not a member" }
      guard node == terms.leaver || reachable.contains(node) else {
        return "\(name(node)) is unreachable; start it first"
      }
    }
    if let leaver = terms.leaver, terms.kind == .drain {
      guard reachable.contains(leaver) || change.isLeaverLost else {
        return
          "\(name(leaver)) is unreachable, so what only it holds would be lost; start it, "
          + "or pass --force"
      }
      if change.successor(on: main) == nil, let fault = demotionFault(of: leaver) { return fault }
    }
    return terms.seats.lazy.compactMap { refusal(of: $0, in: terms) }.first
  }

  private func refusal(of seat: ChangeTerms.Seat, in terms: ChangeTerms) -> String? {
    let swarm = state.swarms.first { $0.chain == seat.chain }
    guard swarm != nil || seat.chain == main else { return "the change is for an unknown chain" }
    let title = swarm?.name ?? "main"
    if let swarm, swarm.genesis.isSigned, mayChangeValidators(terms, on: seat.chain) {
      return "\(title) is signed, so the operator key cannot change its validators; "
        + "each of them must run 'swarmoracle validators change'"
    }
    if let swarm, terms.kind == .validators {
      if swarm.genesis.followsHosts {
        return "the validators of \(title) follow its hosts; see 'swarmoracle swarm hosts --help'"
      }
      if let node = seat.successor, !swarm.activeHosts.contains(node) {
        return "\(name(node)) is not a host of \(title); add it first"
      }
    }
    if let fault = finalityFault(on: seat.chain, of: title) { return fault }
    if let leaver = terms.leaver, !validators[seat.chain, default: []].contains(leaver) {
      return nil
    }
    let followsHosts = swarm?.genesis.followsHosts ?? false
    if !followsHosts, let fault = trustFault(on: seat.chain, of: title) { return fault }
    // An invited successor is not known yet.
    guard !terms.invites else { return nil }
    return fault(replacing: terms.leaver, by: seat.successor, on: seat.chain, of: title)
  }

  /// False only if the leaver is known not to be a validator of the chain.
  private func mayChangeValidators(_ terms: ChangeTerms, on chain: ChainID) -> Bool {
    guard let leaver = terms.leaver, let current = validators[chain] else { return true }
    return current.contains(leaver)
  }

  func finalityFault(on chain: ChainID, of swarm: String) -> String? {
    let hosts = state.swarms.first { $0.chain == chain }?.activeHosts
    guard let set = ValidatorSet(validators[chain] ?? hosts ?? []) else {
      return "the validators of \(swarm) are not known yet"
    }
    let down = set.members.filter { !reachable.contains($0) }
    guard down.count > set.faultsTolerated else { return nil }
    return
      "\(swarm) has no validator quorum without \(list(down)); start enough validators, or "
      + "see 'swarmoracle swarm recover --help'"
  }

  func trustFault(on chain: ChainID, of swarm: String) -> String? {
    guard let set = ValidatorSet(validators[chain] ?? []),
      set.members.count(where: { reachable.contains($0) && !unpinned.contains($0) }) < set.quorum
    else { return nil }
    return "too few validators of \(swarm) trust the operator key; run 'swarmoracle node trust' on "
      + list(set.members.filter(unpinned.contains))
  }

  /// Returns why the validators that would result are too few, or could not finalize.
  func fault(replacing leaver: NodeID?, by successor: NodeID?, on chain: ChainID, of swarm: String)
    -> String?
  {
    guard let current = validators[chain] else { return "waiting for a host of \(swarm)" }
    var next = current.filter { $0 != leaver && $0 != successor }
    if let successor { next.append(successor) }
    let minimum = chain == main ? min(ExecutionLimits.validatorsMin, current.count) : 1
    guard next.count >= minimum else {
      return
        "\(swarm) would have \(next.count) of the \(minimum) validators that it needs; add "
        + "a node, name a successor with --to, or use member replace"
    }
    guard let set = ValidatorSet(next) else { return "\(swarm) would have too many validators" }
    let down = next.filter { !reachable.contains($0) }
    return down.count > set.faultsTolerated
      ? "\(swarm) would lose its validator quorum without \(list(down))" : nil
  }

  func hostFault(of node: NodeID, in swarm: SwarmRecord) -> String? {
    if control.desiredRole(of: node) == .edge {
      return "\(name(node)) is an edge node, so it cannot host \(swarm.name)"
    }
    guard swarm.settings.isEncrypted, unencrypted.contains(node) else { return nil }
    return
      "\(swarm.name) is encrypted, and \(name(node)) has no master key; see 'swarmoracle "
      + "keys init --help'"
  }

  func demotionFault(of node: NodeID) -> String? {
    if desiredVoters == [node] {
      return "\(name(node)) is the only voter; promote another node first"
    }
    let missing = control.votersMissing(for: .setMember(node, role: .edge), at: now)
    return missing.isEmpty ? nil : "the other voters have no majority without \(list(missing))"
  }
}
