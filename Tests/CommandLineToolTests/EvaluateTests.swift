import Platform
import CommandLineTool
import Configuration
import JSONText
import Primitives
import ProgramTestKit
import Testing

@Suite struct EvaluateTests {
  private let tool = Tool.standard { _ in 0 }
  private let directory: TestDirectory

  init() throws { directory = try TestDirectory() }

  /// Writes a file and returns its path.
  private func file(_ name: String, _ text: String) throws -> String {
    try Files.create(directory.file(name), Array(text.utf8))
    return directory.file(name)
  }

  /// Runs `evaluate` and returns the scores of each aggregation rule, by name.
  private func rules(_ arguments: String...) throws -> [String: JSONValue] {
    let transcript = Transcript()
    let status = tool.run(["evaluate", "-o", "json"] + arguments, console: transcript.console())
    try #require(status == 0, "\(transcript.errors)")
    let report = try JSONValue.parse(Array(transcript.output.utf8))
    var rules: [String: JSONValue] = [:]
    for rule in report["rules"]?.array ?? [] { rules[try #require(rule["name"]?.string)] = rule }
    return rules
  }

  /// Two agents agree on the first question and all on the second; two are wrong on the third; one
  /// abstains on the fourth.
  private static let answers = """
    question,agent,answer
    1,Ada,x
    1,Bob,x
    1,Cy,y
    2,Ada,y
    2,Bob,y
    2,Cy,y
    3,Ada,y
    3,Bob,y
    3,Cy,x
    4,Ada,x
    4,Bob,y
    4,Cy,

    """
  private static let truths = "question,truth\n1,x\n2,y\n3,x\n4,y\n"

  @Test func `measures accuracy, the Brier score and coverage`() throws {
    let rules = try rules(
      "--labels", file("l.csv", Self.answers), "--truth", file("t.csv", Self.truths))
    let votes = try #require(rules["equal votes"])
    // Correct, correct, wrong, and a two-way tie.
    #expect(votes["accuracy"]?.fixedPoint(scale: 4) == 6_250)
    // (2/9 + 0 + 8/9 + 1/2) / 4
    #expect(votes["brier"]?.fixedPoint(scale: 4) == 4_028)
    // Only the second outcome has a higher confidence than the wrong one.
    #expect(votes["coverage"]?.fixedPoint(scale: 4) == 2_500)
    #expect(rules.count == 5)
    #expect(rules.filter { $1["use"] == "as nodes decide" }.map(\.key) == ["fused, one by one"])
  }

  @Test func `reads tables with various delimiters, headers and column orders`() throws {
    let truth = try file("t.csv", Self.truths)
    let expected = tool.transcript(
      "evaluate", "--labels", try file("l.csv", Self.answers), "--truth", truth)
    #expect(expected.status == 0 && expected.errors.isEmpty)
    let rows = Self.answers.split(separator: "\n").dropFirst()
    let saved = [
      "Task ID;Annotator;Label\r\n"
        + rows.reversed().joined(separator: "\r\n")
        .replacing(",", with: ";"),
      "Our study, part 2\n\nworker_id\tlabel\tnotes\tITEM\n"
        + rows.map { row in
          let fields = row.split(separator: ",", omittingEmptySubsequences: false)
          return "\(fields[1])\t\"\(fields[2].uppercased())\"\t\t\(fields[0])"
        }.joined(separator: "\n"),
      "\u{FEFF}userId,questionId,response,gold\n"
        + rows.map { row in
          let fields = row.split(separator: ",", omittingEmptySubsequences: false)
          return "\(fields[1]),\(fields[0]),\(fields[2]).,z"
        }.joined(separator: "\n"),
    ]
    for (index, text) in saved.enumerated() {
      let path = try file("\(index).csv", text)
      let result = tool.transcript("evaluate", "--labels", path, "--truth", truth)
      #expect(result.output == expected.output, "\(text)\n\(result.errors)")
    }
  }

  @Test(arguments: [
    "question,category,Ada,Bob,Cy\n1,a,x,x,y\n2,a,y,y,y\n3,b,y,y,x\n4,b,x,y,NA\n",
    "id\tquestion\tAda\tBob\tCy\n7\t1\tx\tx\ty\n8\t2\ty\ty\ty\n9\t3\ty\ty\tx\n10\t4\tx\ty\n",
    """
    {"question":1,"answers":{"Ada":"x","Bob":"x","Cy":"y"}}
    {"question":2,"answers":{"Ada":"y","Bob":"y","Cy":"y"}}
    {"question":3,"answers":{"Cy":"x","Ada":"y","Bob":"y"}}
    {"question":4,"answers":{"Ada":"x","Bob":"y","Cy":"I don't know"}}
    """,
  ])
  func `reads one column per agent, JSON Lines and missing values`(text: String) throws {
    let truth = try file("t.csv", Self.truths)
    #expect(
      try rules("--labels", file("wide", text), "--truth", truth)
        == rules("--labels", file("l.csv", Self.answers), "--truth", truth))
  }

  @Test func `writes the outcomes of questions without ground truth`() throws {
    let labels = try file(
      "l.csv", "question,a,b,c,d\n=1+1,2,$2,2.0,3\n\"a, b\",7,8,NaN,many\nlast,NA,,,\n")
    let path = directory.file("outcomes.csv")
    let result = tool.transcript(
      "evaluate", "--labels", labels, "--type", "integer", "--outcomes", path)
    #expect(
      result.status == 0 && result.errors.contains("not of the type integer: 1, such as 'many'"))
    let lines = String(decoding: try Files.read(path, limit: 1_000), as: UTF8.self).split(
      separator: "\n")
    try #require(lines.count == 3)
    #expect(result.errors.contains("without answers: 1, such as 'last'"))
    #expect(lines[1].hasPrefix("'=1+1,4,2,0.7500,yes,2,"))
    #expect(lines[2].hasPrefix("\"a, b\",2,") && lines[2].contains(",0.5000,no,"))
    #expect(tool.transcript("evaluate", "--labels", labels, "--outcomes", labels).status == 64)
  }

  @Test func `reads ground truth from the labels file, and keeps an agent's last answer`() throws {
    let path = try file(
      "l.csv", "item,worker,label,truth\n1,a,x,y\n1,a,y,y\n1,b,x,\n2,a,y,y\n2,b,y,y\n")
    let result = tool.transcript("evaluate", "--labels", path)
    #expect(result.status == 0)
    #expect(result.output.hasPrefix("2 questions, 2 agents, 4 answers, 2 choices\n"))
    #expect(result.output.contains("equal votes           75.0 %"))
    #expect(result.errors == "answers superseded by a later answer from the same agent: 1\n")
  }

  @Test(arguments: [("Total,3,4,3", 2), ("Total,3,4,3\nq3,1,1,1", 4), ("total,yes,no,yes", 3)])
  func `skips only a last row of totals`(rows: String, count: Int) throws {
    let path = try file("l.csv", "question,a,b,truth\nq1,1,2,1\nq2,2,2,2\n\(rows)\n")
    let result = tool.transcript("evaluate", "--labels", path)
    #expect(result.output.hasPrefix("\(count) questions"))
    #expect(result.errors.contains("skipped line 4, 'Total'") == (count == 2))
  }

  @Test func `warns about agent names that differ only in case`() throws {
    let path = try file("l.csv", "item,worker,label,truth\n1,Ada,x,x\n1,Bob,x,\n2,ada,y,y\n")
    let result = tool.transcript("evaluate", "--labels", path)
    #expect(result.status == 0)
    #expect(result.output.hasPrefix("2 questions, 3 agents, 3 answers, 2 choices\n"))
    #expect(result.errors == "counted as two agents: 'Ada' and 'ada'\n")
  }

  @Test func `accepts several samples of one model for open-ended questions`() throws {
    let text =
      "dataset,question,truth,s0,s1,s2\n"
      + (0..<12).map { "a,\($0),\($0).0,\($0),\($0 + 1),\($0).00\n" }.joined()
    let rules = try rules("--samples", file("s.csv", text))
    #expect(rules["equal votes"]?["accuracy"]?.fixedPoint(scale: 4) == 10_000)
    #expect(rules["fused, all at once"]?["accuracy"]?.fixedPoint(scale: 4) == 10_000)
    #expect(rules["Dawid-Skene"]?["accuracy"]?.isNull == true)
  }

  /// Writes labels and ground truth for twelve agents that each know three of four answers and
  /// guess the rest.
  private func crowd() throws -> (labels: String, truth: String) {
    var random = Xoshiro256(seed: 1)
    var (labels, truths) = ("question,agent,answer\n", "question,truth\n")
    for question in 0..<300 {
      let truth = random.next(below: 4)
      truths += "\(question),\(truth)\n"
      for agent in 0..<12 {
        let label = random.next(below: 4) > 0 ? truth : random.next(below: 4)
        labels += "\(question),\(agent),\(label)\n"
      }
    }
    return (try file("l.csv", labels), try file("t.csv", truths))
  }

  @Test func `reveals ground truth and adds colluders deterministically by seed`() throws {
    let (labels, truth) = try crowd()
    func run(_ seed: String) -> String {
      tool.transcript(
        "evaluate", "--labels", labels, "--truth", truth, "--golden", "20%", "--colluders=40 %",
        "--seed", seed
      ).output
    }
    let first = run("1")
    #expect(first == run("1"))
    #expect(first != run("2"))
    #expect(
      first.contains(
        "300 questions, 20 agents, 6000 answers, 4 choices\n60 with ground truth revealed"))
    let rules = try rules(
      "--labels", labels, "--truth", truth, "--golden", "20", "--colluders", "40")
    func underAttack(_ rule: String) -> Int64 {
      rules[rule]?["accuracyUnderAttack"]?.fixedPoint(scale: 4) ?? -1
    }
    // Colluders that are correct elsewhere look like experts, unless correlated errors are
    // detected.
    #expect(underAttack("Dawid-Skene") < 5_000)
    #expect(underAttack("fused, all at once") > underAttack("Dawid-Skene"))
  }

  @Test(arguments: [
    ("1,a,x\n", "", "l.csv: no header row; expected one such as question,agent,answer"),
    (
      "question,label\n1,x\n", "",
      "l.csv: line 1: no column is named agent, worker, annotator, user or similar"
    ),
    (
      "question,task,agent,label\n1,1,a,x\n", "",
      "l.csv: line 1: 'question' and 'task' could both be the question column: rename one of them"
    ),
    (
      "question,agent,label\n1,a,x\n2,b\n", "",
      "l.csv: line 3: the row ends before the answer column"
    ),
    ("question,agent,label\n1,a,x\n\n2,,y\n", "", "l.csv: line 4: the agent is missing"),
    (
      "question,agent,label\n1,a,\n", "question,truth\n1,x\n", "l.csv: no answers found"
    ),
    (
      "question,agent,label\n1,a,x\n", "",
      "l.csv: no ground truth found; pass a file with --truth"
    ),
    (
      "question,agent,label\n1,a,x\n", "question,truth\nQ1,x\n",
      "t.csv: none of its questions has an answer: it has ids such as 'Q1', the answers such as '1'"
    ),
    (
      "question,agent,label\n1,a,x\n", "question,truth\n1,cat\n",
      "t.csv: no answer matches any ground truth: question '1' has ground truth 'cat' and "
        + "answers such as 'x'"
    ),
    (
      "question,agent,label\n1,a,x\n", "question,truth\n1,x\n1,y\n",
      "t.csv: line 3: question '1' has conflicting ground truth: 'x' earlier, 'y' here"
    ),
  ])
  func `reports the file, line and cause of an input error`(
    labels: String, truths: String, message: String
  ) throws {
    let path = try file("l.csv", labels)
    let truth = truths.isEmpty ? [] : ["--truth", try file("t.csv", truths)]
    let transcript = Transcript()
    let status = tool.run(
      ["evaluate", "--labels", path] + truth, console: transcript.console())
    #expect(status == 1)
    #expect(transcript.errors.contains("\(directory.path)/\(message)"), "\(transcript.errors)")
    #expect(transcript.output.isEmpty)
  }

  @Test(arguments: [
    (["evaluate"], "--labels or --samples is required"),
    (
      ["evaluate", "--labels", "l", "--golden", "0.1"],
      "--golden is '0.1': expected a whole percentage from 0% to 90%"
    ),
  ])
  func `rejects an invalid command line`(arguments: [String], message: String) {
    let transcript = Transcript()
    #expect(tool.run(arguments, console: transcript.console()) == 64)
    #expect(transcript.errors.contains(message), "\(transcript.errors)")
  }
}
