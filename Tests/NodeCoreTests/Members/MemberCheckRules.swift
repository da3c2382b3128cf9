import ControlCore
import Records
import Testing

/// A scenario, and the reason that its first change cannot begin.
struct RefusalRule: Sendable, CustomTestStringConvertible {
  let rule: String
  let given: MemberScenario
  let refusal: String?

  var testDescription: String { rule }
}

/// A scenario, and the successors of node 3 on the chains that its departure affects.
struct SeatRule: Sendable, CustomTestStringConvertible {
  let rule: String
  let given: MemberScenario
  var isReplaced = false
  var preferred: Int?
  let successors: [MemberScenario.Chain: Int?]

  var testDescription: String { rule }
}

extension RefusalRule {
  static let members: [RefusalRule] = [
    RefusalRule(
      rule: "a leaver must be a member",
      given: .init(changes: [.init(kind: .drain, leaver: 5)]),
      refusal: "n5 is not a member"),
    RefusalRule(
      rule: "a successor must be a member",
      given: .init(changes: [.init(kind: .validators, successor: 5)]),
      refusal: "n5 is not a member"),
    RefusalRule(
      rule: "a successor must be reachable",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)], down: [4]),
      refusal: "n4 is unreachable; start it first"),
    RefusalRule(
      rule: "a drained node must be reachable",
      given: .init(changes: [.init(kind: .drain, leaver: 4)], down: [4]),
      refusal: "n4 is unreachable, so what only it holds would be lost; start it, or pass "
        + "--force"),
    RefusalRule(
      rule: "a lost node can be drained",
      given: .init(changes: [.init(kind: .drain, leaver: 4, isLeaverLost: true)], down: [4]),
      refusal: nil),
    RefusalRule(
      rule: "the only voter cannot be drained",
      given: .init(changes: [.init(kind: .drain, leaver: 0)], founders: 1, validators: [0]),
      refusal: "n0 is the only voter; promote another node first"),
    RefusalRule(
      rule: "the validators must be known",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)], validators: nil),
      refusal: "the validators of main are not known yet"),
    RefusalRule(
      rule: "the validators need a quorum",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)], down: [2, 3]),
      refusal: "main has no validator quorum without n2, n3; start enough validators, or "
        + "see 'swarmoracle swarm recover --help'"),
    RefusalRule(
      rule: "a quorum must trust the operator key",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)], unpinned: [2, 3]),
      refusal: "too few validators of main trust the operator key; run 'swarmoracle node "
        + "trust' on n2, n3"),
    RefusalRule(
      rule: "trust does not matter if the leaver does not validate",
      given: .init(changes: [.init(kind: .drain, leaver: 4)], unpinned: [2, 3]),
      refusal: nil),
    RefusalRule(
      rule: "main keeps four validators",
      given: .init(changes: [.init(kind: .drain, leaver: 3)]),
      refusal: "main would have 3 of the 4 validators that it needs; add a node, name a "
        + "successor with --to, or use member replace"),
    RefusalRule(
      rule: "a validator can be substituted",
      given: .init(changes: [.init(kind: .validators, leaver: 3, successor: 4)]),
      refusal: nil),
    RefusalRule(
      rule: "a validator can be replaced by a node that has yet to join",
      given: .init(changes: [.init(kind: .replace, leaver: 3, phase: .invited)]),
      refusal: nil),
  ]

  static let swarms: [RefusalRule] = [
    RefusalRule(
      rule: "a chain must exist",
      given: .init(changes: [.init(kind: .validators, swarmSuccessor: 1, chains: [.swarm])]),
      refusal: "the change is for an unknown chain"),
    RefusalRule(
      rule: "a signed swarm's validator cannot be drained",
      given: .init(
        changes: [.init(kind: .drain, leaver: 3, chains: [.swarm])],
        swarm: .init(kind: .signed, hosts: [0, 1, 2, 3])),
      refusal: "alpha is signed, so the operator key cannot change its validators; each of "
        + "them must run 'swarmoracle validators change'"),
    RefusalRule(
      rule: "a signed swarm's other hosts can be drained",
      given: .init(
        changes: [.init(kind: .drain, leaver: 4, chains: [.main, .swarm])],
        swarm: .init(kind: .signed, hosts: [0, 1, 2, 3, 4], validators: [0, 1, 2, 3])),
      refusal: nil),
    RefusalRule(
      rule: "validators that follow hosts are not changed directly",
      given: .init(
        changes: [.init(kind: .validators, swarmSuccessor: 1, chains: [.swarm])],
        swarm: .init(hosts: [0, 1])),
      refusal: "the validators of alpha follow its hosts; see 'swarmoracle swarm hosts --help'"),
    RefusalRule(
      rule: "a swarm's validator must be its host",
      given: .init(
        changes: [.init(kind: .validators, swarmSuccessor: 1, chains: [.swarm])],
        swarm: .init(kind: .manual, hosts: [0])),
      refusal: "n1 is not a host of alpha; add it first"),
    RefusalRule(
      rule: "a host can become a validator",
      given: .init(
        changes: [.init(kind: .validators, swarmSuccessor: 1, chains: [.swarm])],
        swarm: .init(kind: .manual, hosts: [0, 1], validators: [0])),
      refusal: nil),
  ]
}

extension SeatRule {
  static let all: [SeatRule] = [
    SeatRule(
      rule: "a node that the operator never authorized does not validate",
      given: .init(),
      successors: [.main: nil]),
    SeatRule(
      rule: "the preferred node succeeds",
      given: .init(),
      preferred: 4, successors: [.main: 4]),
    SeatRule(
      rule: "a standby node succeeds",
      given: .init(changes: [.init(kind: .add, successor: 4, phase: .standby)]),
      successors: [.main: 4]),
    SeatRule(
      rule: "an unreachable node does not succeed",
      given: .init(changes: [.init(kind: .add, successor: 4, phase: .standby)], down: [4]),
      successors: [.main: nil]),
    SeatRule(
      rule: "a leaving node does not succeed",
      given: .init(changes: [
        .init(kind: .add, successor: 4, phase: .standby), .init(kind: .drain, leaver: 4),
      ]),
      successors: [.main: nil]),
    SeatRule(
      rule: "an edge node does not succeed",
      given: .init(
        changes: [.init(kind: .add, successor: 4, phase: .standby)],
        roles: [.setMember(node(4), role: .edge)]),
      successors: [.main: nil]),
    SeatRule(
      rule: "a replacement leaves the successors to the invitation",
      given: .init(
        changes: [.init(kind: .add, successor: 4, phase: .standby)], swarm: .init(hosts: [0, 3])),
      isReplaced: true, successors: [.main: nil, .swarm: nil]),
    SeatRule(
      rule: "a swarm that the leaver does not host is not affected",
      given: .init(swarm: .init(hosts: [0])),
      successors: [.main: nil]),
    SeatRule(
      rule: "any member can host a swarm that follows its hosts",
      given: .init(swarm: .init(hosts: [0, 1, 2, 3])),
      successors: [.main: nil, .swarm: 4]),
    SeatRule(
      rule: "other swarms need an authorized node",
      given: .init(swarm: .init(kind: .manual, hosts: [0, 1, 2, 3])),
      successors: [.main: nil, .swarm: nil]),
    SeatRule(
      rule: "the preferred node comes before a less loaded one",
      given: .init(swarm: .init(kind: .manual, hosts: [0, 3], validators: [3])),
      preferred: 0, successors: [.main: nil, .swarm: 0]),
    SeatRule(
      rule: "the least loaded node succeeds",
      given: .init(swarm: .init(kind: .manual, hosts: [0, 3], validators: [3]), down: [2]),
      successors: [.main: nil, .swarm: 1]),
  ]
}
