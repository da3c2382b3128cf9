import JSONText
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct ReportFieldTests {
  private struct Run: Sendable {
    let name: String
    let writes: Int
    let lost: Int
    let milliseconds: Int?
  }

  private static let runs = [
    Run(name: "one", writes: 12, lost: 0, milliseconds: 1_500),
    Run(name: "two", writes: 7, lost: 1, milliseconds: nil),
  ]

  private static let fields: [ReportField<Run>] = [
    ReportField("name", "NAME", .left) { .text($0.name) },
    ReportField("secret") { .bool($0.lost == 0) },
    ReportField("writes", "WRITES") { .number($0.writes) },
    ReportField("seconds", "SECONDS") { .decimal($0.milliseconds.map { Double($0) / 1_000 }, 1) },
  ]

  private func text(_ value: JSONValue) -> String { String(decoding: value.compact, as: UTF8.self) }

  @Test func `fields render the same values as JSON and as tables`() {
    #expect(
      Self.runs.map { text(Self.fields.json(of: $0)) } == [
        #"{"name":"one","secret":true,"writes":12,"seconds":1.5}"#,
        #"{"name":"two","secret":false,"writes":7,"seconds":null}"#,
      ])
    let console = Transcript().console()
    #expect(
      Self.fields.table(of: Self.runs).text(console)
        == "NAME  WRITES  SECONDS\none       12      1.5\ntwo        7        -\n")
    #expect(
      Self.fields.facts(of: Self.runs[0]).text(console)
        == "            \nNAME     one\nWRITES    12\nSECONDS  1.5\n")
  }

  @Test func `fields render as a sentence`() {
    let fields: [ReportField<Run>] = [
      ReportField("writes", "# writes, ") { .number($0.writes) },
      ReportField("secret") { .bool($0.lost == 0) },
      ReportField("lost", "# lost") { .faults($0.lost) },
    ]
    #expect(fields.prose(of: Self.runs[1]) == "7 writes, 1 lost")
  }

  @Test func `decimals are rounded and keep trailing zeros`() {
    for (number, decimals, expected) in [
      (0.25, 0, "0"), (2.5, 0, "3"), (0.05, 1, "0.1"), (1, 2, "1.00"), (12.3456, 3, "12.346"),
    ] {
      let value = ReportValue.decimal(number, decimals)
      #expect(value.text == expected && text(value.json) == expected)
    }
  }

  @Test func `fields of a nested value can be reused for its container`() {
    let projected = Self.fields.map { $0.of { (pair: (Run, Int)) in pair.0 } }
    #expect(projected.json(of: (Self.runs[0], 1)) == Self.fields.json(of: Self.runs[0]))
  }
}
