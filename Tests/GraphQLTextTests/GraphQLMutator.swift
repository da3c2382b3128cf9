/// A document mutator for fuzzing, driven by a seeded SplitMix64.
struct GraphQLMutator {
  private var state: UInt64

  init(seed: UInt64) { state = seed }

  /// Splits a document into tokens, dropping spaces.
  static func tokens(of document: Substring) -> [Substring] {
    var tokens: [Substring] = []
    var rest = document
    while let first = rest.first {
      let word = rest.prefix { $0.isLetter || $0.isNumber || $0 == "_" || $0 == "\"" }
      let token = word.isEmpty ? rest.prefix(1) : word
      rest = rest.dropFirst(token.count)
      if first != " " { tokens.append(token) }
    }
    return tokens
  }

  /// Returns one of `documents` with up to three tokens removed, duplicated, swapped or replaced
  /// from another.
  mutating func mutant(of documents: [[Substring]]) -> String {
    var tokens = documents[below(documents.count)]
    for _ in 0..<below(4) where tokens.count > 2 {
      let index = below(tokens.count - 1)
      switch below(4) {
      case 0: tokens.remove(at: index)
      case 1: tokens.insert(tokens[index], at: index)
      case 2: tokens.swapAt(index, index + 1)
      default:
        let other = documents[below(documents.count)]
        tokens[index] = other[below(other.count)]
      }
    }
    // Three dots are one token.
    return tokens.joined(separator: " ").replacing(". . .", with: "...")
  }

  private mutating func below(_ bound: Int) -> Int {
    state &+= 0x9E37_79B9_7F4A_7C15
    var number = state
    number = (number ^ (number >> 30)) &* 0xBF58_476D_1CE4_E5B9
    number = (number ^ (number >> 27)) &* 0x94D0_49BB_1331_11EB
    return Int((number ^ (number >> 31)) % UInt64(bound))
  }
}
