package import Histories
package import Primitives

/// A fault, a recovery or an operator action.
package struct Fault: Hashable, Sendable {
  /// The nodes that a fault applies to.
  package enum Target: Hashable, Sendable {
    /// Nodes that the scenario names, by number or by region.
    case nodes([Int])
    /// The Raft leader at the time of the fault.
    case leader
    /// One node that is not the leader at that time.
    case follower
    case all
    /// The nodes that the fault's other targets leave out.
    case others
  }

  /// The effect of a fault. Unless stated otherwise, it has one target.
  package enum Kind: Hashable, Sendable {
    /// Nodes of different targets cannot reach each other; nodes in none are not affected.
    case partition
    /// The target is partitioned from all other nodes; with `all`, every node is.
    case isolate
    /// Messages from the first target to the second are dropped.
    case cut
    /// Messages from the first target to the second are held back.
    case clog
    /// Every message from or to the target takes `delay` longer.
    case slowNetwork(delay: TimeSpan)
    /// Every fault of the network ends. It has no target.
    case heal
    /// The process is killed.
    case crash
    /// The process is stopped gracefully, by SIGTERM.
    case stop
    /// A node that is down restarts from its disk.
    case start
    /// The process is suspended, as by SIGSTOP.
    case pause
    /// The node is wiped, and restarts as a new incarnation.
    case wipe
    /// A Raft log record is corrupted. The node detects it at its next start, and becomes a new
    /// incarnation.
    case corrupt
    /// A sync fails, which stops the node.
    case failSync
    /// The node crashes, and restarts as if it had joined from a snapshot: with the final state
    /// and only the last block.
    case rejoin
    /// The node crashes, and restarts with the latest binary.
    case upgrade
    /// Every group commit takes `latency` longer.
    case slowDisk(latency: TimeSpan)
    /// The wall clock jumps, and jumps back at the end of the fault.
    case clockJump(milliseconds: Int64)
    /// An operator adds a node that has not existed so far.
    case join
    /// An operator sets a node's role.
    case setRole(String)
    /// An operator removes a node.
    case remove
    /// An operator makes the target, which is the leader, transfer leadership.
    case transfer
    /// Every node's operator consents to adding the first target to the validators, and to
    /// removing the second.
    case changeValidators
    /// The node signs two bundles for one lane position. Half of its peers get the second one, or
    /// only the second target if there is one.
    case equivocate
    /// The node receives every kind of forged message.
    case forge
    /// A fault of the hardware, which needs the whole-node simulator.
    case hardware(HardwareFault)
    /// A host of a signed swarm misbehaves once. Only whole nodes can.
    case lie(Lie)
  }

  package var kind: Kind
  package var targets: [Target]
  /// The time after which this fault ends; `nil` if it lasts until `heal`, `start` or the end of
  /// the run, or has no extent.
  package var duration: TimeSpan?

  package static let heal = Fault(.heal, [])
  package static let transfer = Fault(.transfer, [.leader])

  package init(_ kind: Kind, _ targets: [Target], for duration: TimeSpan? = nil) {
    self.kind = kind
    self.targets = targets
    self.duration = duration
  }

  /// Makes a fault of one node.
  package init(_ kind: Kind, node: Int, for duration: TimeSpan? = nil) {
    self.init(kind, [.nodes([node])], for: duration)
  }

  /// Returns a partition into groups of nodes.
  package static func partition(_ groups: [[Int]]) -> Fault {
    Fault(.partition, groups.map(Target.nodes))
  }

  /// Whether it is a fault, as opposed to a recovery or an operator's request.
  package var isDisruptive: Bool {
    ![.heal, .start, .join, .remove, .transfer, .changeValidators].contains(kind) && !isRoleChange
  }

  /// Whether it affects links, as opposed to nodes.
  package var affectsLinks: Bool {
    if case .slowNetwork = kind { return true }
    return separatesNodes || kind == .cut || kind == .clog
  }

  /// Whether it divides the nodes into sides.
  package var separatesNodes: Bool { [.partition, .isolate, .lie(.silent)].contains(kind) }

  /// Whether it can only be injected into a running process.
  package var needsRunningNode: Bool {
    [.crash, .stop, .pause, .failSync, .equivocate, .forge].contains(kind)
  }

  /// Whether its target is only known when it is injected.
  package var targetsRole: Bool { targets.contains(.leader) || targets.contains(.follower) }

  /// Returns the fault with nodes in place of roles. A role that no node has selects none.
  package func resolved(leader: Int?, follower: Int?) -> Fault {
    let holders: [Target: [Int]] = [
      .leader: leader.map { [$0] } ?? [], .follower: follower.map { [$0] } ?? [],
    ]
    let chosen = targets.flatMap { holders[$0] ?? [] }
    var fault = self
    fault.targets = targets.map { target in
      // A node can be on only one side.
      if kind == .partition, case .nodes(let nodes) = target {
        return .nodes(nodes.filter { !chosen.contains($0) })
      }
      return holders[target].map(Target.nodes) ?? target
    }
    return fault
  }

  /// Returns the nodes of each target, given those that `all` stands for. Roles select none until
  /// they are resolved.
  package func groups(among all: [Int]) -> [[Int]] {
    let named = targets.map { $0 == .all ? all : $0.namedNodes }
    return zip(targets, named).map { target, nodes in
      target == .others ? all.filter { !named.joined().contains($0) } : nodes
    }
  }

  /// Returns the sides of a resolved fault that `separatesNodes`.
  package func sides(nodeCount: Int) -> [[Int]] {
    let all = Array(0..<nodeCount)
    if targets == [.all] { return all.map { [$0] } }
    let split = kind == .partition ? self : Fault(.partition, targets + [.others])
    return split.groups(among: all).filter { !$0.isEmpty }
  }

  /// Returns the links of a resolved fault that `affectsLinks`.
  package func links(nodeCount: Int) -> [FaultPhase.Link] {
    func links(from sources: [Int], to destinations: [Int]) -> [FaultPhase.Link] {
      sources.flatMap { from in
        destinations.filter { $0 != from }.map { FaultPhase.Link(from: from, to: $0) }
      }
    }
    if separatesNodes {
      let sides = sides(nodeCount: nodeCount)
      return sides.flatMap { side in
        links(from: side, to: sides.filter { $0 != side }.flatMap(\.self))
      }
    }
    let all = Array(0..<nodeCount)
    let groups = groups(among: all)
    guard case .slowNetwork = kind else { return links(from: groups[0], to: groups[1]) }
    return links(from: groups[0], to: all)
      + links(from: all.filter { !groups[0].contains($0) }, to: groups[0])
  }

  private var isRoleChange: Bool { if case .setRole = kind { true } else { false } }
}

extension Fault.Target {
  /// The nodes that the scenario names; empty for any other target.
  var namedNodes: [Int] { if case .nodes(let nodes) = self { nodes } else { [] } }
}
