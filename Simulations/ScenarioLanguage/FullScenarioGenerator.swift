internal import Primitives

/// Scenario files for the whole-node simulator. Each seed turns on only a few features and kinds of
/// faults, since a run with all of them would reach the deep states of none.
package struct FullScenarioGenerator {
  private static let features = [
    ["encrypted"], ["backups"], ["panels", "everything"],
    ["swarms 2", "swarms 2", "queue", "moving 3"],
    ["retention 2s", "retention 2s all"], ["history 2s absence 3s"], ["memories rate 20/s"],
    ["questions every 700ms deadline 2s disputed", "questions every 1s deadline 2s hidden"],
    ["clock skew 100ms drift 100"],
    ["network delay 1ms..15ms loss 1% duplicate 1%", "network delay 5ms"],
  ]

  /// Placeholders: S start, E end, D duration, R a moment of the recovery that begins at E, and L
  /// later; A and B two nodes, and V the one node that may lose data; J each journal; X one of
  /// `recoveryFaults`.
  private static let localFaults = [
    "S power loss all for D", "S power loss A for D", "S kill A for D",
    "S power loss all for D; R X", "S kill A for D; R X",
    "S fail sync A for D", "S fail sync A for D; L power loss all for 200ms", "S full disk A for D",
    "S full disk all for D",
    "S hung disk A for D", "S slow disk A 200ms for D; E power loss A for 500ms", "S pause A for D",
    "S power loss all for D; S flip A newest J; S start A",
    "S power loss all for D; S flip all newest J; S start A",
  ]
  private static let clusterFaults = [
    "S isolate A; E heal", "S partition A | B; E heal", "S cut A -> B; E heal",
    "S slow network 200ms for D",
    "S clock A jump 1m; E clock A jump back 1m", "S wipe V for D",
    "S rejoin V for D; R power loss V for 200ms", "S damage V; S kill V for D",
    "S flip V; S flip V", "S power loss V for D; S flip V; S flip V; R power loss V for 200ms",
    "S kill B; E power loss all for 3s; E flip A newest J; E start A; E start B",
  ]
  private static let membershipFaults = [
    "S role V learner; L role V voter", "S validators remove V; L validators add V", "S transfer",
  ]
  private static let recoveryFaults = [
    "power loss A for 200ms", "kill A for 10ms", "fail sync A for 500ms", "full disk A for 1s",
    "hung disk A for 1s",
  ]

  private var random: Xoshiro256

  /// Returns the statements for a seed.
  package static func statements(seed: UInt64) -> [String] {
    var generator = Self(random: Xoshiro256(seed: seed, purpose: "full scenario"))
    return generator.generate()
  }

  private mutating func generate() -> [String] {
    let nodeCount = pick([1, 3, 3, 4, 4, 5])
    var lines = [
      "nodes \(nodeCount)", "duration 12s", "expect converged within 1m",
      "disk latency " + pick(["100us..300us", "1ms..5ms", "100us..20ms"]),
      "clients 2 rate \(pick([5, 10, 30]))/s quorum 50% final 20%",
    ]
    var kinds =
      Self.localFaults + (nodeCount > 1 ? Self.clusterFaults : [])
      + (nodeCount > 4 ? Self.membershipFaults + Self.membershipFaults : [])
    if nodeCount == 1, pick([true, false, false]) {
      // A single node loses its keys and settings with its Raft log.
      lines += ["swarms 2"] + fill("S damage 1; S kill 1 for D", nodeCount: 1, victim: 1)
    } else {
      lines.append("commands 3 rate \(pick([5, 20]))/s keys \(pick([3, 30]))")
      for choices in Self.features where pick([true, false, false]) { lines.append(pick(choices)) }
    }
    if nodeCount < 4 { lines.removeAll { $0.hasPrefix("moving") } }
    if lines.contains("retention 2s all") { lines.removeAll { $0.hasPrefix("memories") } }
    kinds = (0..<pick([1, 2, 4])).map { _ in pick(kinds) }
    let victim = 1 + random.next(below: nodeCount)
    for _ in 0..<pick([2, 3, 5]) {
      lines += fill(pick(kinds), nodeCount: nodeCount, victim: victim)
    }
    return lines
  }

  private mutating func fill(_ template: String, nodeCount: Int, victim: Int) -> [String] {
    let start = random.next(in: 2_000...8_000)
    let length = random.next(in: 100...3_000)
    let end = start + length
    let first = random.next(below: nodeCount)
    let values: [Character: String] = [
      "S": "\(start)ms", "E": "\(end)ms", "D": "\(length)ms", "L": "\(end + 1_000)ms",
      "R": "\(end + random.next(in: 1...pick([20, 200, 1_000])))ms", "A": "\(first + 1)",
      "B": "\((first + 1) % nodeCount + 1)", "V": "\(victim)",

    ]
    return template.replacing("X", with: pick(Self.recoveryFaults)).split(separator: "; ").map {
      "at " + $0.map { values[$0] ?? String($0) }.joined()
    }.flatMap { line in
      line.hasSuffix("J") ? HardwareFault.journals.map { line.dropLast() + $0 } : [line]
    }
  }

  private mutating func pick<Element>(_ elements: [Element]) -> Element {
    elements[random.next(below: elements.count)]
  }
}
