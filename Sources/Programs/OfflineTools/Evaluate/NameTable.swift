internal import AnswerCore

/// Numbers for names, in the order in which they were seen.
struct NameTable {
  private(set) var names: [String] = []
  private var numbers: [String: Int] = [:]

  /// The number of a name, a new one if need be.
  mutating func number(of name: String) -> Int {
    if let number = numbers[name] { return number }
    numbers[name] = names.count
    names.append(name)
    return names.count - 1
  }

  /// The number of a name that was seen.
  func known(_ name: String) -> Int? { numbers[name] }

  /// Two names that only case or marks tell apart, if there are any: somebody may have meant one.
  var lookalikes: (String, String)? {
    var seen: [String: String] = [:]
    for name in names {
      let words = AnswerFormat(.free).text(of: name)
      if let other = seen.updateValue(name, forKey: words) { return (other, name) }
    }
    return nil
  }

  /// For each number the place of its name among all: whole numbers first and by their value, so
  /// that results do not depend on the order of a table's rows.
  func places() -> [Int] {
    let values = names.map { Int($0) }
    let order = names.indices.sorted { left, right in
      switch (values[left], values[right]) {
      case (let first?, let second?) where first != second: first < second
      case (_?, nil): true
      case (nil, _?): false
      case (_, _): names[left] < names[right]
      }
    }
    var places = [Int](repeating: 0, count: names.count)
    for (place, number) in order.enumerated() { places[number] = place }
    return places
  }
}
