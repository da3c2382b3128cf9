import ScenarioLanguage
import Testing

@Suite struct OperationsPlanTests {
  private static let plans = (1...200).map { OperationsPlan(seed: $0, episodes: 20) }

  @Test func `a shorter plan is a prefix of a longer one`() {
    let long = OperationsPlan(seed: 7, episodes: 20)
    let short = OperationsPlan(seed: 7, nodes: long.founderCount, episodes: 4)
    #expect(short.episodes == Array(long.episodes.prefix(4)))
    #expect(long.arguments(through: 4) == "--seed 7 --nodes 5 --episodes 4")
    #expect(long.lines(through: 4) == short.lines())
  }

  @Test func `every size and every procedure is drawn, idle and under load`() {
    #expect(Set(Self.plans.map(\.founderCount)) == [3, 4, 5, 6, 7])
    for isLoaded in [false, true] {
      let episodes = Self.plans.flatMap(\.episodes).filter { $0.isLoaded == isLoaded }
      #expect(Set(episodes.map(\.procedure)) == Set(OperationsPlan.Procedure.allCases))
    }
  }

  @Test(arguments: OperationsPlan.sizes) func `most plans replace several disks while idle`(
    nodes: Int
  ) {
    let count = (1...20).count { seed in
      OperationsPlan(seed: seed, nodes: nodes).episodes.contains {
        $0.procedure == .diskReplacement && $0.steps.count > 1 && !$0.isLoaded
      }
    }
    #expect(count > 10)
  }

  @Test func `every step is one that the manual allows`() {
    for plan in Self.plans {
      var roster = OperationsPlan.Roster(founders: plan.founderCount)
      for episode in plan.episodes {
        for step in episode.steps {
          #expect(Self.allows(roster, step), "seed \(plan.seed): \(step) of \(episode)")
          roster.apply(step)
        }
        #expect(roster == episode.roster && (3...7).contains(roster.members.count))
        #expect(roster.voters.count >= 3)
        #expect(Set(roster.voters + roster.validators).isSubset(of: roster.members))
      }
    }
  }

  private static func allows(_ roster: OperationsPlan.Roster, _ step: OperationsPlan.Step) -> Bool {
    let count = roster.validators.count
    switch step {
    case .restart(let node), .replaceDisk(let node), .setRole(let node, _), .restore(let node, _):
      return roster.members.contains(node)
    case .join(let node, _): return node == roster.nodeCount
    case .changeValidators(let added, let removed):
      return max(added.count, removed.count) <= max(1, (count - 1) / 3)
        && (removed.isEmpty || count + added.count - removed.count >= 4)
        && added.allSatisfy { roster.members.contains($0) && !roster.validators.contains($0) }
        && removed.allSatisfy(roster.validators.contains)
    case .loseHost(let node): return count >= 4 || !roster.validators.contains(node)
    case .remove(let node): return !roster.validators.contains(node)
    case .transferLeadership: return true
    }
  }
}
