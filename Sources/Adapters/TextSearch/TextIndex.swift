package import Primitives
internal import Retrieval

/// The phantom type of `TextName`.
package enum IndexedTextKind: Sendable {}

/// The identifier of a text in an index.
package typealias TextName = Identifier<IndexedTextKind>

/// A search hit; `Ranking` fuses its scores.
package struct TextMatch: Hashable, Sendable {
  package let name: TextName
  /// The BM25 score, in millionths of that of an average-length text with every query term; 0 if no
  /// term matches.
  package let lexicalScore: UInt32
  /// The cosine similarity, in millionths from -1,000,000 to 1,000,000; `nil` without comparable
  /// vectors.
  package let cosine: Int32?
}

/// A hybrid search index, lexical and vector, over the texts of one memory space.
///
/// It is a copy-on-write value. A text uses about 400 bytes, plus 13 per distinct term, plus the
/// overhead of its rare terms.
///
/// 1. Search results depend only on the set of texts, their names and vectors, and the query, never
///    on insertion order.
/// 2. A text is compared by its external model vector if both it and the query have one, and
///    otherwise by its built-in embedding.
/// 3. Slots are dense from 0: the last text moves into the slot of a removed one.
package struct TextIndex: Sendable {
  /// The maximum number of candidates compared in a near-duplicate search.
  private static let similarCandidates = 128

  /// The name of the text in each slot; `WordIndex` uses the same slots.
  package private(set) var names: [TextName] = []
  private var slots: [TextName: UInt32] = [:]

  private var words = WordIndex()
  /// Embeddings from the built-in table.
  private var embeddings = SlotVectors(dimensions: PieceTable.storedDimensionCount)
  /// Vectors from an external model.
  private var vectors = SlotVectors(dimensions: TextVector.dimensions)

  /// Creates an empty index that holds `capacity` texts without rehashing.
  package init(capacity: Int = 0) { slots.reserveCapacity(capacity) }

  /// The number of texts.
  package var count: Int { names.count }

  /// The number of texts with an external model vector.
  package var vectorCount: Int { vectors.index.count }

  /// The approximate memory usage.
  package var byteCount: Int {
    words.byteCount + embeddings.index.byteCount + vectors.index.byteCount + count * 64
  }

  /// Returns the slot of a text.
  package func slot(of name: TextName) -> Int? { slots[name].map(Int.init) }

  // MARK: Updates

  /// Adds a text in the last slot, replacing any with the same name. `vector` is its embedding from
  /// an external model.
  package mutating func insert(_ name: TextName, _ text: PreparedText, vector: TextVector? = nil) {
    remove(name)
    slots[name] = UInt32(count)
    names.append(name)
    words.append(text.terms)
    embeddings.append(text.embedding)
    vectors.append(vector)
  }

  /// Sets a text's external model vector, if the text is indexed.
  package mutating func setVector(_ vector: TextVector, of name: TextName) {
    if let slot = slot(of: name) { vectors.set(vector, at: slot) }
  }

  /// Removes a text, if indexed. Its space is freed immediately.
  package mutating func remove(_ name: TextName) {
    guard let freedSlot = slots.removeValue(forKey: name) else { return }
    let slot = Int(freedSlot)
    embeddings.remove(slot)
    vectors.remove(slot)
    words.remove(slot)
    names.swapAt(slot, count - 1)
    names.removeLast()
    if slot < count { slots[names[slot]] = freedSlot }
    names.shrinkIfSparse()
    guard slots.capacity > 4 * count + 8 else { return }
    slots = Dictionary(minimumCapacity: count)
    for (slot, name) in names.enumerated() { slots[name] = UInt32(slot) }
  }

  // MARK: Queries

  /// Returns the top `count` lexical matches, the top `count` semantic matches and the texts
  /// `related` to them, sorted by name, each with both scores computed exactly. A direct match
  /// needs a common term or a positive cosine.
  ///
  /// `isAllowed` filters slots before ranking; `nil` allows all. Up to 2,000 allowed texts are
  /// compared exactly; beyond that, only those with the best sketch estimates.
  package func search(
    _ query: TextQuery, count: Int = 100, related: (Int) -> [TextName] = { _ in [] },
    where isAllowed: ((Int) -> Bool)? = nil
  ) -> [TextMatch] {
    precondition(count >= 0, "\(count) matches were asked for")
    let allowed = isAllowed.map { SlotSet(limit: names.count, where: $0) }
    let matches = Workspace.borrow { workspace in
      words.score(query.terms, asPartOf: query.corpusStatistics, into: &workspace.scores)
      let scores = workspace.scores
      var candidates = lexicalMatches(
        scores.scoredSlots, scores.scores, count: count, among: allowed)
      candidates += nearest(to: query, count: count, among: allowed, workspace)
      candidates += candidates.flatMap { related(Int($0)) }.compactMap { slots[$0] }
        .filter { allowed?.contains(Int($0)) ?? true }
      candidates.sort()
      return candidates.indices.filter { $0 == 0 || candidates[$0 - 1] != candidates[$0] }.map {
        index in
        let slot = Int(candidates[index])
        return TextMatch(
          name: names[slot], lexicalScore: scores.coverage(of: slot),
          cosine: vectors.cosine(query.vector, at: slot)
            ?? embeddings.cosine(query.embedding, at: slot))
      }
    }
    return matches.sorted { $0.name.isBefore($1.name) }
  }

  /// Returns near duplicates of a text, most similar first, then by name. Similarity is the cosine
  /// of the built-in embeddings, or else the term overlap, in millionths. Only texts that share its
  /// rarest terms are compared, so the cost is independent of the index size.
  package func similar(
    to text: PreparedText, from minSimilarity: Int32, count: Int
  ) -> [(name: TextName, similarity: Int32)] {
    let candidates = words.slots(sharing: text.terms, limit: TextIndex.similarCandidates)
    let similarities =
      text.embedding.map { embedding in
        let prepared = PreparedVector(embedding, isScanned: false)
        return candidates.map { embeddings.cosine(prepared, at: Int($0)) ?? 0 }
      } ?? words.overlaps(of: candidates, with: text.terms)
    var best = Shortlist(limit: count, minScore: minSimilarity)
    for (slot, similarity) in zip(candidates, similarities) { best.offer(similarity, slot, names) }
    return best.sorted.map { ($0.name, $0.score) }
  }

  private func lexicalMatches(
    _ scoredSlots: [UInt32], _ scores: [UInt32], count: Int, among allowed: SlotSet?
  ) -> [UInt32] {
    var best = Shortlist(limit: count, minScore: 1)
    for slot in scoredSlots {
      // Scores stay below 2^31: see `WordScores`.
      let score = Int32(scores[Int(slot)])
      guard score >= best.minScore, allowed?.contains(Int(slot)) ?? true else { continue }
      best.offer(score, slot, names)
    }
    return best.slots
  }

  private func nearest(
    to query: TextQuery, count: Int, among allowed: SlotSet?, _ workspace: Workspace
  ) -> [UInt32] {
    var best = Shortlist(limit: count, minScore: 1)
    var allowed = allowed
    if let vector = query.vector, vectorCount > 0 {
      vectors.offer(nearestTo: vector, limit: count, among: allowed, workspace) {
        best.offer($0, $1, names)
      }
      guard vectorCount < self.count else { return best.slots }
      allowed = SlotSet(limit: self.count) { [allowed] in
        !vectors.hasVector($0) && allowed?.contains($0) ?? true
      }
    }
    if let embedding = query.embedding {
      embeddings.offer(nearestTo: embedding, limit: count, among: allowed, workspace) {
        best.offer($0, $1, names)
      }
    }
    return best.slots
  }
}
