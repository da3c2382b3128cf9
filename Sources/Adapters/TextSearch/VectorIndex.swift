internal import CVectors

/// An approximate nearest neighbor index.
///
/// A vector's sketch is its sign bits after a rotation, which approximate its direction (Charikar,
/// "Similarity estimation techniques from rounding algorithms", 2002). A search scores all sketches
/// with a per-query table of sign weights, and reranks the candidates near the top score by exact
/// cosine. There are few candidates if some vectors stand out, and many if all are equidistant. The
/// head, the sixth of each sketch that matters most to the query, is scanned first, and suffices if
/// the nearest stand out clearly, as in clustered data. An insertion takes a few microseconds, and
/// there is no build step.
///
/// 1. Positions `0..<count` are dense: the last vector moves into the position of a removed one.
/// 2. Results depend only on the set of vectors: all sketches tied at the cutoff are reranked.
struct VectorIndex: Sendable {
  /// The largest number of vectors that is searched by brute force.
  static let exactLimit = 2_000

  /// The number of components stored per vector; the others are zero.
  private let dimensions: Int

  /// The vector storage; every chunk but the last is full.
  private var chunks: [VectorChunk] = []

  private(set) var count = 0

  init(dimensions: Int) { self.dimensions = dimensions }

  var byteCount: Int { chunks.reduce(0) { $0 + $1.byteCount } }

  // MARK: Updates

  /// Adds a vector at position `count`.
  mutating func append(_ vector: TextVector, owner: UInt32) {
    let last = chunks.count - 1
    if count == chunks.count * VectorChunk.maxCapacity {
      // Most indexes stay small: only the first chunk grows.
      let capacity = chunks.isEmpty ? VectorChunk.minCapacity : VectorChunk.maxCapacity
      chunks.append(VectorChunk(dimensions: dimensions, capacity: capacity))
    } else if chunks[last].count == chunks[last].capacity {
      chunks[last] = VectorChunk(chunks[last], capacity: chunks[last].capacity * 2)
    } else {
      makeUnique(last)
    }
    chunks[chunks.count - 1].append(vector.components, owner: owner)
    count += 1
  }

  /// Removes a vector by moving the last one into its position; returns the owner of the moved
  /// vector, if any.
  mutating func remove(at position: Int) -> UInt32? {
    precondition(position < count, "vector \(position) of \(count)")
    let chunk = position / VectorChunk.maxCapacity
    let last = chunks.count - 1
    makeUnique(chunk)
    makeUnique(last)
    chunks[chunk].replace(position % VectorChunk.maxCapacity, withLastOf: chunks[last])
    count -= 1
    if chunks[last].count == 0 {
      chunks.removeLast()
    } else if last == 0, chunks[0].capacity > VectorChunk.minCapacity,
      count <= chunks[0].capacity / 4
    {
      chunks[0] = VectorChunk(chunks[0], capacity: chunks[0].capacity / 2)
    }
    return position < count ? owner(of: position) : nil
  }

  /// Assigns a vector to another text slot.
  mutating func setOwner(of position: Int, to owner: UInt32) {
    makeUnique(position / VectorChunk.maxCapacity)
    chunks[position / VectorChunk.maxCapacity].owners[position % VectorChunk.maxCapacity] = owner
  }

  /// Copies a chunk if it is shared with a copy of this index (copy-on-write).
  private mutating func makeUnique(_ chunk: Int) {
    guard !isKnownUniquelyReferenced(&chunks[chunk]) else { return }
    chunks[chunk] = VectorChunk(chunks[chunk], capacity: chunks[chunk].capacity)
  }

  // MARK: Queries

  /// Returns the text slot of a vector.
  func owner(of position: Int) -> UInt32 {
    chunks[position / VectorChunk.maxCapacity].owners[position % VectorChunk.maxCapacity]
  }

  /// Returns the cosine of a query and a vector, in millionths.
  func cosine(_ query: PreparedVector, at position: Int) -> Int32 {
    let chunk = chunks[position / VectorChunk.maxCapacity]
    let offset = position % VectorChunk.maxCapacity
    let product = cvectors_product(query.components, chunk.vector(offset), dimensions)
    return Cosine.millionths(product, query.inverseNorm, chunk.inverseNorms[offset])
  }

  /// Passes the cosine and owner of the query's nearest allowed vectors to `collect`: at least
  /// `limit` of them, if that many exist.
  func offer(
    nearestTo query: PreparedVector, limit: Int, among allowed: SlotSet?,
    _ workspace: Workspace, to collect: (Int32, UInt32) -> Void
  ) {
    workspace.reserve(count)
    // Locals avoid an exclusivity check on every access to a class property.
    let positions = workspace.positions
    let vectors = workspace.vectors
    let products = workspace.products
    var candidateCount = 0
    if allowed?.count ?? count > Self.exactLimit {
      candidateCount = scan(query.table, limit: min(limit, count), allowed, workspace)
    } else if let allowed {
      allowed.forEach {
        positions[candidateCount] = UInt32($0)
        candidateCount += 1
      }
    } else {
      for position in 0..<count { positions[position] = UInt32(position) }
      candidateCount = count
    }
    // Raw pointers avoid retaining and releasing a chunk for each vector.
    let buffers = chunks.map {
      (numbers: $0.components, inverses: $0.inverseNorms, owners: $0.owners)
    }
    defer { withExtendedLifetime(chunks) {} }
    for index in 0..<candidateCount {
      let position = Int(positions[index])
      let components = buffers[position / VectorChunk.maxCapacity].numbers
      vectors[index] = UnsafePointer(components + position % VectorChunk.maxCapacity * dimensions)
    }
    cvectors_products(query.components, vectors, candidateCount, dimensions, products)
    for index in 0..<candidateCount {
      let position = Int(positions[index])
      let buffer = buffers[position / VectorChunk.maxCapacity]
      let offset = position % VectorChunk.maxCapacity
      let cosine = Cosine.millionths(products[index], query.inverseNorm, buffer.inverses[offset])
      collect(cosine, buffer.owners[offset])
    }
  }

  /// Writes the positions of the candidates for reranking, and returns their count.
  private func scan(
    _ table: [UInt8], limit: Int, _ allowed: SlotSet?, _ workspace: Workspace
  ) -> Int {
    let estimates = workspace.estimates
    let positions = workspace.positions
    func scan(_ bits: UnsafePointer<UInt64>?) -> Int {
      func pass(_ head: UnsafePointer<UInt8>?, _ shortlist: inout cvectors_shortlist) {
        for (index, chunk) in chunks.enumerated() {
          let first = index * VectorChunk.maxCapacity
          // If there are several chunks, all have the same stride.
          let next = chunks[min(index + 1, chunks.count - 1)]
          cvectors_scan(
            chunk.columns, next.columns, chunk.stride, chunk.count,
            bits.map { $0 + first / UInt64.bitWidth }, table, head, estimates + first, &shortlist)
        }
      }
      var head = [UInt8](repeating: 0, count: Int(CVECTORS_HEAD_BYTES))
      cvectors_head(table, &head)
      var shortlist = workspace.shortlist(count: limit)
      pass(head, &shortlist)
      let threshold = min(shortlist.best.worth - Workspace.headSlack, shortlist.few.worth)
      let candidateCount = cvectors_collect(
        estimates, count, bits, threshold, Workspace.headCandidatesMax, positions)
      if candidateCount <= Workspace.headCandidatesMax { return candidateCount }
      shortlist = workspace.shortlist(count: limit)
      pass(nil, &shortlist)
      return cvectors_pick(estimates, count, bits, &shortlist, positions)
    }
    guard let allowed else { return scan(nil) }
    return allowed.bits.withUnsafeBufferPointer { scan($0.baseAddress) }
  }
}
