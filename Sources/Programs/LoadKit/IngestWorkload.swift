internal import JSONText
internal import Primitives
internal import Synchronization

/// Requests prepared once, so that clients spend their time on sending. The content of each
/// answer is random, 5 bits per character, so that it compresses worse than prose.
package struct IngestWorkload: Sendable {
  /// The answer sizes for which the content stays within the API's limits.
  package static let bytesRange = reasoning.utf8.count + 10...reasoning.utf8.count + 1_000
  private static let reasoning = "Measured by bench ingest."
  private static let alphabet = Array("abcdefghijklmnopqrstuvwxyz234567".utf8)
  private static let lastSeed = Atomic<UInt64>(0)

  /// The question ids.
  package let questions: [String]
  private let singleItem: [UInt8]
  private let contentBytes: Int
  /// The concatenated batch items, one per question, each followed by a comma.
  private let batchItems: [UInt8]
  /// The size of one item including its comma; all ids have the same length.
  private let itemBytes: Int

  /// Prepares answers whose content and reasoning total `bytes` bytes.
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

  /// Returns the body of a request with one answer.
  package func singleBody() -> [UInt8] {
    var body = singleItem
    randomize(&body, itemEndingAt: body.count)
    return body
  }

  /// Returns the body of a batch request that answers the questions at `indices`.
  package func batchBody(_ indices: Range<Int>) -> [UInt8] {
    let items = batchItems[indices.lowerBound * itemBytes..<indices.upperBound * itemBytes]
      .dropLast()
    var body: [UInt8] = []
    body.reserveCapacity(items.count + 16)
    body += #"{"answers":["#.utf8
    body += items
    for index in 0..<indices.count {
      randomize(&body, itemEndingAt: body.count - index * itemBytes)
    }
    body += "]}".utf8
    return body
  }

  /// Randomizes the content, which is the last field of an answer.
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
    let fields = [
      JSONMember(key: "value", value: "benchmark"),
      JSONMember(key: "reasoning", value: .string(Self.reasoning)),
      JSONMember(key: "confidence", value: .fixedPoint(5, scale: 1)),
      JSONMember(key: "content", value: .string(content)),
    ]
    let questionFields = question.map { [JSONMember(key: "question", value: .string($0))] } ?? []
    return JSONValue.object(questionFields + fields).compact
  }
}
