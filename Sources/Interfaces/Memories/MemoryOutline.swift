internal import JSONText
internal import Primitives
internal import Records

/// The fields that recall and filters read from the text of a memory, which is a JSON object.
struct MemoryOutline: Sendable {
  /// The searchable text.
  let words: String
  /// Its session, key, tags and metadata.
  let facets: [Facet]
  private let value: JSONValue

  /// The fields with searchable content, in indexing order.
  private static let searchableFields = [
    "name", "description", "task", "text", "input", "output", "critique", "type", "code",
  ]
  /// Fields of a stored text that its author did not write.
  private static let addedFields: Set = ["createdAt", "sequence", "model", "vector"]

  /// Parses a text. Anything but a JSON object yields an empty outline.
  init(_ text: [UInt8]) {
    var limits = JSONLimits()
    limits.stringBytesMax = max(limits.stringBytesMax, text.count)
    let value = (try? JSONValue.parse(text, limits: limits)) ?? .null
    let tags = (value["tags"]?.array ?? []).compactMap(\.string)
    words = (Self.searchableFields.compactMap { value[$0]?.string } + tags).joined(separator: "\n")
    facets =
      [Facet.session, Facet.key].compactMap { name in
        value[name]?.string.flatMap { $0.isEmpty ? nil : Facet(name, .text($0)) }
      } + tags.map { Facet(Facet.tag, .text($0)) } + Facet.all(ofMetadata: value["metadata"] ?? [:])
    self.value = value
  }

  var rewardMillionths: Int64? { value["reward"]?.fixedPoint(scale: 6) }
  var isSuccess: Bool? { value["success"]?.bool }

  /// Returns a timestamp field in Unix milliseconds.
  func time(_ name: String) -> Int64? {
    value[name]?.string.flatMap(CalendarTime.signedMilliseconds)
  }

  /// The HLC time at which an imported memory was first written.
  var firstWritten: HybridTime? {
    time("createdAt").map {
      HybridTime(
        milliseconds: UInt64(clamping: min($0, 1 << 47 - 1)),
        counter: UInt16(clamping: value["sequence"]?.integer ?? 0))
    }
  }

  /// The month and year of the event time, and the months of the dates in the text.
  var keywords: String {
    guard let at = value["at"]?.string else { return Self.months(in: words) }
    return "\(Self.months(in: words)) \(Self.months(in: at)) \(at.prefix(4))"
  }

  /// Returns the month names of all dates like `2026-05-08` in a text.
  static func months(in text: String) -> String {
    let bytes = Array(text.utf8)
    let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
    return bytes.indices.dropFirst(4).dropLast(5).compactMap { dash in
      guard bytes[dash] == UInt8(ascii: "-"), bytes[dash + 3] == bytes[dash],
        [-4, -3, -2, -1, 1, 2, 4, 5].allSatisfy({ digits.contains(bytes[dash + $0]) })
      else { return nil }
      let month = Int(bytes[dash + 1] & 15) * 10 + Int(bytes[dash + 2] & 15)
      return (1...12).contains(month) ? CalendarTime.monthNames[month - 1] : nil
    }.joined(separator: " ")
  }

  /// The canonical bytes for duplicate detection: all original fields, with `text` normalized.
  /// Other differences in case and punctuation count, as in `mW` and `MW`, or `C++` and `C#`.
  var normalized: [UInt8] {
    let fields = (value.object ?? []).filter { !Self.addedFields.contains($0.key) }.map { field in
      guard field.key == "text", let text = field.value.string else { return field }
      var bytes = Array(text.utf8.split { $0 <= 0x20 }.joined(separator: [0x20]))
      if bytes.last == UInt8(ascii: ".") { bytes.removeLast() }
      let sentence = String(decoding: bytes, as: UTF8.self)
      // Ignores a capital letter that only starts the sentence.
      let isPlain = sentence.dropFirst().first?.isUppercase != true
      let start = isPlain ? sentence.prefix(1).lowercased() : String(sentence.prefix(1))
      return JSONMember(key: "text", value: .string(start + sentence.dropFirst()))
    }
    return JSONValue.object(fields).compact
  }
}
