import Operations
import Primitives
import Records
import SwarmState
import Testing

struct KeyReplacementTests {
  private static func digest(_ number: UInt64) -> Digest { Digest(words: 7, 7, 7, number) }

  private static func replacement(
    _ key: UInt64, after generation: UInt64, byOperator: Bool = false, at time: UInt64
  ) -> StampedOperation {
    let replacement = KeyReplacement(
      agent: Samples.alice, after: generation, byOperator: byOperator, tokenDigest: digest(key))
    return StampedOperation(.replaceKey(replacement), at: Samples.stamp(time, lane: key))
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `the operator's key wins over a thief's later ones, in any order`(seed: UInt64) {
    let registration = AgentRegistration(
      agent: Samples.alice, name: "Alice", description: "", platform: "custom", specialties: [],
      capabilities: .all, tokenDigest: Self.digest(0))
    let ordered = [
      StampedOperation(.register(registration), at: Samples.stamp(1_000)),
      Self.replacement(2, after: 0, byOperator: true, at: 2_000),
      Self.replacement(3, after: 0, at: 3_000), Self.replacement(4, after: 1, at: 4_000),
    ]
    var (shuffled, random) = (ordered, Xoshiro256(seed: seed))
    random.shuffle(&shuffled)
    let (run, other) = (Run(shuffled), Run(ordered))
    let owners = [0, 2, 3, 4].map { run.tables.agent(forTokenDigest: Self.digest($0))?.agent }
    #expect(owners == [nil, Samples.alice, nil, nil])
    #expect(run.tables.registrant(ofTokenDigest: Self.digest(0))?.agent == Samples.alice)
    #expect(run.stored == other.stored && run.tables.rowsHash == other.tables.rowsHash)
  }
}
