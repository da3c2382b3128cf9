internal import Primitives

/// A random sequence of the procedures that the manual documents for operators, mixed with faults.
///
/// The plan is a function of its seed and its size, and is independent of how it is executed:
/// `simulate operations` and `drill operations` run the same plan. Every step is one that the
/// manual allows in the state left by the preceding steps.
///
/// Nodes are counted from 0 here and from 1 in the text form. A node that joins gets the next
/// unused number; after a restore the new cluster counts from 0 again.
package struct OperationsPlan: Hashable, Sendable {
  /// One action of the operator. The next one begins when its stated wait has ended.
  package enum Step: Hashable, Sendable {
    /// Stops a node, starts it, and waits until it is ready.
    case restart(Int)
    /// Stops a node, deletes its data directory, starts it, and waits until it is ready.
    case replaceDisk(Int)
    /// Starts a new node with a join token, and waits until it is ready.
    case join(Int, asVoter: Bool)
    /// Has all running validators consent to a change, and waits until it is in force.
    case changeValidators(added: [Int], removed: [Int])
    /// Makes a member a Raft voter or a learner, and waits for the reply.
    case setRole(Int, isVoter: Bool)
    /// Loses a node's host permanently and without warning.
    case loseHost(Int)
    /// Removes a non-validator member, waits for the reply, and stops it permanently.
    case remove(Int)
    /// Transfers Raft leadership, and waits until there is a leader.
    case transferLeadership
    /// Backs up at a node, loses all hosts, starts a new cluster of `founders` nodes from the
    /// backup, and waits until all are ready.
    case restore(from: Int, founders: Int)
  }

  /// The kind of an episode.
  package enum Procedure: String, CaseIterable, Sendable {
    /// Every member is restarted in turn.
    case rollingRestart = "rolling restart"
    /// One or more members get an empty disk in turn.
    case diskReplacement = "disk replacement"
    /// A node joins, and may become a validator.
    case addMember = "member addition"
    /// A running member leaves.
    case removeMember = "member removal"
    /// A new node replaces one whose host is lost.
    case replaceMember = "member replacement"
    /// Validators are added or removed.
    case validatorChange = "validator change"
    /// A voter becomes a learner, or a learner a voter.
    case roleChange = "role change"
    /// Raft leadership is transferred.
    case leaderTransfer = "leader transfer"
    /// A new cluster is made from a backup.
    case restore = "backup and restore"
  }

  /// A fault that overlaps a step and ends by itself. A later step that acts on a crashed or paused
  /// node waits for that end.
  package struct Disturbance: Hashable, Sendable {
    /// The kind of fault.
    package enum Kind: Hashable, Sendable {
      /// The node is killed, and started again at the end.
      case crash(Int)
      /// The node is suspended, as by SIGSTOP.
      case pause(Int)
      /// These nodes, at most half of the members, are partitioned from the rest.
      case partition([Int])
    }

    /// A crash or pause never hits the node that its step acts on.
    package let kind: Kind
    /// The index of the step that it overlaps.
    package let step: Int
    /// The time by which it precedes that step.
    package let leadMilliseconds: UInt64
    /// The total duration, which exceeds the lead.
    package let milliseconds: UInt64

    package init(kind: Kind, step: Int, leadMilliseconds: UInt64, milliseconds: UInt64) {
      self.kind = kind
      self.step = step
      self.leadMilliseconds = leadMilliseconds
      self.milliseconds = milliseconds
    }
  }

  /// The nodes of the cluster by role, each list ascending.
  package struct Roster: Hashable, Sendable {
    /// Running members.
    package internal(set) var members: [Int]
    /// Members that are asked to vote in Raft; at most `votersMax` of them do.
    package internal(set) var voters: [Int]
    /// Members that validate blocks.
    package internal(set) var validators: [Int]
    /// The number of node indices that this cluster has used.
    package internal(set) var nodeCount: Int
  }

  /// One procedure, after which every kind of write must succeed on every member.
  package struct Episode: Hashable, Sendable {
    package let procedure: Procedure
    /// Its steps, in order.
    package let steps: [Step]
    /// Whether clients write meanwhile; if not, nothing is written from the first step to the last.
    package let isLoaded: Bool
    /// The fault that overlaps it, if any.
    package let disturbance: Disturbance?
    /// The cluster afterwards.
    package let roster: Roster
  }

  /// The name of such a run on the command line and in the seed corpus.
  package static let name = "operations"
  /// The allowed cluster sizes, exceeded by one only while a member is replaced.
  package static let sizes = 3...7
  package static let defaultEpisodeCount = 10
  /// The limit on episodes: each may start several lanes, and a cluster allows 512.
  package static let episodesMax = 50

  package let seed: UInt64
  /// The number of initial members; all vote and validate.
  package let founderCount: Int
  /// The episodes, in order. A shorter plan of the same seed and size is a prefix of a longer one.
  package let episodes: [Episode]

  /// Generates a plan. Without `nodes`, the seed determines the size.
  package init(seed: UInt64, nodes: Int? = nil, episodes count: Int = defaultEpisodeCount) {
    let sizes = OperationsPlan.sizes
    self.seed = seed
    founderCount = nodes ?? sizes.lowerBound + Int(seed % UInt64(sizes.count))
    precondition(sizes.contains(founderCount), "a plan for \(founderCount) nodes")
    precondition((1...OperationsPlan.episodesMax).contains(count), "a plan of \(count) episodes")
    var planner = EpisodePlanner(
      roster: Roster(founders: founderCount), random: Xoshiro256(seed: seed, purpose: "operations"))
    episodes = (0..<count).map { _ in planner.next() }
  }
}

extension OperationsPlan.Roster {
  /// Describes a new cluster.
  package init(founders count: Int) {
    let all = Array(0..<count)
    self.init(members: all, voters: all, validators: all, nodeCount: count)
  }

  /// Updates the roster for a step.
  package mutating func apply(_ step: OperationsPlan.Step) {
    switch step {
    case .restart, .replaceDisk, .transferLeadership: break
    case .join(let node, let asVoter):
      members.append(node)
      if asVoter { voters.append(node) }
      nodeCount += 1
    case .changeValidators(let added, let removed):
      validators = (validators.filter { !removed.contains($0) } + added).sorted()
    case .setRole(let node, let isVoter):
      voters = (voters.filter { $0 != node } + (isVoter ? [node] : [])).sorted()
    case .loseHost(let node), .remove(let node):
      members.removeAll { $0 == node }
      voters.removeAll { $0 == node }
    case .restore(_, let founders): self = Self(founders: founders)
    }
  }
}

extension OperationsPlan.Step {
  /// The node whose process the step starts, stops or needs.
  package var node: Int? {
    switch self {
    case .restart(let node), .replaceDisk(let node), .join(let node, _), .loseHost(let node),
      .remove(let node), .restore(let node, _):
      node
    case .changeValidators, .setRole, .transferLeadership: nil
    }
  }
}
