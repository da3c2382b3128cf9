import Primitives
import Records
import Testing

@Suite struct LaneOutlineTests {
  private static let step = UInt64(LaneOutline.sampleInterval)

  /// Five bundles share each time.
  private static func time(_ number: UInt64) -> HybridTime { HybridTime(raw: number / 5) }

  private static func outline(after base: UInt64, upTo last: UInt64) -> LaneOutline {
    var outline = LaneOutline(base: base)
    for number in base..<last {
      outline.append(time(number + 1), fingerprint: number + 1)
      if outline.isFull { outline.downsample() }
    }
    return outline
  }

  /// Returns an equivalent outline restored from persisted times and marks.
  private static func restored(after base: UInt64, upTo last: UInt64) -> LaneOutline {
    let earlier = last - UInt64(LaneOutline.recentMin)
    var outline = LaneOutline(base: base, sampledThrough: earlier) { time($0) }
    for number in earlier..<last { outline.append(time(number + 1), fingerprint: number + 1) }
    return outline
  }

  @Test(arguments: [0, 5, 1_023, 1_024, 70_000] as [UInt64], [false, true])
  func `tracks recent bundles exactly, older ones coarsely`(base: UInt64, isRestored: Bool) {
    let last = base + 40_000
    let outline =
      isRestored ? Self.restored(after: base, upTo: last) : Self.outline(after: base, upTo: last)
    #expect(outline.count == 40_000)
    let recent = last + 1 - UInt64(LaneOutline.recentMin)
    for number in recent...last { #expect(outline.fingerprint(of: number) == number) }
    #expect(outline.fingerprint(of: base + 1) == nil && outline.fingerprint(of: last + 1) == nil)
    for number in stride(from: base + 1, through: last, by: 777) {
      // The last bundle with this timestamp.
      let exact = number / 5 * 5 + 4
      let found = outline.last(notAfter: Self.time(number), upTo: last)
      #expect(found <= min(exact, last) && found + Self.step > number)
      #expect(number < recent || found == min(exact, last))
      #expect(outline.last(notAfter: Self.time(number), upTo: number - 1) <= number - 1)
    }
    #expect(outline.last(notAfter: .zero, upTo: last) <= base + 4)
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `keeps lookups valid as its base advances`(seed: UInt64) {
    var random = Xoshiro256(seed: seed, purpose: "outlines")
    var outline = Self.outline(after: 0, upTo: 20_000)
    var last: UInt64 = 20_000
    while outline.base < last {
      outline.moveBase(to: min(last, outline.base + random.next(in: 0...3_000)))
      for _ in 0..<random.next(in: 0...500) where last < 22_000 {
        last += 1
        outline.append(Self.time(last), fingerprint: last)
        if outline.isFull { outline.downsample() }
      }
      for _ in 0..<10 where outline.base < last {
        let number = random.next(in: outline.base + 1...last)
        let found = outline.last(notAfter: Self.time(number), upTo: number)
        #expect(found == number || found >= outline.base && found < number)
        #expect(found + Self.step > number)
      }
    }
    #expect(outline.count == 0)
  }
}
