import JSONText

/// All single mutations of a JSON value, each labeled with its path and kind.
struct JSONMutations {
  private(set) var all: [(index: String, value: JSONValue)] = []

  init(of value: JSONValue) {
    collect(value, "") { $0 }
    all.removeAll { $0.value == value }
  }

  private mutating func collect(
    _ value: JSONValue, _ path: String, _ rebuild: @escaping (JSONValue) -> JSONValue
  ) {
    switch value {
    case .object(let fields):
      for (index, field) in fields.enumerated() {
        let name = path + "." + field.key
        collect(field.value, name) { new in
          var copy = fields
          copy[index].value = new
          return rebuild(.object(copy))
        }
        var fewer = fields
        fewer.remove(at: index)
        all.append((name + " left out", rebuild(.object(fewer))))
      }
      for (name, copy) in JSONMutations.shifts(fields) {
        all.append(("\(path).\(name) shifted", rebuild(.object(copy))))
      }
      let more = fields + [JSONMember(key: "more", value: .null)]
      all.append((path + " with a member more", rebuild(.object(more))))
    case .array(let elements):
      for (index, element) in elements.enumerated() {
        collect(element, "\(path)[\(index)]") { new in
          var copy = elements
          copy[index] = new
          return rebuild(.array(copy))
        }
      }
      all.append((path + " reversed", rebuild(.array(elements.reversed()))))
      all.append((path + " shorter", rebuild(.array(Array(elements.dropLast())))))
      all.append((path + " without its first", rebuild(.array(Array(elements.dropFirst())))))
      if let last = elements.last {
        all.append((path + " longer", rebuild(.array(elements + [last]))))
      }
    case .string(let text):
      for altered in JSONMutations.mutate(text) {
        all.append(("\(path) as \(altered.prefix(24))", rebuild(.string(altered))))
      }
      all.append((path + " as null", rebuild(.null)))
    case .integer(let number):
      for other in [number + 1, number - 1, number + (1 << 32), -1] {
        all.append(("\(path) as \(other)", rebuild(.integer(other))))
      }
      all.append((path + " as text", rebuild(.string("\(number)"))))
    case .null, .bool, .decimal:
      all.append((path + " as a number", rebuild(.integer(7))))
      all.append((path + " as text", rebuild(.string("00"))))
    }
  }

  /// Returns copies with the boundary between two adjacent strings shifted, which preserves the
  /// hash of their concatenation.
  private static func shifts(_ fields: [JSONMember]) -> [(name: String, members: [JSONMember])] {
    var all: [(name: String, members: [JSONMember])] = []
    for index in fields.indices.dropLast() {
      guard case .string(let left) = fields[index].value,
        case .string(let right) = fields[index + 1].value
      else { continue }
      for (first, second) in [
        (left + right.prefix(2), String(right.dropFirst(2))),
        (String(left.dropLast(2)), left.suffix(2) + right),
      ] {
        var copy = fields
        copy[index].value = .string(first)
        copy[index + 1].value = .string(second)
        all.append((fields[index].key, copy))
      }
    }
    return all
  }

  /// Returns variants of a string: first, middle or last digit changed, truncated, extended,
  /// uppercased or padded.
  private static func mutate(_ text: String) -> [String] {
    let bytes = Array(text.utf8)
    guard !bytes.isEmpty else { return ["00"] }
    var texts = [0, bytes.count / 2, bytes.count - 1].map { index in
      var copy = bytes
      copy[index] = copy[index] == UInt8(ascii: "1") ? UInt8(ascii: "2") : UInt8(ascii: "1")
      return String(decoding: copy, as: UTF8.self)
    }
    texts.append(String(decoding: bytes.dropLast(2), as: UTF8.self))
    texts.append(text + "00")
    texts.append(text.uppercased())
    texts.append(" " + text)
    return texts.filter { $0 != text }
  }
}
