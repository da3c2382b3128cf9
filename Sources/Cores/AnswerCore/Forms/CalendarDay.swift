/// The canonical form of date answers: `2026-12-20`.
enum CalendarDay {
  /// Parses a date in common formats, with numeric or named months.
  static func bytes(of text: String) throws(AnswerFault) -> [UInt8] {
    let folded = PlainText.folded(BareText.bytes(of: PlainText.bytes(of: text)))
    return try bytes(of: DateParts(withoutTime(folded[...])))
  }

  /// Parses a short answer as a date; `nil` if it is not one. Without a year the form is `25
  /// december`.
  ///
  /// Throws if the date is ambiguous. Bare numbers form a date only if punctuation separates them.
  static func bytes(in phrase: ArraySlice<UInt8>) throws(AnswerFault) -> [UInt8]? {
    let phrase = phrase.first == 0x2b ? phrase.dropFirst() : phrase
    guard phrase.count <= 48, phrase.contains(where: ASCII.isDigit), phrase.first != 0x2d
    else { return nil }
    do throws(AnswerFault) {
      let parts = try DateParts(PlainText.folded(phrase)[...])
      if let (day, month) = parts.dayAndMonth {
        return digits(day, day < 10 ? 1 : 2) + [0x20] + DateParts.monthNames[month - 1]
      }
      let isDate = parts.hasWords || !phrase.contains { $0 == 0x20 || $0 == 0x2c }
      return isDate && parts.count == 3 ? try bytes(of: parts) : nil
    } catch {
      // Other errors just mean that the text is not a date.
      if error == .ambiguousDate { throw error }
      return nil
    }
  }

  private static func bytes(of parts: DateParts) throws(AnswerFault) -> [UInt8] {
    let (year, month, day) = try parts.date()
    let isLeap = year.isMultiple(of: 4) && (!year.isMultiple(of: 100) || year.isMultiple(of: 400))
    let days = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
    guard (1...9_999).contains(year), (1...12).contains(month), (1...days[month - 1]).contains(day)
    else { throw .notDate }
    return digits(year, 4) + [0x2d] + digits(month, 2) + [0x2d] + digits(day, 2)
  }

  private static func digits(_ number: Int, _ count: Int) -> [UInt8] {
    var rest = number
    var result: [UInt8] = []
    for _ in 0..<count {
      result.insert(UInt8(rest % 10) + 0x30, at: 0)
      rest /= 10
    }
    return result
  }

  /// Strips the time of day from a timestamp such as `2026-12-20T00:00:00Z`.
  private static func withoutTime(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let day = text.prefix(10)
    let rest = text.dropFirst(10)
    let isTime = rest.first == 0x74 || rest.first == 0x20
    guard day.count(where: ASCII.isDigit) == 8, isTime,
      rest.dropFirst().first.map(ASCII.isDigit) == true, rest.contains(0x3a)
    else { return text }
    return day
  }
}

/// The numbers and words of a date.
private struct DateParts {
  private var numbers: [(value: Int, length: Int)] = []
  private var month: Int?
  /// Whether periods or words imply day-first order, as they do in every locale that uses them.
  private var isDayFirst = false
  /// Whether the text starts with a non-English month, which may be a name: `Mars 3` was a probe.
  private var isName = false
  private(set) var hasWords = false

  /// The number of date components.
  var count: Int { numbers.count + (month == nil ? 0 : 1) }

  /// The day and the month, when there is no year.
  var dayAndMonth: (day: Int, month: Int)? {
    guard !isName, numbers.count == 1, numbers[0].length < 3, let month, month > 0,
      (1...[31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][month - 1]).contains(numbers[0].value)
    else { return nil }
    return (numbers[0].value, month)
  }

  init(_ text: ArraySlice<UInt8>) throws(AnswerFault) {
    var rest = text
    while let first = rest.first {
      let isNumber = ASCII.isDigit(first)
      let part = rest.prefix { isNumber ? ASCII.isDigit($0) : ASCII.isLetter($0) }
      guard !part.isEmpty else {
        guard " .,/-'".utf8.contains(first) else { throw .notDate }
        if first == 0x2e { isDayFirst = true }
        rest.removeFirst()
        continue
      }
      rest = rest.dropFirst(part.count)
      hasWords = hasWords || !isNumber
      if isNumber {
        guard part.count <= 8, numbers.count < 3 else { throw .notDate }
        numbers.append((part.reduce(0) { $0 * 10 + Int($1 - 0x30) }, part.count))
      } else if let name = DateParts.months[part], month == nil {
        let number = name.reduce(0) { $0 * 10 + Int($1 - 0x30) }
        month = number
        isName =
          numbers.isEmpty
          && (number == 0 || !DateParts.monthNames[number - 1].starts(with: part.prefix(4)))
      } else if let category = DateParts.fillers[part] {
        if category == [0x64] { isDayFirst = true }
      } else {
        throw .notDate
      }
    }
  }

  /// Resolves the order of the components; the year is the four-digit number.
  func date() throws(AnswerFault) -> (year: Int, month: Int, day: Int) {
    if let month {
      guard month > 0 else { throw .ambiguousDate }
      guard numbers.count == 2, let year = numbers.firstIndex(where: { $0.length == 4 }) else {
        throw .notDate
      }
      return (numbers[year].value, month, numbers[1 - year].value)
    }
    if numbers.count == 1, numbers[0].length == 8 {
      let value = numbers[0].value
      return (value / 10_000, value / 100 % 100, value % 100)
    }
    guard numbers.count == 3 else { throw .notDate }
    let (first, second, third) = (numbers[0], numbers[1], numbers[2])
    if first.length == 4 { return (first.value, second.value, third.value) }
    guard third.length == 4 else { throw .notDate }
    if isDayFirst || first.value > 12 || first.value == second.value {
      return (third.value, second.value, first.value)
    }
    guard second.value > 12 else { throw .ambiguousDate }
    return (third.value, first.value, second.value)
  }

  static let monthNames = [
    "january", "february", "march", "april", "may", "june", "july", "august", "september",
    "october", "november", "december",
  ].map { Array($0.utf8) }

  /// Month names by number; 0 marks a name that means different months in Polish and Croatian.
  private static let months = WordTable(
    """
    0 listopada
    1 january jan januar janvier enero janeiro gennaio januari stycznia января січня \
    ocak január ianuarie ledna
    2 february feb februar février febrero fevereiro febbraio februari lutego февраля лютого \
    şubat február februarie února
    3 march mar märz mars marzo março maart marca марта березня \
    mart marts maret március martie března
    4 april apr avril abril aprile kwietnia апреля квітня \
    nisan április aprilie dubna
    5 may mai mayo maio maggio mei maja мая травня \
    mayıs maj május května
    6 june jun juni juin junio junho giugno czerwca июня червня \
    haziran június iunie června
    7 july jul juli juillet julio julho luglio lipca июля липня \
    temmuz július iulie července
    8 august aug août agosto augustus sierpnia августа серпня \
    ağustos augusti agustus augusztus srpna
    9 september sep sept septembre septiembre setembro settembre września сентября вересня \
    eylül szeptember septembrie září
    10 october oct okt oktober octobre octubre outubro ottobre października октября жовтня \
    ekim október octombrie října
    11 november nov novembre noviembre novembro ноября листопада \
    kasım noiembrie listopadu
    12 december dec dezember dez décembre diciembre dezembro dicembre grudnia декабря грудня \
    aralık desember decembrie prosince
    """)

  /// Words that do not affect the date; those under `d` imply day-first order.
  private static let fillers = WordTable(
    """
    x the of st nd rd th er de del le den der on am ° 年 月 日 년 월 일 г года р року r roku
    x monday tuesday wednesday thursday friday saturday sunday mon tue wed thu fri sat sun
    d ngày tháng năm
    """)
}
