import AnswerCore
import Primitives
import Testing

/// Idempotence of canonicalization for any input.
@Suite struct AnswerStabilityTests {
  private static let prefixes = [
    "", "k", "K", "M", "m", "G", "T", "P", "µ", "u", "n", "p", "c", "d", "h", "kilo", "mega",
    "peta", "centi", "deci", "hecto", "micro", "pico", "square ", "sq ", "US",
  ]
  private static let units = [
    "m", "g", "L", "l", "s", "A", "a", "V", "W", "J", "N", "B", "b", "C", "F", "H", "bit", "bits",
    "Pa", "Hz", "Wh", "eV", "cal", "bar", "mol", "Ω", "Ah", "Sv", "bps", "Bps", "metres", "Seconds",
    "ampere", "bytes", "pascal", "m²", "m3", "m/s", "M/S", "km per hour", "mph", "%", "°C", "º",
    "€", "$", "$ USD", "dB", "Day", "in", "people", "million", "st", "",
  ]

  private static func expectStable(_ text: String, _ kinds: [AnswerFormat.Kind]) {
    for form in Set(
      kinds.flatMap { [AnswerFormat($0), AnswerFormat($0).lenient, AnswerFormat($0).bare] })
    {
      let kind = form.type
      guard form.fault(in: text) == nil else { continue }
      let once = form.text(of: text)
      #expect(form.fault(in: once) == nil, "\(kind): \(text) is \(once)")
      let twice = form.text(of: once)
      #expect(Array(twice.utf8) == Array(once.utf8), "\(kind): \(text) is \(once) is \(twice)")
    }
  }

  @Test func `canonicalization is idempotent for the golden answers`() throws {
    for line in try AnswerTable().lines {
      for text in line.answers { Self.expectStable(text, AnswerFormat.Kind.allCases) }
    }
  }

  @Test(arguments: prefixes) func `canonicalization is idempotent for quantities with units`(
    prefix: String
  ) {
    for unit in Self.units.map({ prefix + $0 }) {
      for text in ["5 \(unit)", "5.10\(unit)", "3,5 \(unit)", "\(unit)5", "-\(unit) 02", unit] {
        Self.expectStable(text, [.short])
        Self.expectStable(text.uppercased(), [.short])
        Self.expectStable(text.lowercased(), [.short])
      }
    }
  }

  @Test(arguments: 0..<100 as Range<UInt64>) func `canonicalization is idempotent for random text`(
    seed: UInt64
  ) {
    let ranges: [ClosedRange<UInt32>] = [
      0x20...0x7e, 0x20...0x7e, 0xa0...0x17f, 0x300...0x314, 0x370...0x3ff, 0x400...0x45f,
      0x660...0x669, 0x1e00...0x1eff, 0x2010...0x2044, 0x2070...0x209c, 0x20a0...0x20bf,
      0x2100...0x214f, 0x2b0...0x2ff, 0x1d2c...0x1dbf, 0x2460...0x249b, 0x3041...0x3096,
      0xac00...0xad00, 0xff00...0xffef,
    ]
    var generator = Xoshiro256(seed: seed)
    for _ in 0..<100 {
      var text = ""
      for _ in 0..<generator.next(below: 8) {
        let range = ranges[generator.next(below: ranges.count)]
        let scalar = range.lowerBound + UInt32(generator.next(below: range.count))
        if let scalar = Unicode.Scalar(scalar) { text.unicodeScalars.append(scalar) }
      }
      Self.expectStable(text, AnswerFormat.Kind.allCases)
    }
  }
}
