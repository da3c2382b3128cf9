/// A `pattern` of JSON Schema: an ECMA-262 regular expression without backreferences or lookbehind.
///
/// Callers supply patterns, and `Regex` can backtrack exponentially on the event loop. This tracks
/// sets of positions under a work budget instead, and uses `Regex` only for Unicode properties.
final class SchemaPattern {
  private indirect enum Node {
    case character([Item], isNegated: Bool)
    case start, end
    case boundary(isNegated: Bool)
    case lookahead(Node, isNegated: Bool)
    case alternatives([[Node]])
    case repetition(Node, ClosedRange<Int>)
  }

  /// A part of a character class.
  private enum Item {
    case range(ClosedRange<UInt32>)
    case property((Unicode.Scalar) -> Bool)

    init(_ value: UInt32) { self = .range(value...value) }
  }

  private static let escapes: [Unicode.Scalar: UInt32] = [
    "0": 0, "b": 8, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13,
  ]
  private static let bytesMax = 2_048
  private static let depthMax = 24

  private var source: Substring
  private var root = Node.start
  private var text: [Unicode.Scalar] = []
  private var budget = 0

  /// Parses a pattern; `nil` if it is invalid or unsupported.
  init?(_ pattern: String) {
    source = pattern[...]
    guard pattern.utf8.count <= Self.bytesMax, let node = parseAlternatives(depth: 0),
      source.isEmpty
    else { return nil }
    root = node
  }

  /// Searches a string. The result is meaningless if the budget becomes negative.
  func isFound(in string: String, budget: inout Int) -> Bool {
    text = Array(string.unicodeScalars)
    self.budget = budget
    defer { budget = self.budget }
    return !ends(of: root, from: Array(0...text.count)).isEmpty
  }

  // MARK: Matching

  private func ends(of node: Node, from starts: [Int]) -> [Int] {
    budget -= 1 + starts.count / 4
    guard budget >= 0, !starts.isEmpty else { return [] }
    switch node {
    case .character(let items, let isNegated):
      return starts.filter { $0 < text.count && matches(text[$0], items) != isNegated }.map {
        $0 + 1
      }
    case .start: return starts.filter { $0 == 0 }
    case .end: return starts.filter { $0 == text.count }
    case .boundary(let isNegated):
      return starts.filter { (isWord($0 - 1) == isWord($0)) == isNegated }
    case .lookahead(let body, let isNegated):
      return starts.filter { ends(of: body, from: [$0]).isEmpty == isNegated }
    case .alternatives(let sequences):
      return Array(Set(sequences.flatMap { $0.reduce(starts) { ends(of: $1, from: $0) } }))
    case .repetition(let body, let counts):
      var reached = Set<Int>()
      var positions = starts
      var count = 0
      while !positions.isEmpty {
        if count >= counts.lowerBound {
          positions = positions.filter { reached.insert($0).inserted }
        }
        positions = count < counts.upperBound ? ends(of: body, from: positions) : []
        count += 1
      }
      return Array(reached)
    }
  }

  private func matches(_ scalar: Unicode.Scalar, _ items: [Item]) -> Bool {
    budget -= items.count / 8
    return budget >= 0
      && items.contains {
        switch $0 {
        case .range(let range): range.contains(scalar.value)
        case .property(let holds): holds(scalar)
        }
      }
  }

  private func isWord(_ index: Int) -> Bool {
    text.indices.contains(index)
      && ["a"..."z", "A"..."Z", "0"..."9", "_"..."_"].contains { $0.contains(text[index]) }
  }

  // MARK: Parsing

  private func accept(_ token: String) -> Bool {
    guard source.hasPrefix(token) else { return false }
    source.removeFirst(token.count)
    return true
  }

  private func take(through last: Character) -> String {
    var taken = ""
    while let next = source.popFirst() {
      taken.append(next)
      if next == last { break }
      if next == "\\", let escaped = source.popFirst() { taken.append(escaped) }
    }
    return taken
  }

  private func parseAlternatives(depth: Int) -> Node? {
    var sequences: [[Node]] = [[]]
    while !source.isEmpty, source.first != ")" {
      if accept("|") {
        sequences.append([])
        continue
      }
      guard depth < Self.depthMax, var node = parseAtom(depth: depth) else { return nil }
      if let counts = parseCounts() {
        node = .repetition(node, counts)
        _ = accept("?")
      }
      sequences[sequences.count - 1].append(node)
    }
    return .alternatives(sequences)
  }

  private func parseCounts() -> ClosedRange<Int>? {
    if accept("*") { return 0...Int.max }
    if accept("+") { return 1...Int.max }
    if accept("?") { return 0...1 }
    guard source.first == "{" else { return nil }
    let bounds = source.dropFirst().prefix { $0 != "}" }
      .split(separator: ",", maxSplits: 1, omittingEmptySubsequences: false)
    guard let least = Int(bounds[0]),
      let most = bounds.last == "" ? Int.max : bounds.last.flatMap({ Int($0) }), least <= most
    else { return nil }
    _ = take(through: "}")
    return least...most
  }

  private func parseAtom(depth: Int) -> Node? {
    if accept("^") || accept("\\A") { return .start }
    if accept("$") || accept("\\Z") || accept("\\z") { return .end }
    if accept("\\b") { return .boundary(isNegated: false) }
    if accept("\\B") { return .boundary(isNegated: true) }
    guard accept("(") else { return parseCharacter() }
    let kind = ["?:", "?=", "?!", "?<=", "?<!", "?<", "?P<"].first(where: accept)
    if kind?.last == "<" { _ = take(through: ">") }
    guard kind != "?<=", kind != "?<!", let body = parseAlternatives(depth: depth + 1), accept(")")
    else { return nil }
    return kind == "?=" || kind == "?!" ? .lookahead(body, isNegated: kind == "?!") : body
  }

  private func parseCharacter() -> Node? {
    if accept(".") { return .character([10, 13].map(Item.init), isNegated: true) }
    guard accept("[") else {
      return "*+?".contains(source.first ?? "*")
        ? nil : parseItem().map { .character([$0], isNegated: false) }
    }
    var items: [Item] = []
    let isNegated = accept("^")
    while !accept("]") {
      guard let first = parseItem() else { return nil }
      items.append(first)
      guard case .range(let low) = first, !source.hasPrefix("-]"), accept("-") else { continue }
      guard let last = parseItem() else { return nil }
      if case .range(let high) = last, low.lowerBound <= high.upperBound {
        items.append(.range(low.lowerBound...high.upperBound))
      } else {
        items += [Item(0x2d), last]
      }
    }
    return .character(items, isNegated: isNegated)
  }

  private func parseItem() -> Item? {
    let isEscaped = accept("\\")
    guard let scalar = source.unicodeScalars.popFirst() else { return nil }
    guard isEscaped else { return Item(scalar.value) }
    let isPositive = scalar.properties.isLowercase
    switch scalar {
    case "d", "D": return .property { ("0"..."9").contains($0) == isPositive }
    case "s", "S": return .property { $0.properties.isWhitespace == isPositive }
    // As in Python, where most schemas come from.
    case "w", "W":
      return .property {
        ($0.properties.isAlphabetic || ("0"..."9").contains($0) || $0 == "_") == isPositive
      }
    case "p", "P":
      // The caller reports the whole pattern as unsupported.
      guard let regex = try? Regex("\\p" + take(through: "}")) else { return nil }
      return .property { [unowned self] in
        budget -= 8
        return (String($0).wholeMatch(of: regex) != nil) == isPositive
      }
    case "u", "x":
      if accept("{") { return UInt32(take(through: "}").dropLast(), radix: 16).map(Item.init) }
      let digits = source.prefix(scalar == "u" ? 4 : 2)
      source.removeFirst(digits.count)
      return UInt32(digits, radix: 16).map(Item.init)
    case "1"..."9", "k", "c": return nil
    default: return Item(Self.escapes[scalar] ?? scalar.value)
    }
  }
}
