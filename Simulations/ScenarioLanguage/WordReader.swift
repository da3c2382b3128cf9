internal import Primitives

/// A tokenizer for one line of a scenario.
struct WordReader {
  let line: Int
  private var words: ArraySlice<Substring>

  init(_ words: [Substring], line: Int) {
    self.words = words[...]
    self.line = line
  }

  var isAtEnd: Bool { words.isEmpty }

  /// The next word, which is not consumed.
  var peek: Substring? { words.first }

  /// Whether the next word is a number with a unit.
  var isAtTime: Bool {
    guard let word = peek, let first = word.first, let last = word.last else { return false }
    return first.isNumber && last.isLetter && !word.contains(",")
  }

  func error(_ message: String) -> ScenarioError { ScenarioError(line, message) }

  mutating func next(_ label: String) throws(ScenarioError) -> Substring {
    guard let word = words.popFirst() else { throw error("\(label) is missing at the end") }
    return word
  }

  /// Consumes the next word if it equals `word`.
  mutating func accept(_ word: String) -> Bool {
    guard let first = words.first, first == word else { return false }
    words.removeFirst()
    return true
  }

  mutating func expect(_ word: String) throws(ScenarioError) {
    let token = try next("'\(word)'")
    guard token == word else { throw error("expected '\(word)' instead of '\(token)'") }
  }

  func expectEnd() throws(ScenarioError) {
    if let word = words.first { throw error("unexpected word '\(word)'") }
  }

  mutating func number(_ label: String, _ range: ClosedRange<UInt64>) throws(ScenarioError)
    -> UInt64
  {
    try number(try next(label), label, range)
  }

  private func number(
    _ word: Substring, _ label: String, _ range: ClosedRange<UInt64>
  ) throws(ScenarioError) -> UInt64 {
    guard let value = UInt64(word), range.contains(value) else {
      throw error(
        "\(label) must be a number from \(range.lowerBound) to \(range.upperBound), not '\(word)'")
    }
    return value
  }

  /// Reads a rate such as `50/s`.
  mutating func rate() throws(ScenarioError) -> UInt64 {
    let rate = try next("the rate")
    guard rate.hasSuffix("/s"), let value = UInt64(rate.dropLast(2)), (1...100_000).contains(value)
    else { throw error("a rate is 1/s to 100000/s, not '\(rate)'") }
    return value
  }

  /// Returns the zero-based index of a one-based node number.
  func node(_ word: Substring, of count: Int) throws(ScenarioError) -> Int {
    Int(try number(word.trimmingPrefix("node-"), "a node", 1...UInt64(count))) - 1
  }

  /// Turns each group separator (`|` or `/`) into its own `|` word, regardless of spacing.
  mutating func splitGroups() {
    words = words.map { $0.replacing("/", with: "|") }[...]
    split(at: "|")
  }

  /// Turns each occurrence of a separator into its own word, regardless of spacing.
  mutating func split(at separator: String) {
    let text = words.joined(separator: " ").replacing(separator, with: " \(separator) ")
    words = text.split(separator: " ")[...]
  }

  /// Reads words that are separated by commas, with or without a space after them.
  mutating func list(_ label: String) throws(ScenarioError) -> [Substring] {
    var list = try next(label)
    while list.hasSuffix(","), let more = words.popFirst() { list += more }
    return list.split(separator: ",", omittingEmptySubsequences: false)
  }

  /// Reads a duration such as `50us`, `200ms`, `1.5s` or `1m`.
  mutating func duration(_ label: String) throws(ScenarioError) -> TimeSpan {
    try duration(of: try next(label), label)
  }

  private func duration(of word: Substring, _ label: String) throws(ScenarioError) -> TimeSpan {
    let digits = word.prefix { ($0.isASCII && $0.isNumber) || $0 == "." }
    let parts = digits.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    let decimals = parts.count == 2 ? parts[1] : "0"
    guard let whole = UInt64(parts[0]), whole <= 1_000_000_000, (1...6).contains(decimals.count),
      let millionths = UInt64((decimals + "00000").prefix(6))
    else { throw error("\(label) must be a time such as 200ms or 1.5s, not '\(word)'") }
    let unit: TimeSpan =
      switch word[digits.endIndex...] {
      case "us": .microseconds(1)
      case "ms": .milliseconds(1)
      case "s": .seconds(1)
      case "m": .seconds(60)
      case "h": .seconds(3_600)
      default: throw error("the time '\(word)' must end in us, ms, s, m or h")
      }
    guard whole <= TimeSpan.seconds(1_000_000_000).nanoseconds / unit.nanoseconds else {
      throw error("the time '\(word)' is too long")
    }
    return TimeSpan(
      nanoseconds: (unit * whole).nanoseconds + (unit * millionths).nanoseconds / 1_000_000)
  }

  /// Reads a range such as `1ms..10ms`, or a single duration.
  mutating func range(_ label: String) throws(ScenarioError) -> TimeRange {
    let word = try next(label)
    guard let dots = word.firstRange(of: "..") else {
      let fixed = try duration(of: word, label)
      return TimeRange(fixed, fixed)
    }
    let shortest = try duration(of: word[..<dots.lowerBound], label)
    let longest = try duration(of: word[dots.upperBound...], label)
    guard shortest <= longest else { throw error("'\(word)' ends before it starts") }
    return TimeRange(shortest, longest)
  }

  /// Reads a percentage such as `1%` or `0.25%`, in millionths.
  mutating func percentage(_ label: String) throws(ScenarioError) -> UInt64 {
    let word = try next(label)
    let parts = word.dropLast().split(separator: ".", omittingEmptySubsequences: false)
    guard word.hasSuffix("%"), (1...2).contains(parts.count), let whole = UInt64(parts[0]),
      whole <= 100
    else { throw error("\(label) must be a percentage such as 5% or 0.5%, not '\(word)'") }
    var millionths = whole * 10_000
    if parts.count == 2 {
      guard (1...4).contains(parts[1].count), let fraction = UInt64(parts[1]) else {
        throw error("the percentage '\(word)' must have one to four decimal places")
      }
      var scaled = fraction
      for _ in parts[1].count..<4 { scaled *= 10 }
      millionths += scaled
    }
    guard millionths <= 1_000_000 else { throw error("'\(word)' is more than 100%") }
    return millionths
  }
}
