internal import CVectors

/// Finds the vectors nearest to another one.
///
/// The signs of a vector after a rotation say roughly where it points (Charikar, "Similarity
/// estimation techniques from rounding algorithms", 2002). All sketches are scanned, with a table
/// of the question that gives each sign its weight; those near the best are compared exactly: few
/// where some vectors stand out, many where all are as far away. The sixth of each sketch that
/// matters most to the question is scanned first, and suffices where the nearest stand out clearly,
/// as in clustered data. A vector costs some microseconds to insert, and nothing has to be built.
///
/// 1. Places from 0 to `count` are taken: the last vector takes the place of one removed.
/// 2. What is found is a function of the set of vectors: of the sketches worth equally much at the
///    limit all are compared.
struct VectorIndex: Sendable {
  /// Up to so many vectors all are compared exactly.
  static let exactLimit = 2_000

  /// How many numbers of each vector are kept; the others are zero.
  private let numberCount: Int

  /// All but the last are full.
  private var chunks: [VectorChunk] = []

  private(set) var count = 0

  init(numberCount: Int) { self.numberCount = numberCount }

  var byteCount: Int { chunks.reduce(0) { $0 + $1.byteCount } }

  // MARK: Changes

  /// Adds a vector at the place `count`.
  mutating func append(_ vector: TextVector, owner: UInt32) {
    let last = chunks.count - 1
    if count == chunks.count * VectorChunk.limit {
      // Most indexes stay small: only the first chunk grows.
      let capacity = chunks.isEmpty ? VectorChunk.least : VectorChunk.limit
      chunks.append(VectorChunk(numberCount: numberCount, capacity: capacity))
    } else if chunks[last].count == chunks[last].capacity {
      chunks[last] = VectorChunk(chunks[last], capacity: chunks[last].capacity * 2)
    } else {
      own(last)
    }
    chunks[chunks.count - 1].append(vector.numbers, owner: owner)
    count += 1
  }

  /// Removes the vector at a place, which the last one takes; the latter's owner, if it moved.
  mutating func remove(at place: Int) -> UInt32? {
    precondition(place < count, "vector \(place) of \(count)")
    let (chunk, last) = (place / VectorChunk.limit, chunks.count - 1)
    own(chunk)
    own(last)
    chunks[chunk].replace(place % VectorChunk.limit, byLastOf: chunks[last])
    count -= 1
    if chunks[last].count == 0 {
      chunks.removeLast()
    } else if last == 0, chunks[0].capacity > VectorChunk.least, count <= chunks[0].capacity / 4 {
      chunks[0] = VectorChunk(chunks[0], capacity: chunks[0].capacity / 2)
    }
    return place < count ? owner(of: place) : nil
  }

  /// Says to which text the vector at a place belongs from now on.
  mutating func setOwner(of place: Int, to owner: UInt32) {
    own(place / VectorChunk.limit)
    chunks[place / VectorChunk.limit].owners[place % VectorChunk.limit] = owner
  }

  /// Copies a chunk that a copy of this index has, too.
  private mutating func own(_ chunk: Int) {
    guard !isKnownUniquelyReferenced(&chunks[chunk]) else { return }
    chunks[chunk] = VectorChunk(chunks[chunk], capacity: chunks[chunk].capacity)
  }

  // MARK: Questions

  /// To which text the vector at a place belongs.
  func owner(of place: Int) -> UInt32 {
    chunks[place / VectorChunk.limit].owners[place % VectorChunk.limit]
  }

  /// The cosine of a question and the vector at a place, in millionths.
  func cosine(_ question: PreparedVector, at place: Int) -> Int32 {
    let (chunk, place) = (chunks[place / VectorChunk.limit], place % VectorChunk.limit)
    let product = cvectors_product(question.numbers, chunk.vector(place), numberCount)
    return Cosine.millionths(product, question.inverse, chunk.inverses[place])
  }

  /// Offers the vectors nearest to a question, with their cosines and owners: at least `wanted` of
  /// those at the allowed places, as far as there are so many.
  func offer(
    nearestTo question: PreparedVector, wanted: Int, among allowed: SlotSet?,
    _ workspace: Workspace, to take: (Int32, UInt32) -> Void
  ) {
    workspace.reserve(count)
    // Each reading of a class's variable checks for conflicts.
    let (places, vectors, products) = (workspace.places, workspace.vectors, workspace.products)
    var found = 0
    if allowed?.count ?? count > Self.exactLimit {
      found = scan(question.table, wanted: min(wanted, count), allowed, workspace)
    } else if let allowed {
      allowed.forEach {
        places[found] = UInt32($0)
        found += 1
      }
    } else {
      for place in 0..<count { places[place] = UInt32(place) }
      found = count
    }
    // Pointers alone: references to chunks would be counted for each vector.
    let rooms = chunks.map { (numbers: $0.numbers, inverses: $0.inverses, owners: $0.owners) }
    defer { withExtendedLifetime(chunks) {} }
    for index in 0..<found {
      let place = Int(places[index])
      let numbers = rooms[place / VectorChunk.limit].numbers
      vectors[index] = UnsafePointer(numbers + place % VectorChunk.limit * numberCount)
    }
    cvectors_products(question.numbers, vectors, found, numberCount, products)
    for index in 0..<found {
      let place = Int(places[index])
      let (room, offset) = (rooms[place / VectorChunk.limit], place % VectorChunk.limit)
      let cosine = Cosine.millionths(products[index], question.inverse, room.inverses[offset])
      take(cosine, room.owners[offset])
    }
  }

  /// Writes the places of the sketches that are worth a closer look, and returns how many.
  private func scan(
    _ table: [UInt8], wanted: Int, _ allowed: SlotSet?, _ workspace: Workspace
  ) -> Int {
    let (worths, places) = (workspace.worths, workspace.places)
    func scan(_ bits: UnsafePointer<UInt64>?) -> Int {
      func pass(_ head: UnsafePointer<UInt8>?, _ shortlist: inout cvectors_shortlist) {
        for (index, chunk) in chunks.enumerated() {
          let first = index * VectorChunk.limit
          // Where there are several chunks, all have the same stride.
          let next = chunks[min(index + 1, chunks.count - 1)]
          cvectors_scan(
            chunk.columns, next.columns, chunk.stride, chunk.count,
            bits.map { $0 + first / UInt64.bitWidth }, table, head, worths + first, &shortlist)
        }
      }
      var head = [UInt8](repeating: 0, count: Int(CVECTORS_HEAD_BYTES))
      cvectors_head(table, &head)
      var shortlist = workspace.shortlist(wanted: wanted)
      pass(head, &shortlist)
      let least = min(shortlist.best.worth - Workspace.headSlack, shortlist.few.worth)
      let found = cvectors_collect(worths, count, bits, least, Workspace.standingOut, places)
      if found <= Workspace.standingOut { return found }
      shortlist = workspace.shortlist(wanted: wanted)
      pass(nil, &shortlist)
      return cvectors_pick(worths, count, bits, &shortlist, places)
    }
    guard let allowed else { return scan(nil) }
    return allowed.bits.withUnsafeBufferPointer { scan($0.baseAddress) }
  }
}
