internal import AnswerCore

/// An interning table that numbers names in order of first appearance.
struct NameTable {
  private(set) var names: [String] = []
  private var numbers: [String: Int] = [:]

  /// Returns the number of a name, assigning one if needed.
  mutating func number(of name: String) -> Int {
    if let number = numbers[name] { return number }
    numbers[name] = names.count
    names.append(name)
    return names.count - 1
  }

  /// Returns the number of a name, or `nil` if it is unknown.
  func lookUp(_ name: String) -> Int? { numbers[name] }

  /// Two names that differ only in case or punctuation, if any. They may be meant as the same name.
  var lookalikes: (String, String)? {
    var namesByForm: [String: String] = [:]
    for name in names {
      let canonical = AnswerFormat(.free).text(of: name)
      if let other = namesByForm.updateValue(name, forKey: canonical) { return (other, name) }
    }
    return nil
  }

  /// Returns the sort rank of each name, by number, so that results do not depend on row order.
  /// Integers sort first, by value.
  func ranks() -> [Int] {
    let values = names.map { Int($0) }
    let order = names.indices.sorted { left, right in
      switch (values[left], values[right]) {
      case (let first?, let second?) where first != second: first < second
      case (_?, nil): true
      case (nil, _?): false
      case (_, _): names[left] < names[right]
      }
    }
    var ranks = [Int](repeating: 0, count: names.count)
    for (rank, number) in order.enumerated() { ranks[number] = rank }
    return ranks
  }
}
