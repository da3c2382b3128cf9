import DecisionCore
import Primitives
import Testing

/// What the answers of one owner weigh together.
@Suite struct OwnerSharesTests {
  private func sums(_ weights: [Int64], _ owners: [Int]) -> [Int64] {
    var sums = [Int64](repeating: 0, count: (owners.max() ?? -1) + 1)
    for (weight, owner) in zip(OwnerShares.hold(weights, of: owners), owners) {
      sums[owner] += weight
    }
    return sums
  }

  @Test(arguments: UInt64(0)..<200)
  func `nobody weighs more than a fifth, or an equal part of fewer`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed, purpose: "owners")
    let count = 1 + generator.next(below: 9)
    let owners =
      (0..<count) + (0..<generator.next(below: 300)).map { _ in generator.next(below: count) }
    let weights = owners.map { _ in Int64(1 + generator.next(below: 8_000)) }
    let held = sums(weights, Array(owners))
    let total = held.reduce(0, +)
    // What is left of the common weight when it is divided is less than a unit for each owner.
    let most = total / Int64(min(count, 5)) + Int64(count) << 16
    #expect(held.allSatisfy { $0 > 0 && $0 <= most }, "\(held) of \(total)")
  }

  @Test func `three equal owners stay equal, however many agents one of them has`() {
    let owners = [0, 1] + Array(repeating: 2, count: 201)
    let weights = owners.map { _ in Int64(593) }
    let held = sums(weights, owners)
    #expect(Set(held).count == 1)
  }

  @Test func `who weighs nothing is present all the same`() {
    #expect(Set(sums([7, 0], [0, 1])).count == 1)
    let held = sums([1_000, 0, 0, 0, 0, 0, 0], Array(0..<7))
    #expect(held.reduce(0, +) >= 5 * held[0] && held[0] > held[1])
    #expect(OwnerShares.hold([], of: [Int]()).isEmpty)
  }
}
