internal import Primitives

/// Groups the replies that state the same candidate without conflicting details.
///
/// If replies conflict, those that conflict with none join the largest side, and stay apart in a
/// tie. Groups depend only on the set of answers. The cost is O(n log n) for n words.
struct ReplyGroups {
  /// All answers with the same key.
  struct Member {
    let key: AnswerKey
    let votes: Int
    let reply: Reply
    var statement: StatedAnswer?
  }

  /// The most frequent candidates, which are searched for in all replies.
  private static let candidatesMax = 16
  /// The conflicting groups of one candidate that a reply is compared with.
  private static let sidesMax = 16

  private var all: [Member] = []

  /// Reads the answers; `keys` has one entry per answer and is sorted.
  init(_ keys: [AnswerKey], _ words: [AnswerKey: AnswerWords], to question: QuestionWords) {
    for run in Self.runs(of: keys, by: ==) {
      guard let text = words[run[0]] else { continue }
      all.append(Member(key: run[0], votes: run.count, reply: Reply(text, to: question)))
    }
    let proposed = mostFrequent(all.map { $0.reply.proposals })
    let statements = all.map { member in
      let own = member.reply.proposals
      return own
        + proposed.filter { !own.map(\.candidate).contains($0) }.compactMap(member.reply.statement)
    }
    let support = votes(for: statements)
    for index in all.indices {
      all[index].statement = statements[index].max {
        support[$0.candidate] ?? 0 < support[$1.candidate] ?? 0
      }
    }
    let chosen = mostFrequent(all.map { $0.statement.map { [$0] } ?? [] })
    for index in all.indices where Self.namesRival(all[index], among: chosen) {
      all[index].statement = nil
    }
  }

  /// The groups. A reply that states nothing is in none.
  var members: [[Member]] {
    let stating = all.filter { $0.statement != nil }.sorted { left, right in
      let (ours, theirs) = (left.statement?.candidate ?? [], right.statement?.candidate ?? [])
      return ours != theirs
        ? ours.lexicographicallyPrecedes(theirs) : (right.votes, left.key) < (left.votes, right.key)
    }
    return Self.runs(of: stating) { $0.statement?.candidate == $1.statement?.candidate }.flatMap(
      Self.sides)
  }

  /// The sum of each reply's cosine similarities to all other answers, in 1/2^24, by the words that
  /// the question lacks. Lookup only.
  var agreement: [AnswerKey: Int64] {
    let stems = all.map { member in
      Set(member.reply.words.indices.filter(member.reply.isNew).map { member.reply.words[$0].stem })
        .sorted()
    }
    let components = stems.map { Self.inverseRoot(of: Int64(max($0.count, 1))) }
    var sums: [UInt32: Int64] = [:]
    for index in all.indices {
      for stem in stems[index] {
        sums[stem, default: 0] += components[index] * Int64(all[index].votes)
      }
    }
    var agreement: [AnswerKey: Int64] = [:]
    for (index, own) in components.enumerated() {
      for stem in stems[index] {
        agreement[all[index].key, default: 0] += (sums[stem, default: 0] - own) * own
      }
    }
    return agreement
  }

  /// 1 / √count, in 1/4,096.
  private static func inverseRoot(of count: Int64) -> Int64 {
    (0...12).reversed().reduce(0) { (root: Int64, bit: Int64) in
      let trial = root | 1 << bit
      return trial * trial * count <= 1 << 24 ? trial : root
    }
  }

  private func votes(for statements: [[StatedAnswer]]) -> [Reply.Candidate: Int] {
    var votes: [Reply.Candidate: Int] = [:]
    for (member, stated) in zip(all, statements) {
      for statement in stated { votes[statement.candidate, default: 0] += member.votes }
    }
    return votes
  }

  private func mostFrequent(_ statements: [[StatedAnswer]]) -> [Reply.Candidate] {
    votes(for: statements).sorted {
      let (left, right) = (($1.value, $0.key.count), ($0.value, $1.key.count))
      return left != right ? left < right : $0.key.lexicographicallyPrecedes($1.key)
    }.prefix(Self.candidatesMax).map(\.key)
  }

  /// Whether a reply also names another's answer, in a sentence that is as close to the question.
  private static func namesRival(_ member: Member, among candidates: [Reply.Candidate]) -> Bool {
    guard let statement = member.statement else { return false }
    let reply = member.reply
    let (own, sentence) = (
      reply.occurrences(of: statement.candidate), reply.sentence(at: statement.focus.lowerBound)
    )
    return candidates.flatMap(reply.occurrences).contains { range in
      !own.contains(where: range.overlaps) && range.contains(where: reply.isNew)
        && !reply.isNegated(range)
        && reply.sentence(at: range.lowerBound).echo >= sentence.echo
        && Assertion(of: range, in: reply).isPlausible
    }
  }

  /// Partitions the replies that state one candidate.
  private static func sides(of members: [Member]) -> [[Member]] {
    // Lookup only.
    var (seen, contested): ([UInt64: UInt64], Set<UInt64>) = ([:], [])
    for (slot, value) in members.flatMap({ $0.statement?.details ?? [] })
    where seen.updateValue(value, forKey: slot) ?? value != value { contested.insert(slot) }
    var sides: [(details: [UInt64: UInt64], members: [Member])] = []
    var neutral: [Member] = []
    for member in members {
      let details = member.statement?.details.filter { contested.contains($0.slot) } ?? []
      guard !details.isEmpty else {
        neutral.append(member)
        continue
      }
      let index =
        sides.prefix(sidesMax).firstIndex { side in
          details.allSatisfy { side.details[$0.slot] ?? $0.value == $0.value }
        } ?? sides.count
      if index == sides.count { sides.append(([:], [])) }
      // order: these details are an array.
      for (slot, value) in details { sides[index].details[slot] = value }
      sides[index].members.append(member)
    }
    var groups = sides.map(\.members)
    let votes = groups.map { $0.reduce(0) { $0 + $1.votes } }
    guard let most = votes.max(), let largest = votes.firstIndex(of: most),
      votes.lastIndex(of: most) == largest || contested.allSatisfy(StatedAnswer.isWording)
    else { return groups + [neutral] }
    groups[largest] += neutral
    return groups
  }

  private static func runs<Item>(of items: [Item], by areEqual: (Item, Item) -> Bool) -> [[Item]] {
    var runs: [[Item]] = []
    for item in items {
      if let first = runs.last?.first, areEqual(first, item) {
        runs[runs.count - 1].append(item)
      } else {
        runs.append([item])
      }
    }
    return runs
  }
}
