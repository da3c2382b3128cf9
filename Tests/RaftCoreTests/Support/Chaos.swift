import Primitives
import RaftCore
import Records

/// A nemesis that injects random faults, then heals the cluster and checks that it recovers.
struct Chaos {
  private let world: SimulatedCluster
  private var random: Xoshiro256
  private var commandCount = 0

  init(_ world: SimulatedCluster, seed: UInt64) {
    self.world = world
    random = Xoshiro256(seed: seed, purpose: "chaos")
  }

  mutating func run(rounds: Int, changes: Bool = true) {
    world.faults = random.chance(Ratio(1, in: 2)) ? .unreliable : .reliable
    for _ in 0..<rounds {
      for _ in 0..<random.next(below: 3) { injectFault(changes) }
      for _ in 0..<random.next(below: 12) { submitRequest() }
      world.run(milliseconds: random.next(in: 2...(random.chance(Ratio(1, in: 4)) ? 300 : 40)))
    }
    world.faults = .reliable
    world.heal()
    for machine in world.machines where machine.raft == nil { world.start(machine.number) }
    let initialCommit = world.checker.commit
    let hasLeader = world.run(atMost: 5_000) {
      guard let leader = world.leader else { return false }
      return world.machines[leader].raft?.isTermEstablished == true
    }
    if !hasLeader { return world.checker.fail("no leader within 5 s of peace") }
    let isConverged = (0..<25).contains { _ in
      if let leader = world.leader { world.propose(leader, "last") }
      return world.run(atMost: 200) { world.isConverged(members(), beyond: initialCommit) }
    }
    if !isConverged {
      world.checker.fail("not even within 5 s of peace: \(world.machines.map(\.applied))")
    }
  }

  /// Returns the members of the leader's configuration.
  private func members() -> [Int] {
    guard let leader = world.leader, let raft = world.machines[leader].raft else { return [] }
    return world.machines.indices.filter { raft.configuration.member(Fixture.id($0)) != nil }
  }

  private mutating func injectFault(_ changes: Bool) {
    let count = world.machines.count
    let all = world.machines.indices.map { $0 }
    // Faults are biased toward the leader, where they exercise more.
    let number = random.chance(Ratio(1, in: 2)) ? world.leader : nil
    let victim = number ?? random.next(below: count)
    let others = all.filter { $0 != victim }
    switch random.next(below: 16) {
    case 0, 1, 2: world.crash(victim)
    case 3, 4, 5: restartAll()
    case 6: world.partition([[victim], others])
    case 7:
      let half = all.filter { _ in random.chance(Ratio(1, in: 2)) }
      world.partition([half, all.filter { !half.contains($0) }])
    case 8:
      let other = random.next(below: count)
      world.blockLink(from: victim, to: other)
    case 9, 10, 11: world.heal()
    case 12: world.pause(victim, milliseconds: random.next(in: 1...400))
    case 13: world.inject(victim, .transferLeadership(nil))
    case 14:
      for other in all { world.inject(other, .suspectLeader(Fixture.node(victim))) }
    default: if changes { changeMembership() }
    }
  }

  private mutating func restartAll() {
    for machine in world.machines where machine.raft == nil {
      if random.chance(Ratio(3, in: 4)) { world.start(machine.number) }
    }
  }

  /// Proposes a random voter set; the remaining machines become learners.
  private mutating func changeMembership() {
    guard let leader = world.leader else { return }
    var numbers = world.machines.indices.map { $0 }
    random.shuffle(&numbers)
    let voters = 1 + random.next(below: numbers.count)
    world.change(
      leader, Fixture.change(voters: Array(numbers[..<voters]), learners: Array(numbers[voters...]))
    )
  }

  private mutating func submitRequest() {
    let number = random.next(below: world.machines.count)
    if random.chance(Ratio(1, in: 3)) {
      world.read(number)
      return
    }
    commandCount += 1
    world.propose(world.leader ?? number, "command \(commandCount)")
  }
}
