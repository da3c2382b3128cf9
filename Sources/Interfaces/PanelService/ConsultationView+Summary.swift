internal import JSONText
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records

extension ConsultationView {
  /// The progress or the result in a few sentences.
  package var summary: String {
    guard consultation.cancellation == nil else { return "The consultation was cancelled." }
    let measured = consultation.confidence.map {
      " \($0.right) of \($0.count) past answers with this agreement were right."
    }
    let pointers = unmatchedPointers.joined(separator: ", ")
    let agreement = agreement + (pointers.isEmpty ? "" : " No draft has \(pointers) to compare.")
    guard abstains else { return agreement + (measured ?? "") }
    let kind = consultation.request.kind.map { " for requests of the kind \($0.name)" } ?? ""
    let unknown =
      " The confidence is unknown: it needs \(Calibration.truthsMin) ground truths\(kind), and a"
      + " result without debate or ballots."
    let threshold = JSONValue.fixedPoint(
      Int64(consultation.request.options?.minConfidence ?? 0), scale: 6
    ).normalized.compactText
    return "The panel abstains below a confidence of \(threshold). " + agreement
      + (measured ?? unknown)
  }

  private var agreement: String {
    guard consultation.end != nil else {
      let step = consultation.step
      let phase = step.phase.rawValue
      return "\(phase.prefix(1).uppercased())\(phase.dropFirst()):"
        + " \(step.members.count - step.missing.count) of \(step.members.count) done."
    }
    let count = consultation.drafts.count
    guard let winner = consultation.winner, let basis = consultation.basis else {
      return "\(count) of \(askedCount) members answered, and the panel needs"
        + " \(consultation.minimumAnswers).\(absences)"
    }
    let author = name(of: (shownDraft ?? winner).member)
    let isNarrowed = consultation.isDecidedByAction
    let choice =
      switch basis {
      case .vote where isNarrowed && consultation.agreeingCount == 1:
        " The vote on tools, enums and booleans left the draft of \(author)."
      case .order where isNarrowed:
        " Of the drafts with the leading tools, enums and booleans, panel order chose that of"
          + " \(author)."
      case .vote: ""
      case .rank: " The ballots chose the draft of \(author)."
      case .synthesis: " The reviews approved the synthesis by \(author)."
      case .order: " No ballots separated the drafts; panel order chose that of \(author)."
      }
    // Differently worded long answers do not count as dissent.
    if winner.kind == .prose, consultation.agreeingCount <= 1 {
      return
        "\(count) of \(askedCount) answered, without a short answer to"
        + " compare.\(choice)\(absences)"
    }
    let groups = dissent.map { group in
      group.agents.joined(separator: ", ")
        + (group.value.map { " (\(Self.truncate($0, 80)))" } ?? "")
    }
    let dissentText = groups.isEmpty ? "" : " Dissent: \(groups.joined(separator: "; "))."
    let rounds = consultation.steps.count { $0.phase == .debating }
    let debate = rounds == 0 ? "" : " after \(rounds) debate round\(rounds == 1 ? "" : "s")"
    return
      "\(consultation.agreeingCount) of \(count) agree\(debate).\(choice)\(dissentText)\(absences)"
  }

  /// The members without a draft, and why.
  private var absences: String {
    let step = consultation.steps[0]
    let reasons = zip(step.members, step.contributions).compactMap { member, item -> String? in
      let name = name(of: member)
      guard let item else {
        return "\(name) (\(pass(of: member) == nil ? "not awaited" : "timed out"))"
      }
      guard !item.kind.isDraft else { return nil }
      let detail = texts[item.text]?["reasoning"]?.string.map { ": " + Self.truncate($0, 300) }
      return "\(name) (\(item.kind.name)\(detail ?? ""))"
    }
    return reasons.isEmpty ? "" : " No answer: \(reasons.joined(separator: "; "))."
  }

  private static func truncate(_ text: String, _ count: Int) -> String {
    let start = String(text.unicodeScalars.prefix(count))
    return start.split(whereSeparator: \.isWhitespace).joined(separator: " ")
      + (start == text ? "" : "…")
  }
}
