internal import Platform
internal import AnswerCore
internal import Configuration
package import ProgramKit

/// `evaluate`: compares aggregation rules on recorded answers.
package enum EvaluateCommand {
  private static let types = AnswerFormat.Kind.scalars.filter { $0 != .choice }

  package static let command = Subcommand(
    "evaluate", group: .check, summary: "Compare aggregation rules on recorded answers",
    details: """
      Input is CSV as saved by a spreadsheet, or JSON Lines, with named columns: for
      example question,agent,answer and question,truth, or question,gpt,claude,truth with
      one column per agent.

      The fused rule weights agents by their track records and confusion patterns, and
      counts agents with correlated errors as one. "One by one" is how nodes decide: it
      learns only from revealed ground truth. "All at once" also learns from agreement,
      and is the nodes' second opinion. Coverage is the share of questions that can be
      decided at a given precision. The same input and seed produce the same results.
      """,
    options: [
      .value("labels", "FILE", "answers, one per row or one column per agent"),
      .value("truth", "FILE", "ground truth (default: a column of the answers file)"),
      .value("samples", "FILE", "repeated samples from one model, one question per row"),
      .value(
        "type", "WORD", choices: types.map(\.name),
        "answer type: short (default), integer, decimal, boolean, date, free or exact"),
      .value("outcomes", "FILE", "write each question's outcome as CSV; needs no ground truth"),
      .value("golden", "P%", "reveal P % of the ground truth to the rules (default: 0%)"),
      .value("colluders", "P%", "add colluding agents that give P % of the answers (default: 0%)"),
      .value("precision", "P%", "measure coverage at this precision (default: 95%)"),
      .value("seed", "S", "random seed for revealed truths and attacked questions (default: 1)"),
      .output,
    ],
    examples: [
      Subcommand.Example(
        "evaluate --labels labels.csv --truth truth.csv", "compare the accuracy of the rules"),
      Subcommand.Example(
        "evaluate --labels labels.csv --truth truth.csv --golden 10% --colluders 20%",
        "with 10% of the ground truth revealed, and colluding agents"),
      Subcommand.Example(
        "evaluate --samples samples.csv", "ten samples from one model per question"),
      Subcommand.Example(
        "evaluate --labels labels.csv --outcomes outcomes.csv", "write the outcome of each question"
      ),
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
    guard let answersPath = labels ?? samples else {
      throw UsageError("--labels or --samples is required")
    }
    let outcomes = arguments.value("outcomes")
    if let outcomes,
      [labels, samples, truth].contains(where: { $0.map { Files.areSame($0, outcomes) } == true })
    {
      throw UsageError("--outcomes would overwrite the input file '\(outcomes)'")
    }
    let type = types.first { $0.name == arguments.value("type") } ?? .short
    var reader = CrowdReader(AnswerFormat(type).lenient)
    if let labels { try reader.readAnswers(labels, includesTruths: truth == nil) }
    if let samples { try reader.readSamples(samples, includesTruths: truth == nil) }
    if let truth { try reader.readTruths(truth) }
    let crowd = try reader.crowd(
      answersFrom: answersPath, truthsFrom: truth ?? answersPath, needsTruths: outcomes == nil)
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
        "--\(name) is '\(text)': expected a whole percentage from \(range.lowerBound)% to "
          + "\(range.upperBound)%")
    }
    return percent
  }
}
