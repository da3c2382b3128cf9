import AgentAPI
import HTTPServer
import JSONText
import Primitives
import Testing

/// What recall finds, and in which order.
struct RecallTests {
  private let scene: MemoryScene

  init() throws { scene = try MemoryScene() }

  @Test(arguments: [
    ["Ann is allergic to penicillin.", "Ann is not allergic to penicillin."],
    ["Ann owes Ben 50 euros.", "Ben owes Ann 50 euros."], ["Ann likes C++", "Ann likes C#"],
    ["Ann needs 5 mW", "Ann needs 5 MW"], ["Ann has -5", "Ann has 5"], ["Ann left.", "Ann left?"],
    ["Ann: клиент переехал в новый офис", "Ann: клиент просит присылать счета"],
  ])
  func `memories that differ are all found`(texts: [String]) {
    for text in texts { scene.remember(text) }
    #expect(Set(scene.recalled("Ann")) == Set(texts))
  }

  @Test func `of repetitions the newest is found, and they crowd out nothing`() {
    scene.remember("The tea is on the top shelf, behind the jam.")
    scene.rememberMany(0..<300) { _ in #""text":"Ann likes tea.""# }
    let newest = scene.remember("ann  likes tea")
    let found = scene.must(.post, "/v1/memories/recall", #"{"query":"tea"}"#)
    #expect(found.texts.count == 2 && found["omittedSimilar"]?.integer == 300)
    #expect(found["memories"]?.array?.first?["id"]?.string == newest)
    scene.must(.delete, "/v1/memories/\(newest)")
    #expect(scene.recalled("tea").first == "Ann likes tea.")
  }

  @Test func `equal texts of other agents, times and outcomes are no repetitions`() {
    for more in [#","at":"2026-01-05""#, #","at":"2026-01-06""#, #","success":true"#, ""] {
      scene.remember("Took the pill", more + #","space":"common""#)
    }
    scene.remember("Took the pill", #","space":"common""#, token: scene.bob.token)
    #expect(scene.recalled("pill", #","spaces":["common"]"#).count == 5)
  }

  @Test func `a fact is found while it is valid`() {
    scene.remember("Ann lives in Rome", #","validUntil":"2019-06-30""#)
    scene.remember("Ann lives in Oslo", #","validFrom":"2019-07-01""#)
    #expect(scene.recalled("where Ann lives") == ["Ann lives in Oslo"])
    #expect(scene.recalled("Ann", #","at":"2019-06-30T18:00:00Z""#) == ["Ann lives in Rome"])
    #expect(scene.recalled("Ann", #","ignoreValidity":true"#).count == 2)
    #expect(scene.listed().count == 2)
  }

  @Test func `one minimum score serves queries that match and queries that do not`() {
    for text in ["The database runs on port 5432", "Ann likes green tea", "Ben moved to Lisbon"] {
      scene.remember(text)
    }
    let least = #","minimumScore":0.2"#
    #expect(scene.recalled("database port", least) == ["The database runs on port 5432"])
    #expect(scene.recalled("Where did Ben move?", least) == ["Ben moved to Lisbon"])
    scene.remember(String(repeating: "word ", count: 1_000) + "segfault")
    scene.rememberMany(0..<50) { #""text":"Short note \#($0)""# }
    #expect(scene.recalled("segfault", least + #","maxCharacters":9000"#).count == 1)
    let unrelated = "green hydrogen subsidies for heavy steel industry exports"
    #expect(scene.recalled(unrelated, least) == [] && scene.recalled(unrelated) != [])
  }

  @Test func `the reply to a matching turn of the same session ranks next`() {
    let turns = [
      "Nice weather today.", "Which instrument do you play?", "Oh, since 2004, a Yamaha.",
    ]
    scene.remember("My brother plays chess.", #","session":"other""#)
    scene.rememberMany(0..<3) { #""text":"\#(turns[$0])","session":"chat""# }
    let found = scene.recalled("Which instrument does she play?")
    #expect(found.first == turns[1] && found.prefix(3).contains(turns[2]))
    let alone = #","ignoreContext":true,"minimumScore":0.2"#
    #expect(scene.recalled("Which instrument?", alone) == [turns[1]])
  }

  @Test func `dates are found as words`() {
    scene.remember("Went hiking by the lake", #","at":"2023-05-08""#)
    scene.remember("Went hiking by the river", #","at":"2023-10-08""#)
    scene.remember("Went hiking by the sea on 2022-03-04")
    #expect(scene.recalled("hiking in May 2023").first == "Went hiking by the lake")
    #expect(scene.recalled("hiking in March").first?.contains("sea") == true)
  }

  @Test func `skills rank by their success, and are filtered by it`() {
    let ids = ["a", "b", "c"].map {
      scene.make("/v1/memories", #"{"kind":"skill","name":"deploy the site","text":"way \#($0)"}"#)
    }
    for _ in 0..<3 {
      scene.must(.post, "/v1/memories/\(ids[0])/uses", #"{"success":true}"#)
      scene.must(.post, "/v1/memories/\(ids[2])/uses", #"{"success":false}"#)
    }
    #expect(scene.recalled("deploy") == ["way a", "way b", "way c"])
    #expect(scene.recalled("deploy", #","success":true"#) == ["way a"])
    #expect(scene.listed("success=false") == ["way c"])
  }

  @Test(arguments: [
    (#"\u001b[1;31mFAILED\u001b[0m test_login"#, "FAILED test_login"),
    (#"FAILED \u001b]8;;file:///a\u001b\\link\u001b]8;;\u0007\u001b(B"#, "FAILED link"),
    (#"FAILED\fpage two\u0000\u001b[3"#, "FAILED\npage two"),
    (#"FAILED \ud83d"#, "FAILED \u{FFFD}"),
    (#"\ude00\ud83d\ud83d\ude00 FAILED"#, "\u{FFFD}\u{FFFD}😀 FAILED"),
  ])
  func `the output of programs is kept and found`(given: String, kept: String) {
    scene.remember(given)
    #expect(scene.recalled("failed") == [kept])
  }

  @Test func `a tool schema with 32 levels of properties is kept, also in a batch`() {
    let note = String(repeating: "x", count: 200)
    let schema = (0..<32).reduce(#"{"type":"string"}"#) { inner, _ in
      #"{"type":"object","description":"\#(note)","properties":{"a":\#(inner)}}"#
    }
    scene.rememberMany(0..<1) { _ in #""kind":"skill","name":"deep","signature":\#(schema)"# }
    #expect(scene.send(.get, "/v1/memories").text.contains(schema))
  }

  private static let spellings = [
    "2023-05-08T13:56:00", "2023-05-08 13:56", "2023-05-08T15:56:00+0200", "2023-05-08 15:56:00+02",
    "2023-05-08T08:56:00.000000-05:00", "20230508T135600Z", "20230508135600", "1683554160",
    "1683554160000", "1683554160.0", "1:56 pm on 8 May, 2023", "2023/05/08 (Mon) 13:56",
    "Mon, 08 May 2023 13:56:00 GMT", "Mon, 8 May 2023 09:56:00 -0400", "May 8th, 2023 at 1:56 p.m.",
    "Mon May  8 15:56:00 CEST 2023", "Mon May 08 2023 15:56:00 GMT+0200 (Central European Time)",
    "2023-05-08 19:26:00 +0530 IST", "2023-05-08T15:56+02:00[Europe/Paris]", "08.05.2023 13:56",
    "08-May-2023 13:56:00,000", "2023年5月8日 13:56",
    "2023-05-08 13:56:00.000000001 +0000 UTC m=+0.000012345",
  ]

  @Test func `dates are read in every common spelling`() {
    func read(_ value: String, as field: String = "at") -> String? {
      let reply = scene.send(.post, "/v1/memories", #"{"text":"x","\#(field)":\#(value)}"#)
      return reply.json["id"]?.string.flatMap {
        scene.must(.get, "/v1/memories/\($0)")[field]?.string
      }
    }
    for text in Self.spellings.map({ "\"\($0)\"" }) + ["1683554160", "1683554160000"] {
      #expect(read(text) == "2023-05-08T13:56:00.000Z", "\(text)")
    }
    #expect(read(#""1969-07-20T20:17:40.5Z""#) == "1969-07-20T20:17:40.500Z")
    #expect(read(#""2023-05-08T13""#) == "2023-05-08T13:00:00.000Z")
    #expect(read(#""12/25/1901""#) == "1901-12-25T00:00:00.000Z")
    #expect(read(#""February 2024""#, as: "validUntil") == "2024-02-29T23:59:59.999Z")
    #expect(scene.listed("until=1969-07-20").count == 2)
    for text in ["03/04/2026", "2023-02-30", "tomorrow", "13:56", "", "2023-05-08 25:00", "5 May"] {
      #expect(read("\"\(text)\"") == nil, "\(text)")
    }
  }
}
