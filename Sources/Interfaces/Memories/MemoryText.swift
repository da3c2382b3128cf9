internal import JSONText
internal import Primitives

/// What recall and filters look at in the text of a memory, which is a JSON object.
struct MemoryOutline: Sendable {
  /// What is searched.
  var words = ""
  var session = ""
  var tags: [String] = []
  /// When it happened, in milliseconds since 1970; `nil`: when it was written down.
  var milliseconds: UInt64?
  var rewardMillionths: Int64?
  var isSuccess: Bool?
  /// The vector that a model made of it, if one did.
  var vector: [Int8]?

  /// The members that say something, in the order in which they are searched.
  private static let spoken = [
    "name", "description", "task", "text", "input", "output", "critique", "type", "code",
  ]

  /// Reads a text; what is no such object says nothing. Vectors of other models than `model` say
  /// nothing either.
  init(_ text: [UInt8], model: String? = nil) {
    var limits = JSONLimits()
    limits.stringBytesMax = max(limits.stringBytesMax, text.count)
    guard let value = try? JSONValue.parse(text, limits: limits) else { return }
    words = MemoryOutline.spoken.compactMap { value[$0]?.string }.joined(separator: "\n")
    session = value["session"]?.string ?? ""
    tags = (value["tags"]?.array ?? []).compactMap(\.string)
    words = ([words] + tags).joined(separator: "\n")
    milliseconds = (value["at"] ?? value["createdAt"])?.string.flatMap(CalendarTime.milliseconds)
    rewardMillionths = value["reward"]?.fixedPoint(scale: 6)
    isSuccess = value["success"]?.bool
    guard let model, value["model"]?.string == model else { return }
    vector = value["vector"]?.string.flatMap(Base64.bytes)?.map { Int8(bitPattern: $0) }
  }
}
