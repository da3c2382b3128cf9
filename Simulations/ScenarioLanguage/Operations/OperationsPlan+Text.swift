extension OperationsPlan {
  /// One numbered line for each of the first `count` episodes.
  package func lines(through count: Int = .max) -> [String] {
    episodes.prefix(count).enumerated().map { "\($0 + 1). \($1)" }
  }

  /// Returns the command-line options that reproduce the first `count` episodes.
  package func arguments(through count: Int = .max) -> String {
    "--seed \(seed) --nodes \(founderCount) --episodes \(min(count, episodes.count))"
  }
}

extension OperationsPlan.Episode: CustomStringConvertible {
  /// The procedure, its steps and its fault, on one line.
  package var description: String {
    let text =
      "\(procedure.rawValue), \(isLoaded ? "under load" : "idle"): "
      + steps.map(\.description).joined(separator: ", ")
    guard let disturbance else { return text }
    return text + "; \(disturbance.kind) for \(disturbance.milliseconds) ms, from "
      + "\(disturbance.leadMilliseconds) ms before '\(steps[disturbance.step])'"
  }
}

extension OperationsPlan.Step: CustomStringConvertible {
  /// The action, with nodes counted from 1.
  package var description: String {
    switch self {
    case .restart(let node): "restart \(node + 1)"
    case .replaceDisk(let node): "replace disk \(node + 1)"
    case .join(let node, let asVoter): "join \(node + 1) as \(asVoter ? "voter" : "learner")"
    case .changeValidators(let added, let removed):
      Fault(.changeValidators, [.nodes(added), .nodes(removed)]).label
    case .setRole(let node, let isVoter):
      Fault(.setRole(isVoter ? "voter" : "learner"), node: node).label
    case .loseHost(let node): "lose host \(node + 1)"
    case .remove(let node): Fault(.remove, node: node).label
    case .transferLeadership: "transfer leadership"
    case .restore(let node, let founders): "restore \(founders) nodes from a backup of \(node + 1)"
    }
  }
}

extension OperationsPlan.Disturbance.Kind: CustomStringConvertible {
  /// The fault, with nodes counted from 1.
  package var description: String {
    switch self {
    case .crash(let node): "crash \(node + 1)"
    case .pause(let node): "pause \(node + 1)"
    case .partition(let side): Fault.partition([side]).label + " | others"
    }
  }
}
