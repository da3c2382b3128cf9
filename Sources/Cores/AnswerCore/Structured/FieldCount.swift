internal import JSONText

/// The walk over a schema that assembles the leading value of each field; see `FieldOutcome`.
struct FieldCount {
  private typealias Mark = AnswerSchema.Mark

  /// The leading option of one vote.
  private struct Lead {
    var option = Mark.Option.omitted
    var votes = 0
    var weight: Int64 = 0
    var isMet = false
    var includesRepresentative = false
  }

  private let ballots: [AnswerSchema.Ballot?]
  private let weights: [Int64]
  private let totalWeight: Int64
  private let threshold: VoteThreshold
  private let missing: Int
  /// By contest. Used only for lookup.
  private var leads: [Int: Lead] = [:]

  /// The position of the earliest ballot that agrees best.
  let representative: Int?
  /// Whether every vote so far has met the threshold.
  private(set) var isMet = true
  /// Whether every set so far has a valid size.
  private(set) var fitsSchema = true
  /// Whether the representative has every object whose free text is needed.
  private(set) var hasFreeText = true
  private(set) var isRepresentedInAll = true
  private(set) var isOutOfReach = false
  private(set) var fewestVotes = Int.max
  /// The agreement of each field so far.
  private(set) var entries: [JSONValue] = []

  init(_ ballots: [AnswerSchema.Ballot?], weights: [Int64], threshold: VoteThreshold, missing: Int)
  {
    self.ballots = ballots
    // A cap can round a weight down to zero.
    self.weights = weights.map { max($0, 1) }
    self.threshold = threshold
    self.missing = missing
    totalWeight = self.weights.reduce(0, +)
    let vote = FieldVote<Mark>(
      zip(ballots, self.weights).map { ballot, weight in ballot.map { ($0.marks, weight) } })
    representative = vote.remaining.first
    for tally in vote.tallies where tally.weight > leads[tally.value.contest]?.weight ?? 0 {
      leads[tally.value.contest] = Lead(
        option: tally.value.option, votes: tally.voters.count, weight: tally.weight,
        isMet: threshold.isMet(by: tally.weight, of: totalWeight),
        includesRepresentative: representative.map(tally.voters.contains) ?? false)
    }
  }

  /// Returns the leading value of a field; `nil` if that is to omit it. A field `isReached` if the
  /// objects around it are mandatory or decided, so that any result needs it.
  mutating func lead(of field: AnswerSchema.Field, isReached: Bool) -> JSONValue? {
    let lead = count(field.contest, isReached: isReached)
    let isMandatory = field.isRequired && !field.isNullable
    let reachesParts = isReached && (isMandatory || lead.isMet)
    switch (lead.option, field.shape) {
    case (.listed(let index), .choice(let options)):
      return report(options.list[index], at: field.path, lead)
    case (.present, .set(let members, let minimum, let maximum)):
      return set(field, members, sizes: (minimum, maximum), lead, reachesParts)
    case (.present, .number(let isDiscrete)):
      return estimate(field, isDiscrete: isDiscrete, lead)
    case (.present, .object(let fields)):
      if field.hasFreeText, !lead.includesRepresentative { hasFreeText = false }
      var members: [JSONMember] = []
      for field in fields where !field.isFree {
        guard let value = self.lead(of: field, isReached: reachesParts) else { continue }
        members.append(JSONMember(key: field.name, value: value))
      }
      return .object(members)
    case (.null, _): return report(.null, at: field.path, lead)
    case (.omitted, _), (.present, _), (.listed, _):
      report(.null, at: field.path, lead)
      return nil
    }
  }

  private mutating func count(_ contest: Int, isReached: Bool) -> Lead {
    let lead = leads[contest] ?? Lead()
    if !lead.isMet { isMet = false }
    if !lead.includesRepresentative { isRepresentedInAll = false }
    if isReached, threshold.isOutOfReach(of: lead.weight, missing: missing) { isOutOfReach = true }
    fewestVotes = min(fewestVotes, lead.votes)
    return lead
  }

  private mutating func set(
    _ field: AnswerSchema.Field, _ members: AnswerSchema.Options,
    sizes: (minimum: Int64, maximum: Int64), _ presence: Lead, _ isReached: Bool
  ) -> JSONValue {
    let leads = members.list.indices.map { count(field.contest + 1 + $0, isReached: isReached) }
    let chosen = zip(members.list, leads).filter { $0.1.option == .present }.map(\.0)
    // The set is as certain as its weakest member.
    var weakest = leads.min { $0.weight < $1.weight } ?? presence
    if chosen.count < sizes.minimum || chosen.count > sizes.maximum {
      fitsSchema = false
      if isReached, threshold.isAssured(by: weakest.weight) { isOutOfReach = true }
      weakest.isMet = false
    }
    report(.array(chosen), at: field.path, weakest)
    for (member, lead) in zip(members.list, leads) {
      let isChosen = lead.option == .present
      let isNamed = isChosen || lead.votes < presence.votes
      guard isNamed else { continue }
      let path = AnswerSchema.path(to: member.string ?? member.compactText, below: field.path)
      report(.bool(isChosen), at: path, lead)
    }
    return .array(chosen)
  }

  /// Returns the weighted median. It is an answer's exact number, unless the weight splits evenly.
  private mutating func estimate(_ field: AnswerSchema.Field, isDiscrete: Bool, _ presence: Lead)
    -> JSONValue
  {
    var samples: [(exact: JSONValue, rounded: RoundedNumber, weight: Int64)] = []
    for (ballot, weight) in zip(ballots, weights) {
      guard let exact = ballot?.numbers[field.contest], let rounded = RoundedNumber(json: exact)
      else { continue }
      samples.append((exact, rounded, weight))
    }
    samples.sort { left, right in
      guard left.rounded == right.rounded else { return left.rounded < right.rounded }
      // They differ beyond the rounded digits, if at all. Equal numbers must be adjacent.
      return left.exact.compact.lexicographicallyPrecedes(right.exact.compact)
    }
    let weights = samples.map(\.weight)
    let middle = RoundedNumber.quartile(2, of: weights)
    let lower = samples[middle.lower]
    let upper = samples[middle.upper]
    let midpoint = lower.rounded.midpoint(to: upper.rounded)
    let isBetween = lower.rounded < midpoint && midpoint < upper.rounded
    let median = isBetween && !isDiscrete ? JSONValue(parsing: midpoint.text) : nil
    let quartiles = [
      JSONMember(key: "low", value: samples[RoundedNumber.quartile(1, of: weights).lower].exact),
      JSONMember(key: "high", value: samples[RoundedNumber.quartile(3, of: weights).upper].exact),
    ]
    return report(median ?? lower.exact, at: field.path, presence, adding: quartiles)
  }

  /// Adds a field's agreement to `entries`, and returns its value. The root has no entry.
  @discardableResult
  private mutating func report(
    _ value: JSONValue, at path: String, _ lead: Lead, adding extras: [JSONMember] = []
  ) -> JSONValue {
    guard !path.isEmpty else { return value }
    let shareMillionths = Int64(Int128(lead.weight) * 1_000_000 / Int128(max(totalWeight, 1)))
    let entry: JSONValue = [
      "path": .string(path), "value": value, "decided": .bool(lead.isMet),
      "votes": .number(lead.votes), "share": .fixedPoint(shareMillionths, scale: 6),
    ]
    entries.append(.object((entry.object ?? []) + extras))
    return value
  }
}
