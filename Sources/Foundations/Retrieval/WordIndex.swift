internal import Primitives

/// Texts by their terms, in memory, ranked by BM25 in integers with k1 = 1.2 and b = 0.75
/// (Robertson and Zaragoza, "The Probabilistic Relevance Framework: BM25 and Beyond", 2009).
///
/// 1. Texts have the slots from 0 on without a gap: the last one takes the slot of one removed.
/// 2. Scores are a function of the set of texts and the question.
package struct WordIndex: Sendable {
  /// The greatest number of texts.
  package static let limit = 1 << 28

  /// The numbers of terms.
  private var numbers: [UInt64: UInt32] = [:]
  /// By number: the term, and for each text that has it the slot times 16 and how often, at most
  /// 15.
  private var terms: [UInt64] = []
  private var postings: [[UInt32]] = []
  /// Numbers without a term.
  private var free: [UInt32] = []
  private var postingCount = 0

  /// By slot: the class of the text's length, and the numbers of its terms in order, each with its
  /// place among the postings below it.
  private var lengths: [UInt8] = []
  private var occurrences: [[UInt64]] = []
  private var totalLength = 0

  package init() {}

  /// The number of texts.
  package var count: Int { lengths.count }

  /// About how much memory it takes: arrays that grow are a third larger than what they hold.
  package var byteCount: Int { count * 50 + numbers.count * 96 + postingCount * 13 }

  /// Adds a text with the next slot.
  package mutating func append(_ found: [UInt64]) {
    precondition(count < Self.limit, "more than \(Self.limit) texts in an index")
    let slot = UInt32(count)
    var own: [UInt64] = []
    own.reserveCapacity(found.count)
    for term in found {
      let number = number(of: term)
      let place = postings[number].count
      if place > 0, postings[number][place - 1] >> 4 == slot {
        if postings[number][place - 1] & 15 < 15 { postings[number][place - 1] += 1 }
      } else {
        postings[number].append(slot << 4 | 1)
        own.append(UInt64(number) << 32 | UInt64(place))
      }
    }
    own.sort()
    postingCount += own.count
    occurrences.append(own.fitted)
    lengths.append(LengthClass.of(found.count))
    totalLength += LengthClass.length(lengths[count - 1])
  }

  private mutating func number(of term: UInt64) -> Int {
    if let number = numbers[term] { return Int(number) }
    let number = Int(free.popLast() ?? UInt32(terms.count))
    if number == terms.count {
      terms.append(term)
      postings.append([])
    } else {
      terms[number] = term
    }
    numbers[term] = UInt32(number)
    return number
  }

  /// Removes the text of a slot, which the last text gets.
  package mutating func remove(_ slot: Int) {
    totalLength -= LengthClass.length(lengths[slot])
    postingCount -= occurrences[slot].count
    for own in occurrences[slot] { removePosting(Int(own >> 32), Int(own & 0xffff_ffff)) }
    for own in slot == count - 1 ? [] : occurrences[count - 1] {
      let (number, place) = (Int(own >> 32), Int(own & 0xffff_ffff))
      postings[number][place] = UInt32(slot) << 4 | postings[number][place] & 15
    }
    lengths.swapAt(slot, count - 1)
    occurrences.swapAt(slot, count - 1)
    lengths.removeLast()
    occurrences.removeLast()
    lengths.giveRoomBack()
    occurrences.giveRoomBack()
    if free.count > 64, free.count > terms.count * 3 / 4 { renumber() }
  }

  private mutating func removePosting(_ number: Int, _ place: Int) {
    let last = postings[number].removeLast()
    if place < postings[number].count {
      postings[number][place] = last
      let slot = Int(last >> 4)
      occurrences[slot][self.place(of: number, in: occurrences[slot])] =
        UInt64(number) << 32 | UInt64(place)
    }
    if postings[number].isEmpty {
      numbers[terms[number]] = nil
      postings[number] = []
      free.append(UInt32(number))
    } else {
      postings[number].giveRoomBack()
    }
  }

  /// Gives the room back of terms that no text has any more.
  private mutating func renumber() {
    var renumbered = [UInt32](repeating: 0, count: terms.count)
    var (keptTerms, keptPostings): ([UInt64], [[UInt32]]) = ([], [])
    for number in terms.indices where !postings[number].isEmpty {
      renumbered[number] = UInt32(keptTerms.count)
      keptTerms.append(terms[number])
      keptPostings.append(postings[number])
    }
    (terms, postings, free) = (keptTerms, keptPostings, [])
    numbers = Dictionary(minimumCapacity: terms.count)
    for (number, term) in terms.enumerated() { numbers[term] = UInt32(number) }
    // Numbers keep their order, in which texts have them.
    for slot in occurrences.indices {
      for index in occurrences[slot].indices {
        let own = occurrences[slot][index]
        let number = UInt64(renumbered[Int(own >> 32)])
        occurrences[slot][index] = number << 32 | own & 0xffff_ffff
      }
    }
  }

  /// Where a term stands among those of a text that has it. O(log n).
  private func place(of number: Int, in occurrences: [UInt64]) -> Int {
    occurrences.partitionPoint { $0 >> 32 < UInt64(number) }
  }

  /// Scores all texts that have one of the terms, which differ. With `whole` they are scored as a
  /// part of that collection, and terms that it has no frequency of do not count.
  package func score(
    _ question: [UInt64], asPartOf whole: TermStatistics? = nil, into scores: inout WordScores
  ) {
    let statistics =
      whole ?? TermStatistics(textCount: count, averageLength: totalLength * 16 / max(1, count))
    scores.begin(texts: count, average: statistics.averageLength)
    guard count > 0 else { return }
    for term in question {
      let found = numbers[term].map { postings[Int($0)] } ?? []
      guard let frequency = whole == nil ? found.count : whole?.frequencies[term] else { continue }
      scores.add(found, lengths, rarity: statistics.rarity(frequency: frequency))
    }
  }

  /// Up to `limit` slots of texts that have the rarest of some terms, ascending: where near copies
  /// are likely. The cost does not depend on the number of texts.
  package func slots(sharing terms: [UInt64], limit: Int) -> [UInt32] {
    var found: [UInt32] = []
    let rarest = known(terms).sorted { (postings[$0].count, $0) < (postings[$1].count, $1) }
    for number in rarest where found.count < limit {
      found += postings[number].suffix(limit - found.count).map { $0 >> 4 }
    }
    return Set(found).sorted()
  }

  /// For each of some texts, the share of different terms that it has in common with another, in
  /// millionths of those of the longer one.
  package func overlaps(of slots: [UInt32], with terms: [UInt64]) -> [Int32] {
    let (shared, count) = (Set(known(terms)), max(1, Set(terms).count))
    return slots.map { slot in
      let own = occurrences[Int(slot)]
      return Int32(own.count { shared.contains(Int($0 >> 32)) } * 1_000_000 / max(count, own.count))
    }
  }

  /// The numbers of the different terms that some text has, ascending.
  private func known(_ terms: [UInt64]) -> [Int] {
    Set(terms.compactMap { numbers[$0].map(Int.init) }).sorted()
  }
}

/// Lengths of texts in 256 classes: exact up to 64 terms, then sixteen for each doubling.
enum LengthClass {
  /// The class of a length.
  static func of(_ length: Int) -> UInt8 {
    guard length >= 64 else { return UInt8(length) }
    let exponent = Int.bitWidth - 1 - length.leadingZeroBitCount
    return UInt8(min(255, 64 + (exponent - 6) * 16 + (length >> (exponent - 4)) & 15))
  }

  /// The least length of a class.
  static func length(_ class: UInt8) -> Int {
    guard `class` >= 64 else { return Int(`class`) }
    let above = Int(`class`) - 64
    return (16 + above % 16) << (above / 16 + 2)
  }
}
