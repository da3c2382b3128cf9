/// A table of meanings: what each piece of a word adds to the vector of a text.
///
/// Words are cut as WordPiece does (Wu and others, "Google's Neural Machine Translation System",
/// 2016): the longest piece that begins the word, then the longest that goes on with it. A word
/// that is not made of known pieces does not count. Nor does one in another script than Latin: the
/// table has only its letters, by which all sentences mean the same. All is integer arithmetic, so
/// a text has one vector.
package struct PieceTable: Sendable {
  /// How many numbers a vector has.
  package static let vectorCount = 384

  /// How many of them the table knows. The others are zero: other models fill them.
  package static let numberCount = 256

  /// How many pieces of a text count: the first ones, which also bounds the sums.
  package static let pieceLimit = 4_096

  /// Bytes of the numbers of a piece, two in each.
  private static let rowByteCount = numberCount / 2
  private static let wordByteLimit = 100

  /// The weights of all pieces, 16 bits each, then their numbers.
  private let numbers: [UInt8]
  private let count: Int
  /// A hash table of twice the room: 48 bits of a piece's hash above its number, all ones if none.
  private var places = Array(repeating: UInt64.max, count: 1 << 16)
  private var longest = 0

  /// Takes the weights and numbers, and the names in the same order, one a line; `nil` unless they
  /// belong together. `##` begins the name of a piece that goes on a word.
  package init?(numbers: [UInt8], names: [UInt8]) {
    let names = names.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    count = names.count - 1
    guard count > 0, count < places.count / 2, names.last == [],
      numbers.count == count * (2 + Self.rowByteCount)
    else { return nil }
    self.numbers = numbers
    for (number, name) in names.dropLast().enumerated() {
      let goesOn = name.count > 2 && name.starts(with: "##".utf8)
      let piece = goesOn ? name.dropFirst(2) : name
      longest = max(longest, piece.count)
      add(piece.reduce(Self.start(goesOn: goesOn), Self.hashed), number)
    }
  }

  private mutating func add(_ hash: UInt64, _ number: Int) {
    var place = Self.place(of: hash)
    while places[place] != .max { place = (place + 1) & 0xffff }
    places[place] = hash << 16 | UInt64(number)
  }

  // MARK: Pieces

  private static func start(goesOn: Bool) -> UInt64 {
    goesOn ? 0x8422_2325_cbf2_9ce4 : 0xcbf2_9ce4_8422_2325
  }

  /// FNV-1a in 64 bits.
  private static func hashed(_ hash: UInt64, _ byte: UInt8) -> UInt64 {
    (hash ^ UInt64(byte)) &* 0x100_0000_01b3
  }

  private static func place(of hash: UInt64) -> Int { Int((hash ^ hash >> 32) & 0xffff) }

  private func piece(_ hash: UInt64) -> Int? {
    var place = Self.place(of: hash)
    while places[place] != .max {
      if places[place] >> 16 == hash & 0xffff_ffff_ffff { return Int(places[place] & 0xffff) }
      place = (place + 1) & 0xffff
    }
    return nil
  }

  /// The numbers of a text's pieces, in order.
  package func pieces(of text: FoldedText) -> [Int] {
    var pieces: [Int] = []
    pieces.reserveCapacity(text.words.count * 5 / 4)
    var hashes: [UInt64] = []
    for word in text.words where pieces.count < Self.pieceLimit {
      let bytes = text.bytes[word.bytes]
      guard bytes.count <= Self.wordByteLimit, Self.isLatin(bytes) else { continue }
      let before = pieces.count
      appendPieces(bytes, to: &pieces, &hashes)
      // `YouTube` is known as a whole, and `getUserName` by its parts.
      guard !word.parts.isEmpty, pieces.count != before + 1 else { continue }
      pieces.removeSubrange(before...)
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
    let before = pieces.count
    var start = word.startIndex
    while start < word.endIndex {
      hashes.removeAll(keepingCapacity: true)
      var hash = Self.start(goesOn: start > word.startIndex)
      for byte in word[start..<min(start + longest, word.endIndex)] {
        hash = Self.hashed(hash, byte)
        hashes.append(hash)
      }
      var found: Int?
      while found == nil, let hash = hashes.last {
        found = piece(hash)
        if found == nil { hashes.removeLast() }
      }
      guard let found else {
        pieces.removeSubrange(before...)
        return
      }
      pieces.append(found)
      start += hashes.count
    }
  }

  // MARK: Vectors

  /// The vector of a text, its greatest number 127 or -127; `nil` without a known piece, and for a
  /// text that is mostly in another script, of which a name or a number would say too little.
  package func vector(of text: FoldedText) -> [Int8]? {
    let latinCount = text.words.reduce(0) {
      $0 + (Self.isLatin(text.bytes[$1.bytes]) ? $1.bytes.count : 0)
    }
    guard 2 * latinCount >= text.bytes.count else { return nil }
    let sums = sums(of: pieces(of: text))
    var greatest: UInt32 = 0
    for sum in sums { greatest = max(greatest, sum.magnitude) }
    guard greatest > 0 else { return nil }
    let scale = (127 << 40) / Int64(greatest)
    var vector = [Int8](repeating: 0, count: Self.vectorCount)
    for place in sums.indices {
      vector[place] = Int8(truncatingIfNeeded: (Int64(sums[place]) * scale + 1 << 39) >> 40)
    }
    return vector
  }

  /// The weighted sums of the pieces' numbers.
  ///
  /// Numbers are added as they stand, 8 too great each. What wraps on the way comes back when that
  /// is taken off, since 4,096 pieces of 65,535 times 8 fit 32 bits.
  private func sums(of pieces: [Int]) -> [Int32] {
    var sums = [Int32](repeating: 0, count: Self.numberCount)
    var excess: Int32 = 0
    // Pointers, so that no check of a bound keeps the compiler from adding many numbers at once.
    numbers.withUnsafeBufferPointer { numbers in
      sums.withUnsafeMutableBufferPointer { sums in
        guard let weights = numbers.baseAddress, let lower = sums.baseAddress else { return }
        let (rows, upper) = (weights + count * 2, lower + Self.rowByteCount)
        for piece in pieces {
          let weight = Int32(weights[piece * 2]) | Int32(weights[piece * 2 + 1]) << 8
          let row = rows + piece * Self.rowByteCount
          excess &+= weight &* 8
          for place in 0..<Self.rowByteCount {
            lower[place] &+= weight &* Int32(row[place] & 15)
            upper[place] &+= weight &* Int32(row[place] >> 4)
          }
        }
      }
    }
    for place in sums.indices { sums[place] &-= excess }
    return sums
  }
}
