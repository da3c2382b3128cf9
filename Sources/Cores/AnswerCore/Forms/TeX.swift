/// Converts the TeX in LLM output to plain text: `\boxed{5 \text{ km}}` is `5 km`, `\frac{1}{2}` is
/// `1/2`, `90^\circ` is `90°`, and `6.02 \times 10^{23}` is `6.02 × 10^23`.
///
/// Unknown commands are kept. The whole text is unchanged if it has backticks, since it may be
/// code, or if converting it is not idempotent.
struct TeX {
  /// The maximum nesting depth of groups.
  private static let depthMax = 16

  private var rest: ArraySlice<UInt8>
  /// Whether the text is math, so that `H_2O` has a subscript and is not an identifier.
  private var isFormula: Bool
  private var depth = 0
  /// Whether a `\(` or `\[` is still unclosed.
  private var isOpen = false
  private let hasClosingDelimiter: Bool
  /// Whether braces are unbalanced or a command lacks an argument.
  private var isMalformed = false
  /// The content of the last `\text` in the current argument.
  private var word: [UInt8] = []

  static func plain(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    guard text.contains(where: { $0 == 0x5c || $0 == 0x7b || $0 == 0x24 }), !text.contains(0x60),
      let once = read(text), !once.isEmpty, !once.elementsEqual(text), read(once) == once
    else { return text }
    return once
  }

  private static func read(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    var reader = TeX(
      rest: text, isFormula: text.first == 0x24 && text.dropFirst().contains(0x24),
      hasClosingDelimiter: zip(text, text.dropFirst()).contains {
        $0 == 0x5c && ($1 == 0x29 || $1 == 0x5d)
      })
    let read = reader.parseSequence()
    return reader.isMalformed || !reader.rest.isEmpty ? nil : BareText.collapsingSpaces(read)
  }

  // MARK: Groups

  /// Parses up to the group's closing brace, or the end of input.
  private mutating func parseSequence() -> [UInt8] {
    var text: [UInt8] = []
    while !isMalformed, let byte = rest.first, byte != 0x7d {
      switch byte {
      case 0x5c: parseCommand(into: &text)
      case 0x7b: if let group = parseGroup() { append(group, to: &text) }
      case 0x5f where isFormula && isSubscript(text.last, rest.dropFirst().first):
        rest.removeFirst()
      // open set: all other characters
      default:
        text.append(byte)
        rest.removeFirst()
      }
    }
    return text
  }

  private func isSubscript(_ before: UInt8?, _ after: UInt8?) -> Bool {
    let isName = before.map { ASCII.isLetter($0) || $0 == 0x29 || $0 == 0x5d } ?? false
    return isName && (after.map(ASCII.isDigit) ?? false)
  }

  /// Parses a group and returns it without braces; `nil` if none follows.
  private mutating func parseGroup() -> [UInt8]? {
    guard rest.first == 0x7b else { return nil }
    rest.removeFirst()
    depth += 1
    let group = depth > TeX.depthMax ? [] : parseSequence()
    depth -= 1
    isMalformed = isMalformed || rest.first != 0x7d
    rest = rest.dropFirst()
    return group
  }

  /// Appends a group that is not a command's argument: `1{,}000`, `10^{23}` and `CO_{2}` lose their
  /// braces, `2^{n+1}` gets parentheses, and sets keep their braces.
  private func append(_ group: [UInt8], to text: inout [UInt8]) {
    let base = text.dropLast().last
    let hasBase = base.map { ASCII.isLetter($0) || ASCII.isDigit($0) || ")]}|".utf8.contains($0) }
    let isNumber = !group.isEmpty && group.allSatisfy(ASCII.isDigit)
    let isScript = isNumber || (hasBase == true && !group.isEmpty)
    switch text.last {
    case 0x5e where group.elementsEqual(TeX.degree):
      text.removeLast()
      text += group
    case 0x5f where isNumber && isSubscript(base, group.first):
      text.removeLast()
      text += group
      separate(&text)
    case 0x5e where isScript, 0x5f where isNumber || (isScript && isFormula):
      let scalars = String(decoding: group, as: UTF8.self).unicodeScalars.map(\.value)
      let isAtom = LinearText.isAtom(scalars, before: rest.first.map(UInt32.init))
      text += isAtom ? group : TeX.parenthesized(group)
      separate(&text)
    case .some(let last) where ASCII.isDigit(last) && group == [0x2c]: text += group
    // open set: all other characters
    default: text += [0x7b] + group + [0x7d]
    }
  }

  /// Separates adjacent numbers: `2^{2}3` is not 2^23.
  private func separate(_ text: inout [UInt8]) {
    if text.last.map(ASCII.isDigit) == true, rest.first.map(ASCII.isDigit) == true {
      text += TeX.times
    }
  }

  // MARK: Commands

  private static let degree = Array("\u{b0}".utf8)
  static let root = Array("√".utf8)
  private static let times = Array("\u{b7}".utf8)

  /// Parses a command and its arguments.
  private mutating func parseCommand(into text: inout [UInt8]) {
    let start = rest
    rest.removeFirst()
    let name = rest.prefix(while: ASCII.isLetter)
    if name.isEmpty { return parseEscape(into: &text) }
    rest = rest.dropFirst(name.count)
    if let symbol = TeX.commands[name] ?? TeX.commands[PlainText.folded(name)],
      let expansion = expand(symbol, after: text)
    {
      isFormula = true
      if text.last == 0x5e, symbol == TeX.degree { text.removeLast() }
      let isFraction = symbol == [0x2f]
      if isFraction || symbol == TeX.root {
        append(term: expansion, isFraction: isFraction, to: &text)
      } else {
        text += expansion
        if TeX.isGreek(symbol) { dropSpace() }
      }
    } else {
      rest = start.dropFirst(1 + name.count)
      text += start.prefix(1 + name.count)
    }
  }

  /// Drops the space that ends a command before a single letter: `\mu F` is `μF`.
  private mutating func dropSpace() {
    let next = rest.dropFirst()
    if rest.first == 0x20, next.first.map(ASCII.isLetter) == true,
      next.dropFirst().first.map(ASCII.isLetter) != true
    {
      rest = next
    }
  }

  /// Adds a fraction or a root.
  private func append(term: [UInt8], isFraction: Bool, to text: inout [UInt8]) {
    let last = text.last ?? 0x20
    // `x^\frac{1}{2}` is not half of x.
    let needsParentheses = last == 0x5e || last == 0x2f || rest.first == 0x5e
    if isFraction && !needsParentheses {
      // `2\frac{1}{2}` is not 21/2, and `x\frac{1}{2}` is not x1/2.
      let isName = last < 0x80 && ASCII.isLetter(last) && term.first.map(ASCII.isDigit) == true
      text += ASCII.isDigit(last) ? [0x20] : isName ? TeX.times : []
    }
    text += needsParentheses ? TeX.parenthesized(term) : term
    separate(&text)
  }

  /// Expands a command, consuming its arguments; `nil` if they are missing.
  private mutating func expand(_ symbol: [UInt8], after text: [UInt8]) -> [UInt8]? {
    switch symbol.first {
    case 0x7b:
      let group = parseGroup()
      word = group ?? []
      return group
    case 0x2f:
      guard let numerator = parseArgument(), let denominator = parseArgument() else {
        isMalformed = true
        return nil
      }
      let isFirst = text.last.map { $0 == 0x24 || $0 == 0x3d } ?? true
      // The denominator of `dy/dx` is not a product.
      let isDerivative =
        numerator.first == 0x64 && denominator.first == 0x64 && denominator.count == 2
      return TeX.dividend(numerator, isFirst: isFirst) + [0x2f]
        + TeX.divisor(denominator, word: isDerivative ? denominator : word)
    case 0x7c: return rest.first.map { "()[]|".utf8.contains($0) } == true ? [] : nil
    case 0x5f: return [0x20]
    // open set: the symbols that commands expand to
    default:
      guard symbol == TeX.root else { return symbol }
      return parseArgument().map { symbol + TeX.radicand($0) }
    }
  }

  /// Parses a command's argument: a group or a digit.
  private mutating func parseArgument() -> [UInt8]? {
    word = []
    rest = rest.drop { $0 == 0x20 }
    if rest.first == 0x7b { return parseGroup() }
    guard let first = rest.first, ASCII.isDigit(first) else { return nil }
    rest.removeFirst()
    return [first]
  }

  /// Parses the character after a backslash. On its own it may be code: `\\d`, `\\.`.
  private mutating func parseEscape(into text: inout [UInt8]) {
    guard let symbol = rest.popFirst() else { return text.append(0x5c) }
    let followsNumber = text.last { $0 != 0x20 }.map(ASCII.isDigit) == true
    switch symbol {
    case 0x20, 0x2c, 0x3a, 0x3b: text += followsNumber ? [0x20] : [0x5c, symbol]
    case 0x21: text += followsNumber ? [] : [0x5c, symbol]
    case 0x23, 0x25, 0x26, 0x5f, 0x7b, 0x7d: text.append(symbol)
    case 0x24: text += rest.first.map(ASCII.isDigit) == true ? [symbol] : [0x5c, symbol]
    // `\(…\)` is another way to write `$…$`.
    case 0x28, 0x5b, 0x29, 0x5d:
      let opens = hasClosingDelimiter && !isOpen && (symbol == 0x28 || symbol == 0x5b)
      let isPaired = opens || (isOpen && (symbol == 0x29 || symbol == 0x5d))
      isOpen = opens || (isOpen && !isPaired)
      isFormula = isFormula || opens
      text += isPaired ? [0x24] : [0x5c, symbol]
    // open set: all other characters
    default: text += [0x5c, symbol]
    }
  }
}
