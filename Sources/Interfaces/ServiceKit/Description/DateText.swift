internal import Primitives

/// Reads dates as programs and people write them: ISO 8601 and RFC 3339 with any part left out, the
/// formats of mail, HTTP, `date`, JavaScript, Java and Go, English month names, and Unix time.
///
/// A time without a zone is UTC. `03/04/2026` is rejected as ambiguous.
package struct DateText {
  /// The choice of the first or the last millisecond of a day, month or year.
  package enum Rounding: Sendable {
    case down, up
  }

  private enum Token: Equatable {
    case digits(Substring)
    case word(Substring)
    case punctuation(Character)
  }

  private static let bytesMax = 100
  private static let weekdays = [
    "monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday",
  ]
  private static let fillers: Set<Substring> = [
    "t", "on", "at", "of", "the", "st", "nd", "rd", "th", "年", "月", "日",
  ]
  /// Hours ahead of UTC, for the zones of RFC 5322 and some others that are not ambiguous.
  private static let zones: [Substring: Int] = [
    "z": 0, "ut": 0, "utc": 0, "gmt": 0, "est": -5, "edt": -4, "cst": -6, "cdt": -5, "mst": -7,
    "mdt": -6, "pst": -8, "pdt": -7, "cet": 1, "cest": 2, "eet": 2, "eest": 3, "jst": 9,
  ]

  private var tokens: ArraySlice<Token>
  private var numbers: [Substring] = []
  private var month: Int?
  private var hasDots = false
  /// Hour, minute and second.
  private var clock: [Int]?
  private var fraction: Substring = "0"
  private var zoneMinutes: Int?
  private var offsetMinutes: Int?

  /// Parses a date into Unix milliseconds.
  package static func read(_ text: String, _ rounding: Rounding) -> Result<Int64, RuleViolation> {
    if let time = CalendarTime.signedMilliseconds(text) ?? unixTime(text) { return .success(time) }
    var date = DateText(tokens: text.utf8.count <= bytesMax ? tokens(of: text)[...] : [])
    if date.scan(), let time = date.time(rounding) { return .success(time) }
    return .failure(
      RuleViolation(
        "format",
        "must be an unambiguous date such as 2030-01-31, 2030-01-31T08:15:00Z or 31 January 2030,"
          + " or Unix time"))
  }

  /// Parses seconds, milliseconds, microseconds or nanoseconds, distinguished by magnitude. Numbers
  /// of four, eight or fourteen digits are ISO 8601 dates instead.
  private static func unixTime(_ text: String) -> Int64? {
    let parts = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    let decimals = parts.count > 1 ? parts[1] : "0"
    guard let whole = Int64(parts[0]), decimals.utf8.allSatisfy({ (0x30...0x39).contains($0) }),
      let thousandths = Int64((decimals + "00").prefix(3)), ![4, 8, 14].contains(parts[0].count)
    else { return nil }
    let time: Int64 =
      switch whole.magnitude {
      case ..<100_000_000_000: whole * 1_000 + (text.hasPrefix("-") ? -thousandths : thousandths)
      case ..<100_000_000_000_000: whole
      case ..<100_000_000_000_000_000: whole / 1_000
      default: whole / 1_000_000
      }
    return CalendarTime.range.contains(time) ? time : nil
  }

  /// Tokenizes a string, skipping bracketed text such as a weekday or a zone name.
  private static func tokens(of text: String) -> [Token] {
    var tokens: [Token] = []
    var rest = text.lowercased().replacing("a.m.", with: "am").replacing("p.m.", with: "pm")[...]
    // Go appends the reading of its monotonic clock.
    if let reading = rest.firstRange(of: " m=") { rest = rest[..<reading.lowerBound] }
    while let character = rest.first {
      var run = rest.prefix(1)
      if character.isASCII, character.isNumber {
        run = rest.prefix { $0.isASCII && $0.isNumber }
        tokens.append(.digits(run))
      } else if character.isLetter {
        run = rest.prefix(while: \.isLetter)
        tokens.append(.word(run))
      } else if character == "(" || character == "[" {
        run = rest.prefix(rest.prefix { $0 != ")" && $0 != "]" }.count + 1)
      } else if !character.isWhitespace {
        tokens.append(.punctuation(character))
      }
      rest = rest[run.endIndex...]
    }
    return tokens
  }

  // MARK: Scanning

  /// Assigns the tokens to date components. Returns false on an unexpected token.
  private mutating func scan() -> Bool {
    while let token = tokens.popFirst() {
      switch token {
      case .digits(let digits):
        let isHour = [.punctuation(":"), .word("am"), .word("pm")].contains(tokens.first)
        if isHour, !scanClock([digits]) { return false }
        if !isHour { numbers.append(digits) }
      case .word(let word): if !scan(word) { return false }
      case .punctuation(let punctuation):
        guard "-/.,".contains(punctuation) else { return false }
        if punctuation == ".", numbers.count == 1 { hasDots = true }
      }
    }
    return true
  }

  private mutating func scan(_ word: Substring) -> Bool {
    if word == "t", case .digits(let digits)? = tokens.first, [2, 4, 6].contains(digits.count),
      tokens.dropFirst().first != .punctuation(":")
    {
      tokens.removeFirst()
      return scanClock(DateText.pairs(digits))
    }
    if let hours = DateText.zones[word] {
      zoneMinutes = hours * 60
      scanOffset()
    } else if word.count >= 3, month == nil,
      let index = CalendarTime.monthNames.firstIndex(where: { $0.hasPrefix(word) })
    {
      month = index + 1
    } else {
      // Go writes the zone's abbreviation after its offset.
      return DateText.fillers.contains(word) || offsetMinutes != nil && tokens.isEmpty
        || word.count >= 3 && DateText.weekdays.contains { $0.hasPrefix(word) }
    }
    return true
  }

  private mutating func scanClock(_ leadingParts: [Substring]) -> Bool {
    var parts = leadingParts
    while parts.count < 3, let digits = consumeDigits(after: ":") { parts.append(digits) }
    if parts.count == 3, let digits = consumeDigits(after: ".") ?? consumeDigits(after: ",") {
      fraction = digits
    }
    guard clock == nil, parts.allSatisfy({ $0.count <= 2 }) else { return false }
    var components = Array((parts.compactMap { Int($0) } + [0, 0]).prefix(3))
    if tokens.first == .word("am") || tokens.first == .word("pm") {
      guard (1...12).contains(components[0]) else { return false }
      components[0] = components[0] % 12 + (tokens.popFirst() == .word("pm") ? 12 : 0)
    }
    clock = components
    scanOffset()
    return true
  }

  /// Reads `+01`, `+0100` or `+01:00`, unless the sign is a dash before the date.
  private mutating func scanOffset() {
    let isAhead = tokens.first == .punctuation("+")
    guard isAhead || !numbers.isEmpty, let digits = consumeDigits(after: isAhead ? "+" : "-") else {
      return
    }
    let parts =
      digits.count == 4 ? DateText.pairs(digits) : [digits, consumeDigits(after: ":") ?? "0"]
    let hours = Int(parts[0]) ?? .max
    let minutes = Int(parts[1]) ?? .max
    offsetMinutes = hours < 24 && minutes < 60 ? (isAhead ? 1 : -1) * (hours * 60 + minutes) : .max
  }

  private mutating func consumeDigits(after punctuation: Character) -> Substring? {
    guard tokens.first == .punctuation(punctuation),
      case .digits(let digits)? = tokens.dropFirst().first
    else {
      return nil
    }
    tokens.removeFirst(2)
    return digits
  }

  private static func pairs(_ digits: Substring) -> [Substring] {
    stride(from: 0, to: digits.count, by: 2).map { digits.dropFirst($0).prefix(2) }
  }

  // MARK: Assembly

  /// Returns the year, followed by the month and day if they are given.
  private mutating func date() -> [Int]? {
    if numbers.count == 1, [8, 14].contains(numbers[0].count), month == nil {
      let digits = numbers[0]
      let pairs = DateText.pairs(numbers[0])
      guard pairs.count == 4 || scanClock(Array(pairs[4...])) else { return nil }
      numbers = [digits.prefix(4), pairs[2], pairs[3]]
    }
    let shortNumbers = numbers.filter { $0.count <= 2 }.compactMap { Int($0) }
    guard numbers.count == shortNumbers.count + 1,
      let yearIndex = numbers.firstIndex(where: { $0.count == 4 }),
      let year = Int(numbers[yearIndex])
    else { return nil }
    if let month { return shortNumbers.count <= 1 ? [year, month] + shortNumbers : nil }
    guard shortNumbers.count <= 2 else { return nil }
    if yearIndex == 0 || shortNumbers.count < 2 { return [year] + shortNumbers }
    guard yearIndex == 2 else { return nil }
    if hasDots || shortNumbers[0] > 12 { return [year, shortNumbers[1], shortNumbers[0]] }
    return shortNumbers[1] > 12 || shortNumbers[0] == shortNumbers[1] ? [year] + shortNumbers : nil
  }

  private mutating func time(_ rounding: Rounding) -> Int64? {
    guard let date = date(), clock == nil || date.count == 3, offsetMinutes != .max else {
      return nil
    }
    let isEnd = rounding == .up && clock == nil
    let month = date.count > 1 ? date[1] : isEnd ? 12 : 1
    let days = date.count > 2 ? [date[2]] : isEnd ? [31, 30, 29, 28] : [1]
    func padded(_ numbers: [Int], _ separator: String) -> String {
      numbers.map { ($0 < 10 ? "0" : "") + "\($0)" }.joined(separator: separator)
    }
    let year = String("000\(date[0])".suffix(4))
    let time = isEnd ? "23:59:59.999" : "\(padded(clock ?? [0, 0, 0], ":")).\(fraction)"
    let local = days.lazy.compactMap {
      CalendarTime.signedMilliseconds("\(year)-\(padded([month, $0], "-"))T\(time)Z")
    }.first
    let utcTime = local.map { $0 - Int64(offsetMinutes ?? zoneMinutes ?? 0) * 60_000 }
    return utcTime.flatMap { CalendarTime.range.contains($0) ? $0 : nil }
  }
}
