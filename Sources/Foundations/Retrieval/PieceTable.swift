/// A static embedding table: each word piece's contribution to a text's vector.
///
/// Words are tokenized by greedy longest match, as in WordPiece (Wu et al., "Google's Neural
/// Machine Translation System", 2016). A word that does not consist of known pieces is ignored. So
/// is a word in a non-Latin script: the vocabulary has only its single letters, which would make
/// all sentences look alike. All arithmetic is on integers, so vectors are deterministic.
package struct PieceTable: Sendable {
  /// The number of dimensions of a vector.
  package static let dimensionCount = 384

  /// The number of dimensions in the table. The rest are zero; only other models use them.
  package static let storedDimensionCount = 256

  /// The number of leading pieces of a text that are embedded, which also bounds the sums.
  package static let pieceLimit = 4_096

  /// The size of one piece's embedding, at 4 bits per component.
  private static let rowByteCount = storedDimensionCount / 2
  private static let wordByteLimit = 100

  /// The 16-bit weights of all pieces, followed by their embeddings.
  private let embeddings: [UInt8]
  private let count: Int
  /// An open-addressing table, at most half full. A slot has 48 bits of a piece's hash above its
  /// ID, or all ones if empty.
  private var slots = Array(repeating: UInt64.max, count: 1 << 16)
  private var pieceBytesMax = 0

  /// Loads the weights and embeddings, and a vocabulary with one piece per line in the same order;
  /// `nil` if they do not match. `##` marks a continuation piece.
  package init?(embeddings: [UInt8], vocabulary: [UInt8]) {
    let vocabulary = vocabulary.split(
      separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    count = vocabulary.count - 1
    guard count > 0, count < slots.count / 2, vocabulary.last == [],
      embeddings.count == count * (2 + Self.rowByteCount)
    else { return nil }
    self.embeddings = embeddings
    for (id, entry) in vocabulary.dropLast().enumerated() {
      let isContinuation = entry.count > 2 && entry.starts(with: "##".utf8)
      let piece = isContinuation ? entry.dropFirst(2) : entry
      pieceBytesMax = max(pieceBytesMax, piece.count)
      add(piece.reduce(Self.seed(isContinuation: isContinuation), Self.hashed), id)
    }
  }

  private mutating func add(_ hash: UInt64, _ id: Int) {
    var slot = Self.homeSlot(of: hash)
    while slots[slot] != .max { slot = (slot + 1) & 0xffff }
    slots[slot] = hash << 16 | UInt64(id)
  }

  // MARK: Pieces

  private static func seed(isContinuation: Bool) -> UInt64 {
    isContinuation ? 0x8422_2325_cbf2_9ce4 : 0xcbf2_9ce4_8422_2325
  }

  /// FNV-1a in 64 bits.
  private static func hashed(_ hash: UInt64, _ byte: UInt8) -> UInt64 {
    (hash ^ UInt64(byte)) &* 0x100_0000_01b3
  }

  private static func homeSlot(of hash: UInt64) -> Int { Int((hash ^ hash >> 32) & 0xffff) }

  private func piece(_ hash: UInt64) -> Int? {
    var slot = Self.homeSlot(of: hash)
    while slots[slot] != .max {
      if slots[slot] >> 16 == hash & 0xffff_ffff_ffff { return Int(slots[slot] & 0xffff) }
      slot = (slot + 1) & 0xffff
    }
    return nil
  }

  /// Returns the IDs of a text's pieces, in order.
  package func pieces(of text: FoldedText) -> [Int] {
    var pieces: [Int] = []
    pieces.reserveCapacity(text.words.count * 5 / 4)
    var hashes: [UInt64] = []
    for word in text.words where pieces.count < Self.pieceLimit {
      let bytes = text.bytes[word.bytes]
      guard bytes.count <= Self.wordByteLimit, Self.isLatin(bytes) else { continue }
      let initialCount = pieces.count
      appendPieces(bytes, to: &pieces, &hashes)
      // `YouTube` is known as a whole, and `getUserName` by its parts.
      guard !word.parts.isEmpty, pieces.count != initialCount + 1 else { continue }
      pieces.removeSubrange(initialCount...)
      for part in text.parts[word.parts] {
        appendPieces(text.bytes[part.bytes], to: &pieces, &hashes)
      }
    }
    return pieces.count > Self.pieceLimit ? Array(pieces.prefix(Self.pieceLimit)) : pieces
  }

  /// Whether all letters are below U+0280.
  private static func isLatin(_ word: ArraySlice<UInt8>) -> Bool { word.allSatisfy { $0 < 0xca } }

  private func appendPieces(
    _ word: ArraySlice<UInt8>, to pieces: inout [Int], _ hashes: inout [UInt64]
  ) {
    let initialCount = pieces.count
    var start = word.startIndex
    while start < word.endIndex {
      hashes.removeAll(keepingCapacity: true)
      var hash = Self.seed(isContinuation: start > word.startIndex)
      for byte in word[start..<min(start + pieceBytesMax, word.endIndex)] {
        hash = Self.hashed(hash, byte)
        hashes.append(hash)
      }
      var match: Int?
      while match == nil, let hash = hashes.last {
        match = piece(hash)
        if match == nil { hashes.removeLast() }
      }
      guard let match else {
        pieces.removeSubrange(initialCount...)
        return
      }
      pieces.append(match)
      start += hashes.count
    }
  }

  // MARK: Vectors

  /// Returns a text's embedding, scaled to a peak magnitude of 127. Returns `nil` if no piece is
  /// known, or if the text is mostly non-Latin, where a stray name or number is not representative.
  package func vector(of text: FoldedText) -> [Int8]? {
    let latinCount = text.words.reduce(0) {
      $0 + (Self.isLatin(text.bytes[$1.bytes]) ? $1.bytes.count : 0)
    }
    guard 2 * latinCount >= text.bytes.count else { return nil }
    let sums = sums(of: pieces(of: text))
    var peak: UInt32 = 0
    for sum in sums { peak = max(peak, sum.magnitude) }
    guard peak > 0 else { return nil }
    let scale = (127 << 40) / Int64(peak)
    var vector = [Int8](repeating: 0, count: Self.dimensionCount)
    for index in sums.indices {
      vector[index] = Int8(truncatingIfNeeded: (Int64(sums[index]) * scale + 1 << 39) >> 40)
    }
    return vector
  }

  /// Returns the weighted sum of the pieces' embeddings.
  ///
  /// Components are summed as stored, with a bias of 8. Subtracting the bias undoes any wraparound,
  /// since 4,096 × 65,535 × 8 fits 32 bits.
  private func sums(of pieces: [Int]) -> [Int32] {
    var sums = [Int32](repeating: 0, count: Self.storedDimensionCount)
    var bias: Int32 = 0
    // Pointers avoid bounds checks, which would prevent vectorization.
    embeddings.withUnsafeBufferPointer { embeddings in
      sums.withUnsafeMutableBufferPointer { sums in
        guard let weights = embeddings.baseAddress, let lower = sums.baseAddress else { return }
        let (rows, upper) = (weights + count * 2, lower + Self.rowByteCount)
        for piece in pieces {
          let weight = Int32(weights[piece * 2]) | Int32(weights[piece * 2 + 1]) << 8
          let row = rows + piece * Self.rowByteCount
          bias &+= weight &* 8
          for index in 0..<Self.rowByteCount {
            lower[index] &+= weight &* Int32(row[index] & 15)
            upper[index] &+= weight &* Int32(row[index] >> 4)
          }
        }
      }
    }
    for index in sums.indices { sums[index] &-= bias }
    return sums
  }
}
