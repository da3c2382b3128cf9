internal import Primitives

/// An in-memory inverted index, ranked by integer BM25 with k1 = 1.2 and b = 0.75 (Robertson and
/// Zaragoza, "The Probabilistic Relevance Framework: BM25 and Beyond", 2009).
///
/// 1. Slots are contiguous from 0: on removal, the last text moves into the freed slot.
/// 2. Scores are a function of the set of texts and the query.
package struct WordIndex: Sendable {
  /// The maximum number of texts.
  package static let limit = 1 << 28

  /// Dense IDs, by term hash.
  private var termIDs: [UInt64: UInt32] = [:]
  /// By term ID: the term and its postings. A posting is `slot << 4 | frequency`, with the
  /// frequency capped at 15.
  private var terms: [UInt64] = []
  private var postings: [[UInt32]] = []
  /// Unused term IDs.
  private var freeIDs: [UInt32] = []
  private var postingCount = 0

  /// By slot: the text's length class, and its sorted entries `termID << 32 | posting index`.
  private var lengths: [UInt8] = []
  private var occurrences: [[UInt64]] = []
  private var totalLength = 0

  package init() {}

  /// The number of texts.
  package var count: Int { lengths.count }

  /// The estimated memory use, assuming that growing arrays have a third of spare capacity.
  package var byteCount: Int { count * 50 + termIDs.count * 96 + postingCount * 13 }

  /// Adds a text in the next slot.
  package mutating func append(_ textTerms: [UInt64]) {
    precondition(count < Self.limit, "more than \(Self.limit) texts in an index")
    let slot = UInt32(count)
    var entries: [UInt64] = []
    entries.reserveCapacity(textTerms.count)
    for term in textTerms {
      let termID = termID(of: term)
      let position = postings[termID].count
      if position > 0, postings[termID][position - 1] >> 4 == slot {
        if postings[termID][position - 1] & 15 < 15 { postings[termID][position - 1] += 1 }
      } else {
        postings[termID].append(slot << 4 | 1)
        entries.append(UInt64(termID) << 32 | UInt64(position))
      }
    }
    entries.sort()
    postingCount += entries.count
    occurrences.append(entries.shrunkToFit)
    lengths.append(LengthClass.of(textTerms.count))
    totalLength += LengthClass.length(lengths[count - 1])
  }

  private mutating func termID(of term: UInt64) -> Int {
    if let termID = termIDs[term] { return Int(termID) }
    let termID = Int(freeIDs.popLast() ?? UInt32(terms.count))
    if termID == terms.count {
      terms.append(term)
      postings.append([])
    } else {
      terms[termID] = term
    }
    termIDs[term] = UInt32(termID)
    return termID
  }

  /// Removes the text in a slot, and moves the last text into it.
  package mutating func remove(_ slot: Int) {
    totalLength -= LengthClass.length(lengths[slot])
    postingCount -= occurrences[slot].count
    for entry in occurrences[slot] { removePosting(Int(entry >> 32), Int(entry & 0xffff_ffff)) }
    for entry in slot == count - 1 ? [] : occurrences[count - 1] {
      let termID = Int(entry >> 32)
      let position = Int(entry & 0xffff_ffff)
      postings[termID][position] = UInt32(slot) << 4 | postings[termID][position] & 15
    }
    lengths.swapAt(slot, count - 1)
    occurrences.swapAt(slot, count - 1)
    lengths.removeLast()
    occurrences.removeLast()
    lengths.shrinkIfSparse()
    occurrences.shrinkIfSparse()
    if freeIDs.count > 64, freeIDs.count > terms.count * 3 / 4 { renumber() }
  }

  private mutating func removePosting(_ termID: Int, _ position: Int) {
    let last = postings[termID].removeLast()
    if position < postings[termID].count {
      postings[termID][position] = last
      let slot = Int(last >> 4)
      occurrences[slot][self.position(of: termID, in: occurrences[slot])] =
        UInt64(termID) << 32 | UInt64(position)
    }
    if postings[termID].isEmpty {
      termIDs[terms[termID]] = nil
      postings[termID] = []
      freeIDs.append(UInt32(termID))
    } else {
      postings[termID].shrinkIfSparse()
    }
  }

  /// Compacts the term IDs, freeing the memory of unused terms.
  private mutating func renumber() {
    var newIDs = [UInt32](repeating: 0, count: terms.count)
    var (keptTerms, keptPostings): ([UInt64], [[UInt32]]) = ([], [])
    for termID in terms.indices where !postings[termID].isEmpty {
      newIDs[termID] = UInt32(keptTerms.count)
      keptTerms.append(terms[termID])
      keptPostings.append(postings[termID])
    }
    terms = keptTerms
    postings = keptPostings
    freeIDs = []
    termIDs = Dictionary(minimumCapacity: terms.count)
    for (termID, term) in terms.enumerated() { termIDs[term] = UInt32(termID) }
    // Renumbering preserves order, so each text's entries stay sorted.
    for slot in occurrences.indices {
      for index in occurrences[slot].indices {
        let entry = occurrences[slot][index]
        let termID = UInt64(newIDs[Int(entry >> 32)])
        occurrences[slot][index] = termID << 32 | entry & 0xffff_ffff
      }
    }
  }

  /// Returns the index of a term among the entries of a text that contains it. O(log n).
  private func position(of termID: Int, in occurrences: [UInt64]) -> Int {
    occurrences.partitionPoint { $0 >> 32 < UInt64(termID) }
  }

  /// Scores all texts that contain a query term; the terms must be distinct. With `collection`, its
  /// statistics are used instead, and terms without a frequency in it are ignored.
  package func score(
    _ query: [UInt64], asPartOf collection: TermStatistics? = nil, into scores: inout WordScores
  ) {
    let statistics =
      collection
      ?? TermStatistics(textCount: count, averageLength: totalLength * 16 / max(1, count))
    scores.begin(texts: count, averageLength: statistics.averageLength)
    guard count > 0 else { return }
    for term in query {
      let matches = termIDs[term].map { postings[Int($0)] } ?? []
      guard let frequency = collection == nil ? matches.count : collection?.frequencies[term] else {
        continue
      }
      scores.add(matches, lengths, idf: statistics.idf(frequency: frequency))
    }
  }

  /// Returns up to `limit` slots of texts that contain the rarest of `terms`, ascending: candidates
  /// for near-duplicates. The cost does not depend on the number of texts.
  package func slots(sharing terms: [UInt64], limit: Int) -> [UInt32] {
    var candidates: [UInt32] = []
    let rarest = indexedTermIDs(terms).sorted {
      (postings[$0].count, $0) < (postings[$1].count, $1)
    }
    for termID in rarest where candidates.count < limit {
      candidates += postings[termID].suffix(limit - candidates.count).map { $0 >> 4 }
    }
    return Set(candidates).sorted()
  }

  /// Returns for each slot the number of distinct terms shared with `terms`, in millionths of the
  /// larger term set.
  package func overlaps(of slots: [UInt32], with terms: [UInt64]) -> [Int32] {
    let queryIDs = Set(indexedTermIDs(terms))
    let count = max(1, Set(terms).count)
    return slots.map { slot in
      let entries = occurrences[Int(slot)]
      return Int32(
        entries.count { queryIDs.contains(Int($0 >> 32)) } * 1_000_000 / max(count, entries.count))
    }
  }

  /// Returns the distinct IDs of the terms that are in the index, ascending.
  private func indexedTermIDs(_ terms: [UInt64]) -> [Int] {
    Set(terms.compactMap { termIDs[$0].map(Int.init) }).sorted()
  }
}

/// The quantization of text lengths into 256 classes: exact up to 64 terms, then 16 per doubling.
enum LengthClass {
  /// Returns the class of a length.
  static func of(_ length: Int) -> UInt8 {
    guard length >= 64 else { return UInt8(length) }
    let exponent = Int.bitWidth - 1 - length.leadingZeroBitCount
    return UInt8(min(255, 64 + (exponent - 6) * 16 + (length >> (exponent - 4)) & 15))
  }

  /// Returns the minimum length of a class.
  static func length(_ class: UInt8) -> Int {
    guard `class` >= 64 else { return Int(`class`) }
    let offset = Int(`class`) - 64
    return (16 + offset % 16) << (offset / 16 + 2)
  }
}
