import AgentAPI
import HTTPServer
import JSONText
import Primitives
import Testing

/// Recall matching and ranking.
struct RecallTests {
  private let fixture: MemoryFixture

  init() throws { fixture = try MemoryFixture() }

  @Test(arguments: [
    ["Ann is allergic to penicillin.", "Ann is not allergic to penicillin."],
    ["Ann owes Ben 50 euros.", "Ben owes Ann 50 euros."], ["Ann likes C++", "Ann likes C#"],
    ["Ann needs 5 mW", "Ann needs 5 MW"], ["Ann has -5", "Ann has 5"], ["Ann left.", "Ann left?"],
    ["Ann: клиент переехал в новый офис", "Ann: клиент просит присылать счета"],
  ])
  func `similar but distinct memories are all returned`(texts: [String]) {
    for text in texts { fixture.remember(text) }
    #expect(Set(fixture.recalled("Ann")) == Set(texts))
  }

  @Test func `duplicates collapse to the newest and displace no other result`() {
    fixture.remember("The tea is on the top shelf, behind the jam.")
    fixture.rememberMany(0..<300) { _ in #""text":"Ann likes tea.""# }
    let newest = fixture.remember("ann  likes tea")
    let found = fixture.must(.post, "/v1/memories/recall", #"{"query":"tea"}"#)
    #expect(found.texts.count == 2 && found["omittedSimilar"]?.integer == 300)
    #expect(found["memories"]?.array?.first?["id"]?.string == newest)
    fixture.must(.delete, "/v1/memories/\(newest)")
    #expect(fixture.recalled("tea").first == "Ann likes tea.")
  }

  @Test func `equal texts with different agents, times or outcomes are not duplicates`() {
    for extraFields in [#","at":"2026-01-05""#, #","at":"2026-01-06""#, #","success":true"#, ""] {
      fixture.remember("Took the pill", extraFields + #","space":"common""#)
    }
    fixture.remember("Took the pill", #","space":"common""#, token: fixture.bob.token)
    #expect(fixture.recalled("pill", #","spaces":["common"]"#).count == 5)
  }

  @Test func `a fact is found while it is valid`() {
    fixture.remember("Ann lives in Rome", #","validUntil":"2019-06-30""#)
    fixture.remember("Ann lives in Oslo", #","validFrom":"2019-07-01""#)
    #expect(fixture.recalled("where Ann lives") == ["Ann lives in Oslo"])
    #expect(fixture.recalled("Ann", #","at":"2019-06-30T18:00:00Z""#) == ["Ann lives in Rome"])
    #expect(fixture.recalled("Ann", #","ignoreValidity":true"#).count == 2)
    #expect(fixture.listed().count == 2)
  }

  @Test func `one minimum score separates relevant from unrelated queries`() {
    for text in ["The database runs on port 5432", "Ann likes green tea", "Ben moved to Lisbon"] {
      fixture.remember(text)
    }
    let threshold = #","minimumScore":0.2"#
    #expect(fixture.recalled("database port", threshold) == ["The database runs on port 5432"])
    #expect(fixture.recalled("Where did Ben move?", threshold) == ["Ben moved to Lisbon"])
    fixture.remember(String(repeating: "word ", count: 1_000) + "segfault")
    fixture.rememberMany(0..<50) { #""text":"Short note \#($0)""# }
    #expect(fixture.recalled("segfault", threshold + #","maxCharacters":9000"#).count == 1)
    let unrelated = "green hydrogen subsidies for heavy steel industry exports"
    #expect(fixture.recalled(unrelated, threshold) == [] && fixture.recalled(unrelated) != [])
  }

  @Test func `the reply to a matching turn of the same session ranks next`() {
    let turns = [
      "Nice weather today.", "Which instrument do you play?", "Oh, since 2004, a Yamaha.",
    ]
    fixture.remember("My brother plays chess.", #","session":"other""#)
    fixture.rememberMany(0..<3) { #""text":"\#(turns[$0])","session":"chat""# }
    let found = fixture.recalled("Which instrument does she play?")
    #expect(found.first == turns[1] && found.prefix(3).contains(turns[2]))
    let withoutContext = #","ignoreContext":true,"minimumScore":0.2"#
    #expect(fixture.recalled("Which instrument?", withoutContext) == [turns[1]])
  }

  @Test func `dates are searchable by month name`() {
    fixture.remember("Went hiking by the lake", #","at":"2023-05-08""#)
    fixture.remember("Went hiking by the river", #","at":"2023-10-08""#)
    fixture.remember("Went hiking by the sea on 2022-03-04")
    #expect(fixture.recalled("hiking in May 2023").first == "Went hiking by the lake")
    #expect(fixture.recalled("hiking in March").first?.contains("sea") == true)
  }

  @Test func `skills are ranked and filtered by success rate`() {
    let ids = ["a", "b", "c"].map {
      fixture.create(
        "/v1/memories", #"{"kind":"skill","name":"deploy the site","text":"way \#($0)"}"#)
    }
    for _ in 0..<3 {
      fixture.must(.post, "/v1/memories/\(ids[0])/uses", #"{"success":true}"#)
      fixture.must(.post, "/v1/memories/\(ids[2])/uses", #"{"success":false}"#)
    }
    #expect(fixture.recalled("deploy") == ["way a", "way b", "way c"])
    #expect(fixture.recalled("deploy", #","success":true"#) == ["way a"])
    #expect(fixture.listed("success=false") == ["way c"])
  }

  @Test(arguments: [
    (#"\u001b[1;31mFAILED\u001b[0m test_login"#, "FAILED test_login"),
    (#"FAILED \u001b]8;;file:///a\u001b\\link\u001b]8;;\u0007\u001b(B"#, "FAILED link"),
    (#"FAILED\fpage two\u0000\u001b[3"#, "FAILED\npage two"),
    (#"FAILED \ud83d"#, "FAILED \u{FFFD}"),
    (#"\ude00\ud83d\ud83d\ude00 FAILED"#, "\u{FFFD}\u{FFFD}😀 FAILED"),
  ])
  func `terminal output is sanitized and searchable`(input: String, stored: String) {
    fixture.remember(input)
    #expect(fixture.recalled("failed") == [stored])
  }

  @Test func `a tool schema nested 32 levels deep is preserved, even in a batch`() {
    let note = String(repeating: "x", count: 200)
    let schema = (0..<32).reduce(#"{"type":"string"}"#) { inner, _ in
      #"{"type":"object","description":"\#(note)","properties":{"a":\#(inner)}}"#
    }
    fixture.rememberMany(0..<1) { _ in #""kind":"skill","name":"deep","signature":\#(schema)"# }
    #expect(fixture.send(.get, "/v1/memories").text.contains(schema))
  }

  private static let dateFormats = [
    "2023-05-08T13:56:00", "2023-05-08 13:56", "2023-05-08T15:56:00+0200", "2023-05-08 15:56:00+02",
    "2023-05-08T08:56:00.000000-05:00", "20230508T135600Z", "20230508135600", "1683554160",
    "1683554160000", "1683554160.0", "1:56 pm on 8 May, 2023", "2023/05/08 (Mon) 13:56",
    "Mon, 08 May 2023 13:56:00 GMT", "Mon, 8 May 2023 09:56:00 -0400", "May 8th, 2023 at 1:56 p.m.",
    "Mon May  8 15:56:00 CEST 2023", "Mon May 08 2023 15:56:00 GMT+0200 (Central European Time)",
    "2023-05-08 19:26:00 +0530 IST", "2023-05-08T15:56+02:00[Europe/Paris]", "08.05.2023 13:56",
    "08-May-2023 13:56:00,000", "2023年5月8日 13:56",
    "2023-05-08 13:56:00.000000001 +0000 UTC m=+0.000012345",
  ]

  @Test func `dates are parsed in every common format`() {
    func read(_ value: String, as field: String = "at") -> String? {
      let reply = fixture.send(.post, "/v1/memories", #"{"text":"x","\#(field)":\#(value)}"#)
      return reply.json["id"]?.string.flatMap {
        fixture.must(.get, "/v1/memories/\($0)")[field]?.string
      }
    }
    for text in Self.dateFormats.map({ "\"\($0)\"" }) + ["1683554160", "1683554160000"] {
      #expect(read(text) == "2023-05-08T13:56:00.000Z", "\(text)")
    }
    #expect(read(#""1969-07-20T20:17:40.5Z""#) == "1969-07-20T20:17:40.500Z")
    #expect(read(#""2023-05-08T13""#) == "2023-05-08T13:00:00.000Z")
    #expect(read(#""12/25/1901""#) == "1901-12-25T00:00:00.000Z")
    #expect(read(#""February 2024""#, as: "validUntil") == "2024-02-29T23:59:59.999Z")
    #expect(fixture.listed("until=1969-07-20").count == 2)
    for text in ["03/04/2026", "2023-02-30", "tomorrow", "13:56", "", "2023-05-08 25:00", "5 May"] {
      #expect(read("\"\(text)\"") == nil, "\(text)")
    }
  }
}
