import AnswerCore
import Testing

/// Checks of the Unicode tables against Python's `unicodedata`. `Golden/unicode.py digests` prints
/// the expected digests.
@Suite struct NormalizationTests {
  /// Lines of NormalizationTest.txt: source, NFC, NFD, NFKC, NFKD.
  private static let lines: [[String]] = [
    ["1E0A", "1E0A", "0044 0307", "1E0A", "0044 0307"],
    ["1E0A 0323", "1E0C 0307", "0044 0323 0307", "1E0C 0307", "0044 0323 0307"],
    ["212B", "00C5", "0041 030A", "00C5", "0041 030A"],
    ["FB01", "FB01", "FB01", "0066 0069", "0066 0069"],
    ["1E9B 0323", "1E9B 0323", "017F 0323 0307", "1E69", "0073 0323 0307"],
    [
      "0061 0315 0300 05AE 0300 0062", "00E0 05AE 0300 0315 0062", "0061 05AE 0300 0300 0315 0062",
      "00E0 05AE 0300 0315 0062", "0061 05AE 0300 0300 0315 0062",
    ],
    [
      "D55C AE00", "D55C AE00", "1112 1161 11AB 1100 1173 11AF", "D55C AE00",
      "1112 1161 11AB 1100 1173 11AF",
    ],
    ["0958", "0915 093C", "0915 093C", "0915 093C", "0915 093C"],
    ["1D15F", "1D158 1D165", "1D158 1D165", "1D158 1D165", "1D158 1D165"],
    [
      "FDFA", "FDFA", "FDFA",
      "0635 0644 0649 0020 0627 0644 0644 0647 0020 0639 0644 064A 0647 0020 0648 0633 0644 0645",
      "0635 0644 0649 0020 0627 0644 0644 0647 0020 0639 0644 064A 0647 0020 0648 0633 0644 0645",
    ],
  ]

  private static func scalars(_ column: String) -> [UInt32] {
    column.split(separator: " ").compactMap { UInt32($0, radix: 16) }
  }

  @Test(arguments: lines)
  func `normalization passes a line of the Unicode conformance test`(line: [String]) {
    let columns = line.map(NormalizationTests.scalars)
    for column in columns.prefix(3) {
      #expect(Normalization.normalized(column, .nfc) == columns[1])
    }
    for column in columns { #expect(Normalization.normalized(column, .nfkc) == columns[3]) }
  }

  @Test(arguments: [
    (Normalization.Form.nfc, UInt64(0xd4b3_e3f1_299a_0b64), UInt64(0x1480_57c8_0998_a5d1)),
    (.nfkc, 0xe816_5546_4c49_f723, 0x76a3_ea4f_d64a_206f),
  ])
  func `scalars and random sequences normalize as Unicode specifies`(
    form: Normalization.Form, scalars: UInt64, sequences: UInt64
  ) {
    var digest = TextDigest()
    for scalar in TextDigest.scalars { digest.add(Normalization.normalized([scalar], form)) }
    #expect(digest.value == scalars)
    digest = TextDigest()
    var state: UInt64 = 1
    for _ in 0..<20_000 {
      let text = (0..<8).map { _ in TextDigest.next(&state) }
      digest.add(Normalization.normalized(text, form))
    }
    #expect(digest.value == sequences)
  }

  @Test func `scalars are case-folded as Unicode specifies`() {
    var digest = TextDigest()
    for scalar in TextDigest.scalars
    where Normalization.normalized([scalar], .nfkc) == [scalar] {
      digest.add(Normalization.folded([scalar]))
    }
    #expect(digest.value == 0x3ef5_9c33_36d2_da3b)
  }

  @Test func `a long run of combining marks is put in canonical order`() {
    let marks = (0..<2_000).map { $0.isMultiple(of: 2) ? UInt32(0x301) : 0x323 }
    let ordered = Normalization.normalized([0x61] + marks, .nfc)
    #expect(ordered.prefix(2) == [0x1ea1, 0x323] && ordered.last == 0x301)
    #expect(ordered.count == 2_000)
  }
}

/// A 64-bit FNV-1a hash of scalar sequences, as `unicode.py` computes it.
private struct TextDigest {
  /// The tested scalars. Most ideographs and Hangul syllables are omitted: they are numerous and
  /// behave alike.
  static let scalars = [0..<0x3400, 0xa000..<0xac40, 0xf900..<0x2_0000].joined().map(UInt32.init)

  private static let ranges: [ClosedRange<UInt32>] = [
    0x41...0x7a, 0xc0...0x17f, 0x300...0x36f, 0x390...0x3cf, 0x5b0...0x5c7, 0x64b...0x655,
    0x9be...0x9d7, 0xb3e...0xb57, 0x1025...0x1037, 0x1100...0x1200, 0x1e00...0x1fff,
    0x3041...0x30ff, 0xac00...0xac40, 0xf900...0xfb4f, 0xff00...0xffef, 0x1d157...0x1d172,
  ]

  private(set) var value: UInt64 = 0xcbf2_9ce4_8422_2325

  mutating func add(_ text: [UInt32]) {
    for scalar in text + [.max] { value = (value ^ UInt64(scalar)) &* 0x100_0000_01b3 }
  }

  static func next(_ state: inout UInt64) -> UInt32 {
    state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
    let range = ranges[Int(state >> 33) % ranges.count]
    return range.lowerBound + UInt32((state >> 40) % UInt64(range.count))
  }
}
