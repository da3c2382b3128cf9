internal import AnswerCore
internal import Configuration
internal import ProgramKit

/// `evaluate`: what a crowd said, through several rules.
enum EvaluateVerb {
  private static let types = AnswerForm.Kind.allCases.filter { $0 != .choice }

  static let verb = Verb(
    "evaluate", group: .check, summary: "Compare rules that decide on what a crowd said",
    details: """
      Tables name their columns, such as question,agent,answer and question,truth,
      or question,gpt,claude,truth with one agent a column. They may be as a
      spreadsheet saves them, or JSON Lines. The fused rule weighs agents by their
      records and by what they confuse, and takes those who err together for one.
      One by one is how nodes decide: it learns from told truths alone. All at once
      learns from agreement, too, and is the nodes' second opinion.
      Coverage is how many questions can be decided with a
      precision. Equal input and seed give equal results.
      """,
    options: [
      .value("labels", "FILE", "read answers, one a row or one agent a column"),
      .value("truth", "FILE", "read truths (default: a column of the answers' file)"),
      .value("samples", "FILE", "read answers of one program, one question a row"),
      .value(
        "type", "WORD", choices: types.map(\.name),
        "compare answers as short (default), integer, decimal, boolean, date, free or exact"),
      .value("outcomes", "FILE", "write the outcome of each question as CSV; needs no truths"),
      .value("golden", "P%", "tell the rules P % of the truths (default: 0%)"),
      .value("colluders", "P%", "let a gang give P % of the answers (default: 0%)"),
      .value("precision", "P%", "measure coverage at this precision (default: 95%)"),
      .value("seed", "S", "choose told truths and attacked questions by S (default: 1)"),
      .output,
    ],
    examples: [
      Verb.Example("evaluate --labels labels.csv --truth truth.csv", "who is right more often"),
      Verb.Example(
        "evaluate --labels labels.csv --truth truth.csv --golden 10% --colluders 20%",
        "the same, with a tenth of the truths told and a gang at work"),
      Verb.Example("evaluate --samples samples.csv", "ten answers of one model to each question"),
      Verb.Example(
        "evaluate --labels labels.csv --outcomes outcomes.csv", "what each one comes to"),
    ]
  ) { arguments, console in
    let settings = Evaluation.Settings(
      goldenPercent: try percent("golden", arguments, in: 0...90, default: 0),
      colludersPercent: try percent("colluders", arguments, in: 0...90, default: 0),
      precisionPercent: try percent("precision", arguments, in: 1...100, default: 95),
      seed: UInt64(try arguments.integer("seed", in: 0...Int.max, default: 1)))
    let evaluation = Evaluation(try crowd(arguments, console), settings)
    if let path = arguments.value("outcomes") {
      try Files.replace(path, with: Array(evaluation.outcomesTable.utf8))
    }
    console.write(arguments, evaluation.json, evaluation.text(console))
    return ExitStatus.success
  }

  private static func crowd(_ arguments: ArgumentList, _ console: Console) throws -> Crowd {
    let (labels, samples) = (arguments.value("labels"), arguments.value("samples"))
    let truth = arguments.value("truth")
    guard let first = labels ?? samples else {
      throw UsageError("--labels is missing, or --samples")
    }
    let outcomes = arguments.value("outcomes")
    if let outcomes,
      [labels, samples, truth].contains(where: { $0.map { Files.areSame($0, outcomes) } == true })
    {
      throw UsageError("--outcomes would overwrite '\(outcomes)', which is read")
    }
    let type = types.first { $0.name == arguments.value("type") } ?? .short
    var reader = CrowdReader(AnswerForm(type).lenient)
    if let labels { try reader.readAnswers(labels, takesTruths: truth == nil) }
    if let samples { try reader.readSamples(samples, takesTruths: truth == nil) }
    if let truth { try reader.readTruths(truth) }
    let crowd = try reader.crowd(
      answersFrom: first, truthsFrom: truth ?? first, needsTruths: outcomes == nil)
    for notice in reader.notices { console.error(notice) }
    return crowd
  }

  private static func percent(
    _ name: String, _ arguments: ArgumentList, in range: ClosedRange<Int>, default fallback: Int
  ) throws -> Int {
    guard let text = arguments.value(name) else { return fallback }
    let number = text.hasSuffix("%") ? text.dropLast() : text[...]
    guard let percent = Int(number.trimmed), range.contains(percent) else {
      throw UsageError(
        "--\(name) is '\(text)': expected whole percent from \(range.lowerBound)% to "
          + "\(range.upperBound)%")
    }
    return percent
  }
}
