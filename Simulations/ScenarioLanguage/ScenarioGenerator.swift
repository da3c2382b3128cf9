internal import Primitives

/// Scenario files made from a seed. Any `period` consecutive seeds pair every workload with every
/// fault; each adds a random second workload, a random network fault or crash, and its own timing.
package struct ScenarioGenerator {
  /// The argument of `simulate` that runs them.
  package static let name = "generated"
  package static var period: Int { workloads.count * faults.count }

  private static let workloads = [
    "questions every 300ms deadline 1.5s", "questions every 400ms deadline 1s disputed",
    "questions every 500ms deadline 1.5s hidden",
    "commands 3 rate 40/s keys 3 lockers 2 watchers 1", "memories rate 10/s", "late\nfollowers 3",
    "history 1s absence 1.5s\nretention 2s", "swarms 2",
  ]

  /// Placeholders: S start, E end, D duration, A and B two nodes, R the rest. The first
  /// `commonCount` faults combine with every other one.
  private static let faults = [
    "at S partition A,B/R\nat E heal", "at S isolate node-A\nat E heal",
    "at S partition A | B\nat E heal",
    "at S kill A for D", "at S pause A for D", "at S cut A -> B\nat E heal",
    "at S isolate leader\nat E heal\nat E isolate follower", "at S cut leader -> others\nat E heal",
    "at S clog others -> leader for D\nat E clog A -> B for 1s",
    "at S crash A\nat S crash B\nat E start A",
    "from S every 1s repeat 3 kill leader for 0.5s", "at S pause leader for D\nat E transfer",
    "at S slow disk A 300ms for D\nat S slow disk B 500ms for D", "at S slow network 300ms for D",
    "at S fail sync A for D\ndisk crash-points 1%", "at S wipe A for D",
    "at S damage A\nat S kill A for D",
    "at S rejoin A for D", "at S upgrade A for D", "at S role A learner\nat E role A voter",
    "at S validators remove A\nat E validators add A",
    "at S clock A jump 1m\nat E clock A jump back 1m",
    "at S equivocate A", "at S forge A",
    "chaos crashes 2 partitions 2 cuts 1 pauses 1 slow-disks 1",
  ]
  private static let commonCount = 6

  private var random: Xoshiro256
  private let nodeCount: Int

  /// Returns the scenario file for a seed.
  package static func text(seed: UInt64) -> String {
    var random = Xoshiro256(seed: seed, purpose: "scenario")
    let index = Int(seed % UInt64(period))
    // A later statement overrides an earlier one of the same kind.
    let loads = [
      workloads[random.next(below: workloads.count)], workloads[index % workloads.count],
    ]
    let templates = [faults[index / workloads.count], faults[random.next(below: commonCount)]]
    let nodeCount = [4, 5, 5, 7][random.next(below: 4)]
    let network = ["200us..2ms", "1ms..15ms loss 1% duplicate 1%", "10ms..40ms"][
      random.next(below: 3)]
    var generator = ScenarioGenerator(random: random, nodeCount: nodeCount)
    let head = [
      "protocol current", "nodes \(nodeCount)", "duration 8s", "network delay \(network)",
      "clients 3 rate 15/s quorum 40% final 40% patient",
    ]
    return (head + loads + templates.map { generator.fill($0) } + ["expect converged within 1m"])
      .joined(separator: "\n")
  }

  /// Returns the parsed scenario for a seed.
  package static func scenario(seed: UInt64) -> Scenario {
    do {
      return try Scenario(name: name, parsing: text(seed: seed))
    } catch {
      preconditionFailure("seed \(seed) generates no scenario: \(error)")
    }
  }

  private mutating func fill(_ template: String) -> String {
    var nodes = (1...nodeCount).map(String.init)
    random.shuffle(&nodes)
    let start = random.next(in: 1_200...3_500)
    let length = random.next(in: 500...4_000)
    let values: [Character: String] = [
      "S": "\(start)ms", "E": "\(start + length)ms", "D": "\(length)ms", "A": nodes[0],
      "B": nodes[1],
      "R": nodes.dropFirst(2).joined(separator: ","),
    ]
    let lines = template.map { values[$0] ?? String($0) }.joined().split(separator: "\n")
    return lines.map { line in
      line.hasPrefix("at ") || line.hasPrefix("from ") ? "\(line) if safe" : String(line)
    }.joined(separator: "\n")
  }
}
