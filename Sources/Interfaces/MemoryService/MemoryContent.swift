package import JSONText
internal import Memories
package import Operations
internal import Primitives
package import ServiceKit

extension MemoryForm {
  /// The kind's name in the API.
  var name: String {
    switch self {
    case .episode: "episode"
    case .skill: "skill"
    case .fact: "fact"
    case .event: "event"
    case .insight: "insight"
    case .transcript: "transcript"
    }
  }

  /// The names of the kinds that the memory endpoints handle.
  static let names = allCases.filter { $0 != .transcript }.map(\.name)

  init?(named name: String) {
    guard let form = Self.allCases.first(where: { $0.name == name }) else { return nil }
    self = form
  }

  /// The content field that this kind requires.
  fileprivate var requiredField: String {
    switch self {
    case .episode: "task"
    case .skill: "name"
    case .fact, .insight, .transcript: "text"
    case .event: "type"
    }
  }
}

extension MemoryForm: Described {
  package static var shape: Shape { .choice(names) }
  package func write(to writer: inout JSONWriter) { writer.string(name) }
}

/// The content of a memory. It has the fields of all kinds; each kind requires one of them.
struct MemoryContent: Request {
  var text: String?
  var name: String?
  var description: String?
  var code: String?
  var signature: String?
  var task: String?
  var input: String?
  var output: String?
  var critique: String?
  var reward: Millionths?
  var success: Bool?
  var latencyMs: UInt64?
  var tokensUsed: UInt64?
  var type: String?
  var data: String?
  var validFrom: Int64?
  var validUntil: Int64?
  var session: String?
  var tags: [String]?
  var at: Int64?
  var key: String?
  var metadata: String?
  /// The original creation time of an imported memory, and its order within that millisecond. Its
  /// card's stamp is the time of the import.
  var createdAt: UInt64?
  var sequence: UInt64 = 0

  private static let largeJSON = FieldRule.Kind.json(0...65_536, depth: JSONLimits.schemaDepth)

  static var acceptsNull: Bool { true }
  static let fields: [Field<MemoryContent>] = [
    Field("text", .output(0...8_000), \.text, "The content. Required for facts and insights."),
    Field("name", .line(0...100), \.name, "The skill's name. Required for skills."),
    Field(
      "description", .output(0...2_000), \.description, "A description of what the skill does."),
    Field("code", .bytes(0...32_000), \.code, "The skill's implementation."),
    Field("signature", largeJSON, \.signature, "The skill's inputs and outputs."),
    Field("task", .output(0...2_000), \.task, "The episode's task. Required for episodes."),
    Field("input", .output(0...8_000), \.input, "The episode's input."),
    Field("output", .output(0...8_000), \.output, "The agent's output in the episode."),
    Field(
      "critique", .output(0...4_000), \.critique,
      "A critique of the episode: what could be improved."),
    Field(
      "reward", .signed(-1_000_000...1_000_000), \.reward, "The episode's reward, from -1 to 1."),
    Field("success", .flag, \.success, "Whether the episode succeeded."),
    Field(
      "latencyMs", .integer(0...(1 << 40)), \.latencyMs, "The episode's duration in milliseconds."),
    Field(
      "tokensUsed", .integer(0...(1 << 40)), \.tokensUsed, "The number of LLM tokens consumed."),
    Field("type", .line(0...64), \.type, "The event type. Required for events."),
    Field("data", largeJSON, \.data, "The event's payload, as any JSON value."),
    Field("validFrom", .date(.down), \.validFrom, "The start of the fact's validity period."),
    Field("validUntil", .date(.up), \.validUntil, "The end of the fact's validity period."),
    Field("session", .line(0...200), \.session, "The memory's conversation or run."),
    Field("tags", .lines(each: 1...64, count: 1...16), \.tags, "Tags to filter by."),
    Field("at", .date(.down), \.at, "The time of the remembered occurrence. Defaults to now."),
    Field(
      "key", .exact(1...256), \.key,
      "An upsert key: replaces the agent's memory with this key in the space."),
    Field(
      "metadata", .json(0...8_192), \.metadata, "A JSON object with up to 64 values to filter by."),
  ]
  private static let rule = ObjectRule("", acceptsNull: true, fields.map(\.rule))

  static let properties: [Property<MemoryContent>] = [
    Property(optional: "text") { $0.text }, Property(optional: "name") { $0.name },
    Property(optional: "description") { $0.description }, Property(optional: "code") { $0.code },
    Property(optional: "signature", note: "The skill's inputs and outputs.") {
      $0.signature.map { StoredJSON($0) }
    },
    Property(optional: "task") { $0.task }, Property(optional: "input") { $0.input },
    Property(optional: "output") { $0.output }, Property(optional: "critique") { $0.critique },
    Property(optional: "reward", note: "The episode's reward, from -1 to 1.") { $0.reward },
    Property(optional: "success") { $0.success },
    Property(optional: "latencyMs") { $0.latencyMs },
    Property(optional: "tokensUsed") { $0.tokensUsed },
    Property(optional: "type", note: "The event type.") { $0.type },
    Property(optional: "data", note: "The event's payload.") { $0.data.map { StoredJSON($0) } },
    Property(optional: "validFrom") { $0.validFrom.map { SignedTimestamp($0) } },
    Property(optional: "validUntil") { $0.validUntil.map { SignedTimestamp($0) } },
    Property(optional: "session", note: "The memory's conversation or run.") { $0.session },
    Property(optional: "tags") { $0.tags },
    Property(optional: "at", note: "The time of the remembered occurrence.") {
      $0.at.map { SignedTimestamp($0) }
    },
    Property(optional: "key", note: "The upsert key, per agent and space.") { $0.key },
    Property(optional: "metadata") { $0.metadata.map { StoredJSON($0) } },
  ]

  /// Validates the content and returns its stored form, a JSON object of the fields that are set.
  /// The prefix is prepended to field names in errors.
  func stored(as form: MemoryForm, at prefix: String = "") throws(APIProblem) -> [UInt8] {
    let hasRequiredField =
      switch form {
      case .episode: task?.isEmpty == false
      case .skill: name?.isEmpty == false
      case .fact, .insight, .transcript: text?.isEmpty == false
      case .event: type?.isEmpty == false
      }
    guard hasRequiredField else {
      throw APIProblem(
        field: prefix + form.requiredField, rule: "required",
        "is required for kind \(form.name) and must not be blank")
    }
    try checkMetadata(at: prefix)
    let bytes = encoded
    guard bytes.count <= Self.storedBytesMax else {
      throw APIProblem(
        field: prefix + form.requiredField, rule: "length",
        "the memory has \(bytes.count) bytes; the maximum is \(Self.storedBytesMax)")
    }
    guard let createdAt else { return bytes }
    let suffix =
      #","createdAt":"\#(CalendarTime.text(milliseconds: createdAt))""#
      + (sequence > 0 ? #","sequence":\#(sequence)}"# : "}")
    return bytes.dropLast() + suffix.utf8
  }

  private func checkMetadata(at prefix: String) throws(APIProblem) {
    // The field's rule has already validated the JSON.
    guard let metadata, let value = try? JSONValue.parse(Array(metadata.utf8)) else { return }
    guard value.object != nil else {
      throw APIProblem(field: prefix + "metadata", rule: "type", "must be a JSON object")
    }
    let count = Facet.all(ofMetadata: value).count
    guard count <= Facet.metadataMax else {
      throw APIProblem(
        field: prefix + "metadata", rule: "count",
        "must have at most \(Facet.metadataMax) values, not \(count); use data for arbitrary JSON")
    }
  }

  /// Whether two stored texts are equal, ignoring fields added by an import or a model.
  static func areSame(_ left: [UInt8], _ right: [UInt8]) -> Bool {
    left == right || MemoryContent(stored: left).encoded == MemoryContent(stored: right).encoded
  }

  private var encoded: [UInt8] {
    var writer = JSONWriter(capacity: 512)
    writer.beginObject()
    for property in Self.properties { property.write(self, &writer) }
    writer.endObject()
    return writer.bytes
  }

  /// Leaves headroom for encryption overhead and the fields that an import adds.
  private static let storedBytesMax = Int(OperationLimits.memoryBytes.upperBound) - 256

  /// Parses the stored form, ignoring unknown fields.
  init(stored bytes: [UInt8]) {
    var limits = JSONLimits()
    limits.stringBytesMax = max(limits.stringBytesMax, bytes.count)
    guard case .object(let storedFields)? = try? JSONValue.parse(bytes, limits: limits) else {
      self.init()
      return
    }
    let knownFields = storedFields.filter { field in
      Self.rule.fields.contains { $0.name == field.key }
    }
    // The content passed the same rule when it was written.
    self.init((try? Self.rule.read(.object(knownFields)).get()) ?? FieldValues())
    createdAt = JSONValue.object(storedFields)["createdAt"]?.string.flatMap(
      CalendarTime.milliseconds)
    sequence = UInt64(clamping: JSONValue.object(storedFields)["sequence"]?.integer ?? 0)
  }

  init() {}
}
