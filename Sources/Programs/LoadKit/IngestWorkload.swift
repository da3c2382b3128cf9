internal import JSONText
internal import Primitives
internal import Synchronization

/// Requests prepared once, so that clients spend their time on sending. The content of each
/// answer is random, 5 bits per character, so that it compresses worse than prose.
package struct IngestWorkload: Sendable {
  /// The sizes of an answer's text for which its content keeps the limits of the API.
  package static let bytesRange = reasoning.utf8.count + 10...reasoning.utf8.count + 1_000
  private static let reasoning = "Measured by bench ingest."
  private static let alphabet = Array("abcdefghijklmnopqrstuvwxyz234567".utf8)
  private static let lastSeed = Atomic<UInt64>(0)

  /// The questions.
  package let questions: [String]
  private let singleItem: [UInt8]
  private let contentBytes: Int
  /// The questions' members of a batch, one after the other, each with a comma behind it.
  private let batchItems: [UInt8]
  /// Bytes of one member with its comma; identifiers are equally long.
  private let itemBytes: Int

  /// Prepares answers whose content and reasoning have `bytes` bytes together.
  package init(questions: [String], bytes: Int) {
    precondition(Self.bytesRange.contains(bytes), "answers of \(bytes) bytes")
    self.questions = questions
    contentBytes = bytes - Self.reasoning.utf8.count
    let content = String(repeating: "x", count: contentBytes)
    singleItem = IngestWorkload.answer(content: content, question: nil)
    let items = questions.map { IngestWorkload.answer(content: content, question: $0) }
    itemBytes = (items.first?.count ?? 0) + 1
    precondition(
      items.allSatisfy { [itemBytes] in $0.count + 1 == itemBytes }, "uneven identifiers")
    batchItems = items.flatMap { $0 + [UInt8(ascii: ",")] }
  }

  /// The body of a request with one answer.
  package func singleBody() -> [UInt8] {
    var body = singleItem
    randomize(&body, itemEndingAt: body.count)
    return body
  }

  /// The body of a request with answers to the questions at some places.
  package func batchBody(_ places: Range<Int>) -> [UInt8] {
    let items = batchItems[places.lowerBound * itemBytes..<places.upperBound * itemBytes].dropLast()
    var body: [UInt8] = []
    body.reserveCapacity(items.count + 16)
    body += #"{"answers":["#.utf8
    body += items
    for index in 0..<places.count { randomize(&body, itemEndingAt: body.count - index * itemBytes) }
    body += "]}".utf8
    return body
  }

  /// Replaces the content, which is the last member of an answer.
  private func randomize(_ body: inout [UInt8], itemEndingAt itemEnd: Int) {
    var random = Xoshiro256(seed: Self.lastSeed.add(1, ordering: .relaxed).newValue)
    let (end, alphabet) = (itemEnd - "\"}".utf8.count, Self.alphabet)
    var bits: UInt64 = 0
    for offset in 0..<contentBytes {
      bits = offset % 8 == 0 ? random.next() : bits >> 8
      body[end - 1 - offset] = alphabet[Int(bits % 32)]
    }
  }

  private static func answer(content: String, question: String?) -> [UInt8] {
    let members = [
      JSONMember(key: "value", value: "benchmark"),
      JSONMember(key: "reasoning", value: .string(Self.reasoning)),
      JSONMember(key: "confidence", value: .fixedPoint(5, scale: 1)),
      JSONMember(key: "content", value: .string(content)),
    ]
    let asked = question.map { [JSONMember(key: "question", value: .string($0))] } ?? []
    return JSONValue.object(asked + members).compact
  }
}
