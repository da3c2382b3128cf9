import Testing

@Suite struct WordRuleTests {
  @Test(arguments: [
    "// TODO: more", "/// FIXME", "let XXX = 1", "// This works for now.",
    "precondition(ok, \"not implemented\")", "let dummyPeer = 1", "// Unimplemented.",
    "let name = \"a dummy\"", "/* XXX */",
  ])
  func `markers of unfinished work are rejected`(text: String) {
    #expect(WordRules.unfinished(SampleFile.core(text)).count == 1)
    #expect(WordRules.unfinished(SampleFile.test(text)).count == 1)
  }

  @Test(arguments: [
    "for now in instants { f(now) }", "let path = \"/tmp/node-XXXXXX\"",
    "let reason = \"Not Implemented\"", "// Answers 501 Not Implemented.",
    "// Looks for nowhere else.", "let TODOS = 1", "let rest = unimplementable",
  ])
  func `words that only resemble markers pass`(text: String) {
    #expect(WordRules.unfinished(SampleFile.core(text)).isEmpty)
  }

  @Test(arguments: [
    "let a = try! f()", "fatalError(\"no\")", "// Unreachable:\nfatalError()",
    "// impossible\nfatalError()",
  ])
  func `a trap without a reason is rejected`(text: String) {
    #expect(WordRules.crashes(SampleFile.core(text)).count == 1)
  }

  @Test(arguments: [
    "let a = try? f()", "// never fatalError( here", "precondition(ok)",
    "// Unreachable: execv returns only on failure\nfatalError()", "let text = \"try!\"",
    "let a = try !f()",
  ])
  func `a justified trap passes`(text: String) {
    #expect(WordRules.crashes(SampleFile.core(text)).isEmpty)
  }

  @Test(arguments: [
    "Thread.sleep(forTimeInterval: 1)", "usleep(10)", "try await Task.sleep(for: .seconds(1))",
    "sleep(1)", "nanosleep(&time, nil)",
  ])
  func `a sleep is rejected in tests and simulations`(text: String) {
    #expect(WordRules.sleeping(SampleFile.test(text)).count == 1)
    let simulation = SourceFile(path: "Simulations/S/S.swift", text: text)
    #expect(WordRules.sleeping(simulation).count == 1)
  }

  @Test(arguments: [("polling", 0), ("other", 1)])
  func `only the polling helper may sleep`(name: String, findings: Int) {
    let file = SourceFile(path: "Tests/Polling/\(name).c", text: "usleep(10)")
    #expect(WordRules.sleeping(file).count == findings)
  }

  @Test(arguments: [("@Suite(.timeLimit(.minutes(5))) struct S {}", 1), ("// timeLimit", 0)])
  func `a time limit that includes queueing is rejected`(text: String, findings: Int) {
    #expect(WordRules.timeLimits(SampleFile.test(text)).count == findings)
  }

  @Test(arguments: ["// sleep(1) would do", "let text = \"sleep(\"", "node.state = .sleep"])
  func `a mention of sleep that is not a call passes`(text: String) {
    #expect(WordRules.sleeping(SampleFile.test(text)).isEmpty)
  }
}
