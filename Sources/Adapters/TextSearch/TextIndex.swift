package import Primitives
internal import Retrieval

/// What `TextName` names.
package enum IndexedTextKind: Sendable {}

/// Names a text in an index.
package typealias TextName = Identifier<IndexedTextKind>

/// One match; `Ranking` joins its figures.
package struct TextMatch: Hashable, Sendable {
  /// The text.
  package let name: TextName
  /// BM25 in millionths of what a text of average length with every term of the question gets; 0
  /// without a common word.
  package let words: UInt32
  /// The cosine similarity, in millionths from -1,000,000 to 1,000,000; `nil` if they cannot be
  /// compared.
  package let cosine: Int32?
}

/// A hybrid search index, lexical and vector, over the texts of one memory space.
///
/// A value: a copy shares what neither of them changes. A text takes some 400 bytes, 13 for each of
/// its different words, and what words cost that few texts have.
///
/// 1. The matches of a search are a function of the set of texts, their names and vectors, and the
///    question: the order of arrival never shows.
/// 2. A text is compared by the vector of another model if it and the question have one, and else
///    by that of the built-in table.
/// 3. Texts have the slots from 0 on without a gap: the last one takes the slot of one removed.
package struct TextIndex: Sendable {
  /// Texts that are compared in the search for near copies.
  private static let similarCandidates = 128

  /// By slot; `WordIndex` has the same slots.
  package private(set) var names: [TextName] = []
  private var slots: [TextName: UInt32] = [:]

  private var words = WordIndex()
  /// Vectors of the built-in table.
  private var meanings = SlotVectors(numberCount: PieceTable.storedDimensionCount)
  /// Vectors of another model.
  private var vectors = SlotVectors(numberCount: TextVector.count)

  /// Makes an index without texts. With a `capacity`, no insertion up to it has to rehash.
  package init(capacity: Int = 0) { slots.reserveCapacity(capacity) }

  /// The number of texts.
  package var count: Int { names.count }

  /// The number of texts that have a vector of another model.
  package var vectorCount: Int { vectors.index.count }

  /// About how much memory it takes.
  package var byteCount: Int {
    words.byteCount + meanings.index.byteCount + vectors.index.byteCount + count * 64
  }

  /// The slot of a text.
  package func slot(of name: TextName) -> Int? { slots[name].map(Int.init) }

  // MARK: Changes

  /// Adds a text with the last slot, in place of the one of this name. `vector` is what another
  /// model than the built-in table says about it.
  package mutating func insert(_ name: TextName, _ text: PreparedText, vector: TextVector? = nil) {
    remove(name)
    slots[name] = UInt32(count)
    names.append(name)
    words.append(text.terms)
    meanings.append(text.meaning)
    vectors.append(vector)
  }

  /// Gives a text the vector of another model, if the text is here.
  package mutating func setVector(_ vector: TextVector, of name: TextName) {
    if let slot = slot(of: name) { vectors.set(vector, at: slot) }
  }

  /// Removes a text, if it is here. Its room is free at once.
  package mutating func remove(_ name: TextName) {
    guard let found = slots.removeValue(forKey: name) else { return }
    let slot = Int(found)
    meanings.remove(slot)
    vectors.remove(slot)
    words.remove(slot)
    names.swapAt(slot, count - 1)
    names.removeLast()
    if slot < count { slots[names[slot]] = found }
    names.shrinkIfSparse()
    guard slots.capacity > 4 * count + 8 else { return }
    slots = Dictionary(minimumCapacity: count)
    for (slot, name) in names.enumerated() { slots[name] = UInt32(slot) }
  }

  // MARK: Questions

  /// The best `count` by words and the best `count` by meaning, and the texts `related` to these,
  /// both figures of each computed exactly; in the order of names. What has no common word and no
  /// cosine above zero is no match by itself.
  ///
  /// `isAllowed` filters slots before anything is ranked; `nil` allows everything. Up to 2,000
  /// allowed texts are compared exactly; of more, those whose sketches promise most.
  package func search(
    _ question: TextQuestion, count: Int = 100, related: (Int) -> [TextName] = { _ in [] },
    where isAllowed: ((Int) -> Bool)? = nil
  ) -> [TextMatch] {
    precondition(count >= 0, "\(count) matches were asked for")
    let allowed = isAllowed.map { SlotSet(limit: names.count, where: $0) }
    let matches = Workspace.borrow { workspace in
      words.score(question.terms, asPartOf: question.whole, into: &workspace.scores)
      let scores = workspace.scores
      var found = slotsByWords(scores.scored, scores.scores, count: count, among: allowed)
      found += nearest(to: question, count: count, among: allowed, workspace)
      found += found.flatMap { related(Int($0)) }.compactMap { slots[$0] }
        .filter { allowed?.contains(Int($0)) ?? true }
      found.sort()
      return found.indices.filter { $0 == 0 || found[$0 - 1] != found[$0] }.map { index in
        let slot = Int(found[index])
        return TextMatch(
          name: names[slot], words: scores.coverage(of: slot),
          cosine: vectors.cosine(question.vector, at: slot)
            ?? meanings.cosine(question.meaning, at: slot))
      }
    }
    return matches.sorted { $0.name.isBefore($1.name) }
  }

  /// Near copies of a text, the nearest first, then by name: by the cosine of the built-in table,
  /// or else by their share of common terms, in millionths. Only texts that have its rarest terms
  /// are compared, so the cost does not depend on the number of texts.
  package func similar(
    to text: PreparedText, from least: Int32, count: Int
  ) -> [(name: TextName, similarity: Int32)] {
    let found = words.slots(sharing: text.terms, limit: TextIndex.similarCandidates)
    let similarities =
      text.meaning.map { meaning in
        let prepared = PreparedVector(meaning, isScanned: false)
        return found.map { meanings.cosine(prepared, at: Int($0)) ?? 0 }
      } ?? words.overlaps(of: found, with: text.terms)
    var best = Shortlist(limit: count, least: least)
    for (slot, similarity) in zip(found, similarities) { best.offer(similarity, slot, names) }
    return best.sorted.map { ($0.name, $0.score) }
  }

  private func slotsByWords(
    _ scored: [UInt32], _ scores: [UInt32], count: Int, among allowed: SlotSet?
  ) -> [UInt32] {
    var best = Shortlist(limit: count, least: 1)
    for slot in scored {
      // Scores stay below 2^31: see `WordScores`.
      let score = Int32(scores[Int(slot)])
      guard score >= best.least, allowed?.contains(Int(slot)) ?? true else { continue }
      best.offer(score, slot, names)
    }
    return best.slots
  }

  private func nearest(
    to question: TextQuestion, count: Int, among allowed: SlotSet?, _ workspace: Workspace
  ) -> [UInt32] {
    var best = Shortlist(limit: count, least: 1)
    var allowed = allowed
    if let vector = question.vector, vectorCount > 0 {
      vectors.offer(nearestTo: vector, wanted: count, among: allowed, workspace) {
        best.offer($0, $1, names)
      }
      guard vectorCount < self.count else { return best.slots }
      allowed = SlotSet(limit: self.count) { [allowed] in
        !vectors.has($0) && allowed?.contains($0) ?? true
      }
    }
    if let meaning = question.meaning {
      meanings.offer(nearestTo: meaning, wanted: count, among: allowed, workspace) {
        best.offer($0, $1, names)
      }
    }
    return best.slots
  }
}
