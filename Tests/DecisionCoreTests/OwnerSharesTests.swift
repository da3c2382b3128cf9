import DecisionCore
import Primitives
import Testing

/// Tests of the cap on an owner's total weight.
@Suite struct OwnerSharesTests {
  private func sums(_ weights: [Int64], _ owners: [Int]) -> [Int64] {
    var sums = [Int64](repeating: 0, count: (owners.max() ?? -1) + 1)
    for (weight, owner) in zip(OwnerShares.cap(weights, of: owners), owners) {
      sums[owner] += weight
    }
    return sums
  }

  @Test(arguments: UInt64(0)..<200)
  func `an owner is capped at a fifth, or at an equal share with fewer than five`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed, purpose: "owners")
    let count = 1 + generator.next(below: 9)
    let owners =
      (0..<count) + (0..<generator.next(below: 300)).map { _ in generator.next(below: count) }
    let weights = owners.map { _ in Int64(1 + generator.next(below: 8_000)) }
    let capped = sums(weights, Array(owners))
    let total = capped.reduce(0, +)
    // The rounding error from dividing the total weight is less than one unit per owner.
    let limit = total / Int64(min(count, 5)) + Int64(count) << 16
    #expect(capped.allSatisfy { $0 > 0 && $0 <= limit }, "\(capped) of \(total)")
  }

  @Test func `three equal owners stay equal, however many agents one of them has`() {
    let owners = [0, 1] + Array(repeating: 2, count: 201)
    let weights = owners.map { _ in Int64(593) }
    let capped = sums(weights, owners)
    #expect(Set(capped).count == 1)
  }

  @Test func `an owner with zero weight still counts toward the cap`() {
    #expect(Set(sums([7, 0], [0, 1])).count == 1)
    let capped = sums([1_000, 0, 0, 0, 0, 0, 0], Array(0..<7))
    #expect(capped.reduce(0, +) >= 5 * capped[0] && capped[0] > capped[1])
    #expect(OwnerShares.cap([], of: [Int]()).isEmpty)
  }
}
