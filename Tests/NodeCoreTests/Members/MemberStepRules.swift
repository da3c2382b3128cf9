import ControlCore
import Records
import Testing

/// A scenario, and the next step of its first change.
struct StepRule: Sendable, CustomTestStringConvertible {
  /// A command that the leader proposes.
  enum Command {
    case advance(MemberChange.Phase)
    case setRole(Int, ControlRole)
    case remove(Int)
    case changeHost(Int, SwarmCommand.HostChange)
  }

  let rule: String
  let given: MemberScenario
  let text: String
  var command: Command?
  var handover: Int?

  var testDescription: String { rule }
}

extension StepRule {
  static let phases: [StepRule] = [
    StepRule(
      rule: "an invitation waits",
      given: .init(
        changes: [.init(kind: .add, phase: .invited)],
        wallMilliseconds: MemberScenario.expiresMilliseconds - 1),
      text: "waiting for the node to join"),
    StepRule(
      rule: "an invitation expires",
      given: .init(
        changes: [.init(kind: .add, phase: .invited)],
        wallMilliseconds: MemberScenario.expiresMilliseconds),
      text: "waiting for the node to join", command: .advance(.expired)),
    StepRule(
      rule: "a joined node catches up",
      given: .init(changes: [.init(kind: .add, successor: 5, phase: .joined)]),
      text: "the node is catching up"),
    StepRule(
      rule: "a joined node must be reachable",
      given: .init(changes: [.init(kind: .add, successor: 5, phase: .joined)], down: [5]),
      text: "waiting for n5, which is unreachable; start it, or revoke this change"),
    StepRule(
      rule: "a finished change has no step",
      given: .init(changes: [.init(kind: .drain, leaver: 4, phase: .cancelled)]),
      text: ""),
    StepRule(
      rule: "removing the successor cancels a change",
      given: .init(changes: [.init(kind: .add, successor: 5)], roles: [.removeMember(node(5))]),
      text: "n5 was removed", command: .advance(.cancelled)),
    StepRule(
      rule: "draining a standby node cancels its change",
      given: .init(changes: [
        .init(kind: .add, successor: 5, phase: .standby), .init(kind: .drain, leaver: 5),
      ]),
      text: "n5 is being drained", command: .advance(.cancelled)),
    StepRule(
      rule: "a waiting change reports a replaced operator key",
      given: .init(changes: [.init(kind: .add, successor: 5, phase: .joined)], isKeyReplaced: true),
      text: "its operator key was replaced; revoke it, and see 'swarmoracle member role "
        + "--help'"),
    StepRule(
      rule: "a replaced operator key blocks no command",
      given: .init(
        changes: [.init(kind: .add, phase: .invited)], isKeyReplaced: true,
        wallMilliseconds: MemberScenario.expiresMilliseconds),
      text: "waiting for the node to join", command: .advance(.expired)),
  ]

  static let growth: [StepRule] = [
    StepRule(
      rule: "an invited node gets the role in its terms",
      given: .init(changes: [.init(kind: .add, successor: 5, role: .learner)]),
      text: "giving n5 the role learner", command: .setRole(5, .learner)),
    StepRule(
      rule: "an unreachable node gets no role",
      given: .init(changes: [.init(kind: .add, successor: 5, role: .learner)], down: [5]),
      text: "waiting for n5, which is unreachable; start it, or revoke this change"),
    StepRule(
      rule: "a role that the operator has set since is kept",
      given: .init(
        changes: [.init(kind: .add, successor: 5, role: .learner)],
        roles: [.setMember(node(5), role: .edge)]),
      text: "finishing", command: .advance(.standby)),
    StepRule(
      rule: "a node that is not needed goes on standby",
      given: .init(changes: [.init(kind: .add, successor: 5)]),
      text: "finishing", command: .advance(.standby)),
    StepRule(
      rule: "a second node does not vote",
      given: .init(changes: [.init(kind: .add, successor: 5)], founders: 1, validators: [0]),
      text: "finishing", command: .advance(.standby)),
    StepRule(
      rule: "a second and a third node vote",
      given: .init(
        changes: [
          .init(kind: .add, successor: 5), .init(kind: .add, successor: 6, phase: .standby),
        ], founders: 1, validators: [0]),
      text: "giving n5 the role voter", command: .setRole(5, .voter)),
    StepRule(
      rule: "a standby node waits for four validators",
      given: .init(
        changes: [.init(kind: .add, successor: 5, phase: .standby)], founders: 1, validators: [0]),
      text: "the node becomes a validator once four nodes are ready"),
    StepRule(
      rule: "a standby node waits until it is needed",
      given: .init(changes: [.init(kind: .add, successor: 5, phase: .standby)]),
      text: "the node becomes a validator once failureTolerance needs another"),
    StepRule(
      rule: "a failure tolerance of 0 needs one validator",
      given: .init(
        changes: [.init(kind: .add, successor: 5, phase: .standby)], founders: 1,
        failureTolerance: 0, validators: [0]),
      text: "the node becomes a validator once failureTolerance needs another"),
    StepRule(
      rule: "a standby node that validates is done",
      given: .init(
        changes: [.init(kind: .add, successor: 4, phase: .standby)], validators: [0, 1, 2, 3, 4]),
      text: "finishing", command: .advance(.done)),
  ]

  static let validators: [StepRule] = [
    StepRule(
      rule: "a needed node waits for consents",
      given: .init(changes: [.init(kind: .add, successor: 5)], failureTolerance: 2),
      text: "changing the validators of main"),
    StepRule(
      rule: "consents need a quorum",
      given: .init(changes: [.init(kind: .add, successor: 5)], failureTolerance: 2, down: [2, 3]),
      text: "main has no validator quorum without n2, n3; start enough validators, or "
        + "see 'swarmoracle swarm recover --help'"),
    StepRule(
      rule: "consents need a quorum that trusts the operator key",
      given: .init(
        changes: [.init(kind: .add, successor: 5)], failureTolerance: 2, unpinned: [2, 3]),
      text: "too few validators of main trust the operator key; run 'swarmoracle node "
        + "trust' on n2, n3"),
    StepRule(
      rule: "a substitution waits for consents",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)]),
      text: "changing the validators of main"),
    StepRule(
      rule: "a substitution waits for its successor",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)], down: [4]),
      text: "waiting for n4, which is unreachable; start it, or revoke this change"),
    StepRule(
      rule: "a substitution keeps a quorum",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)], down: [1, 2]),
      text: "main would lose its validator quorum without n1, n2"),
    StepRule(
      rule: "a substitution waits until the validators are known",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)], validators: nil),
      text: "waiting for a host of main"),
    StepRule(
      rule: "a completed substitution leaves the member as it is",
      given: .init(
        changes: [.init(kind: .validators, leaver: 3, successor: 4)], validators: [0, 1, 2, 4]),
      text: "finishing", command: .advance(.done)),
    StepRule(
      rule: "main keeps four validators",
      given: .init(changes: [.init(kind: .drain, leaver: 3)]),
      text: "main would have 3 of the 4 validators that it needs; add a node, name a "
        + "successor with --to, or use member replace"),
    StepRule(
      rule: "a validator leaves only a chain that the change covers",
      given: .init(changes: [.init(kind: .drain, leaver: 3, chains: [])]),
      text: "this change does not cover the validators of main; see 'swarmoracle member "
        + "role --help'"),
  ]

  static let departures: [StepRule] = [
    StepRule(
      rule: "a leaver is demoted",
      given: .init(changes: [.init(kind: .drain, leaver: 4)]),
      text: "demoting n4", command: .setRole(4, .edge)),
    StepRule(
      rule: "a demoted leaver waits until it has no vote",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4)], roles: [.setMember(node(4), role: .edge)],
        isReconfigured: false),
      text: "demoting n4"),
    StepRule(
      rule: "a drain ends with the handover of memories",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4)], roles: [.setMember(node(4), role: .edge)]),
      text: "moving the data of n4", command: .advance(.done), handover: 4),
    StepRule(
      rule: "a lost leaver hands nothing over",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, isLeaverLost: true)],
        roles: [.setMember(node(4), role: .edge)], down: [4]),
      text: "removing n4", command: .advance(.done)),
    StepRule(
      rule: "a replaced node is removed after the handover",
      given: .init(
        changes: [.init(kind: .replace, leaver: 3, successor: 4)],
        roles: [.setMember(node(4), role: .voter), .setMember(node(3), role: .edge)],
        validators: [0, 1, 2, 4]),
      text: "moving the data of n3", command: .remove(3), handover: 3),
    StepRule(
      rule: "a replacement ends with the removal",
      given: .init(
        changes: [.init(kind: .replace, leaver: 3, successor: 4)],
        roles: [.setMember(node(4), role: .voter), .removeMember(node(3))],
        validators: [0, 1, 2, 4]),
      text: "finishing", command: .advance(.done)),
  ]

  static let swarms: [StepRule] = [
    StepRule(
      rule: "a leaver is removed from a swarm",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm])],
        swarm: .init(hosts: [0, 4])),
      text: "moving alpha off n4", command: .changeHost(4, .remove)),
    StepRule(
      rule: "a removal is not repeated",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm])],
        swarm: .init(hosts: [0, 4], commands: [.changeHost(node(4), .remove)])),
      text: "moving alpha off n4"),
    StepRule(
      rule: "an eviction is not repeated",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm], isLeaverLost: true)],
        swarm: .init(hosts: [0, 1, 2, 4], commands: [.changeHost(node(4), .evict)]), down: [4]),
      text: "moving alpha off n4"),
    StepRule(
      rule: "a removal becomes an eviction",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm], isLeaverLost: true)],
        swarm: .init(hosts: [0, 1, 2, 4], commands: [.changeHost(node(4), .remove)]), down: [4]),
      text: "moving alpha off n4", command: .changeHost(4, .evict)),
    StepRule(
      rule: "an eviction needs a validator quorum",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm], isLeaverLost: true)],
        swarm: .init(hosts: [0, 4]), down: [4]),
      text: "alpha has no validator quorum without n4; start enough validators, or see "
        + "'swarmoracle swarm recover --help'"),
    StepRule(
      rule: "a swarm keeps a validator",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm])], swarm: .init(hosts: [4])
      ),
      text: "alpha would have 0 of the 1 validators that it needs; add a node, name a "
        + "successor with --to, or use member replace"),
    StepRule(
      rule: "a terminating swarm is not moved",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm])],
        swarm: .init(hosts: [0, 4], commands: [.terminate(isForced: false, at: 0)])),
      text: "waiting for the termination of alpha"),
    StepRule(
      rule: "a new host must be reachable",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, swarmSuccessor: 1, chains: [.main, .swarm])],
        swarm: .init(hosts: [0, 4]), down: [1]),
      text: "waiting for n1, which is unreachable; start it, or revoke this change"),
    StepRule(
      rule: "an edge node hosts nothing",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, swarmSuccessor: 5, chains: [.main, .swarm])],
        roles: [.setMember(node(5), role: .edge)], swarm: .init(hosts: [0, 4])),
      text: "n5 is an edge node, so it cannot host alpha"),
    StepRule(
      rule: "a host of an encrypted swarm needs a master key",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, swarmSuccessor: 1, chains: [.main, .swarm])],
        swarm: .init(hosts: [0, 4], isEncrypted: true), unencrypted: [1]),
      text: "alpha is encrypted, and n1 has no master key; see 'swarmoracle keys init --help'"),
  ]

  static let succession: [StepRule] = [
    StepRule(
      rule: "a voter's successor gets the role first",
      given: .init(changes: [.init(kind: .replace, leaver: 3, successor: 5)]),
      text: "giving n5 the role voter", command: .setRole(5, .voter)),
    StepRule(
      rule: "the leaver waits until its successor votes",
      given: .init(
        changes: [.init(kind: .replace, leaver: 3, successor: 5)],
        roles: [.setMember(node(5), role: .voter)]),
      text: "giving n5 the role voter"),
    StepRule(
      rule: "the leaver waits until its successor validates",
      given: .init(
        changes: [.init(kind: .replace, leaver: 3, successor: 4)],
        roles: [.setMember(node(4), role: .voter)]),
      text: "changing the validators of main"),
    StepRule(
      rule: "the leaver is demoted once its successor votes and validates",
      given: .init(
        changes: [.init(kind: .replace, leaver: 3, successor: 4)],
        roles: [.setMember(node(4), role: .voter)], validators: [0, 1, 2, 4]),
      text: "demoting n3", command: .setRole(3, .edge)),
    StepRule(
      rule: "a host's successor is added first",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, swarmSuccessor: 1, chains: [.main, .swarm])],
        swarm: .init(hosts: [0, 4])),
      text: "moving alpha off n4", command: .changeHost(1, .add)),
    StepRule(
      rule: "the leaver waits until its successor is an active host",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, swarmSuccessor: 1, chains: [.main, .swarm])],
        swarm: .init(hosts: [0, 4], commands: [.changeHost(node(1), .add)])),
      text: "moving alpha off n4"),
    StepRule(
      rule: "the leaver waits until its successor validates the swarm",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, swarmSuccessor: 1, chains: [.main, .swarm])],
        swarm: .init(kind: .manual, hosts: [0, 1, 4], validators: [0, 4])),
      text: "changing the validators of alpha"),
    StepRule(
      rule: "the leaver is removed once its successor validates the swarm",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, swarmSuccessor: 1, chains: [.main, .swarm])],
        swarm: .init(kind: .manual, hosts: [0, 1, 4], validators: [0, 1])),
      text: "moving alpha off n4", command: .changeHost(4, .remove)),
  ]

  static let eviction: [StepRule] = [
    StepRule(
      rule: "a drain waits for a leaver that is down",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm])],
        swarm: .init(hosts: [0, 1, 2, 4]), down: [4]),
      text: "waiting for n4, which is unreachable; if it is lost, run member drain --force"),
    StepRule(
      rule: "a replacement waits for a leaver that is down",
      given: .init(
        changes: [.init(kind: .replace, leaver: 3, successor: 4)],
        roles: [.setMember(node(4), role: .voter)], validators: [0, 1, 2, 4], down: [3]),
      text: "waiting for n3, which is unreachable; if it is lost, run member replace again"),
    StepRule(
      rule: "a lost leaver that is up is removed gracefully",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm], isLeaverLost: true)],
        swarm: .init(hosts: [0, 1, 2, 4])),
      text: "moving alpha off n4", command: .changeHost(4, .remove)),
    StepRule(
      rule: "a lost leaver that is down is evicted",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm], isLeaverLost: true)],
        swarm: .init(hosts: [0, 1, 2, 4]), down: [4]),
      text: "moving alpha off n4", command: .changeHost(4, .evict)),
  ]
}
