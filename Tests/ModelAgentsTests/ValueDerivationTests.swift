import ModelAgents
import Testing

struct ValueDerivationTests {
  @Test(arguments: [
    "Canberra", "Leonardo da Vinci.", "git branch -d old", "Paris, France",
    "Use this:\n```sh\nls -l\n```", "if (x) {\n    return 1;\n}", #"Here it is: {"a": 1}"#,
  ])
  func `a value, code and data need no call`(reply: String) {
    #expect(ValueDerivation(reply: reply, question: "Which?") == nil)
  }

  @Test(arguments: [
    ("Yes, it is 14 days.", #"{"answer": "14 days"}"#, "14 days" as String?),
    ("It is **Canberra**, a planned city.", "canberra.", "Canberra"),
    ("It was **Leonardo** da Vinci, I think.", "Answer: Leonardo da Vinci", "Leonardo da Vinci"),
    ("You define `__init__` for that purpose.", #"{"answer": "__init__"}"#, "__init__"),
    ("The sum of both comes to 42.", #"<think>Hm.</think>{"answer": 42}"#, "42"),
    ("澳大利亚的首都是堪培拉, 不是悉尼.", "堪培拉", "堪培拉"),
    ("The capital of that country is Sydney.", #"{"answer": "Canberra"}"#, nil),
    ("The sum of both comes to 4.5 now.", #"{"answer": "4"}"#, nil),
    ("The sum of both comes to -4 now.", #"{"answer": "4"}"#, nil),
    ("It is the Parisian one, I think.", "Paris", nil),
    ("First Bush was, and then Turner.", #"{"answer": "Turner", "rival": "Bush"}"#, nil),
    ("It was Turner in those years.", #"{"answer": "Turner", "rival": "Bush"}"#, "Turner"),
    ("It was Turner in those years.", #"{"answer": "Turner", "rival": "turner"}"#, "Turner"),
    ("It was Turner in those years.", #"{"answer": "Turner", "rival": null}"#, "Turner"),
    ("That is a matter of taste, really.", "A", nil),
    ("Roses are red, and none are null.", #"{"answer": null}"#, nil),
    ("Roses are red, and none are null.", "", nil),
  ])
  func `a derived value occurs in the reply`(reply: String, output: String, value: String?) throws {
    let derivation = try #require(ValueDerivation(reply: reply, question: "Which?"))
    #expect(derivation.value(in: output) == value)
  }
}
