package import JSONText

/// The JSON Schema of a structured question, reduced to what decides it: which fields vote, which
/// are estimated, and which are free text.
///
/// The ledger parses it, so the subset and the limits are part of the protocol. The node that
/// accepts an answer checks the other keywords. See `docs/protocol/structured.md`.
package struct AnswerSchema: Sendable {
  /// The most properties, at all levels together.
  package static let fieldsMax = 64
  /// The most members of all sets together. Each is a vote of its own.
  package static let membersMax = 256
  /// The most enum values and members together.
  package static let optionsMax = 1_024
  /// The most bytes of an enum value as JSON, and of a path. Both appear in the ledger's result.
  package static let labelBytesMax = 128

  /// A part of a schema that is not supported, or of an answer that does not fit.
  package struct Fault: Error, Equatable, Sendable {
    /// The names from the root down, joined by dots; empty for the root.
    package let path: String
    /// The cause and its remedy, worded to follow the path.
    package let detail: String

    /// The error message, with the path from `$`.
    package var text: String { "\(path.isEmpty ? "$" : "$." + path) \(detail)" }
  }

  /// The scalar values of an enum, in the schema's order.
  struct Options: Sendable {
    private(set) var list: [JSONValue] = []
    /// By bytes, since the equality of Swift strings depends on the version of Unicode.
    private var indices: [[UInt8]: Int] = [:]

    init(_ values: [JSONValue]) {
      // order: `values` is an array.
      for value in values where index(of: value) == nil {
        indices[value.compact] = list.count
        list.append(value)
      }
    }

    /// The values for an error message.
    var text: String {
      let shownMax = 20
      let shown = list.prefix(shownMax).map(\.compactText).joined(separator: ", ")
      return list.count > shownMax ? shown + ", …" : shown
    }

    func index(of value: JSONValue) -> Int? { indices[value.compact] }
  }

  /// The way in which a field is decided.
  enum Shape: Sendable {
    /// An enum, a constant or a boolean.
    case choice(Options)
    /// An array of enum values, each of which is in it or not.
    case set(Options, minimum: Int64, maximum: Int64)
    /// A number. It is discrete if one between two valid numbers may be invalid.
    case number(isDiscrete: Bool)
    /// An object with at least one field that is not free.
    case object([Field])
    /// Text, or a list or an object in which nothing votes.
    case free
  }

  /// A property, or the root.
  struct Field: Sendable {
    let name: String
    let path: String
    let shape: Shape
    let isNullable: Bool
    let isRequired: Bool
    /// The number of the vote on it. The members of a set have the numbers that follow.
    let contest: Int
    /// The schema's default, if that fits.
    var fallback: JSONValue?

    var isFree: Bool { if case .free = shape { true } else { false } }

    /// The field and all that it contains.
    var flattened: [Field] {
      guard case .object(let fields) = shape else { return [self] }
      return [self] + fields.flatMap(\.flattened)
    }

    var hasFreeText: Bool { flattened.contains(where: \.isFree) }

    fileprivate var isNumber: Bool { if case .number = shape { true } else { false } }

    /// Whether it is an enum, a boolean or a set on which answers can differ.
    fileprivate var offersChoice: Bool {
      switch shape {
      case .choice(let options): options.list.count > 1 || isNullable || !isRequired
      case .set: true
      case .number, .object, .free: false
      }
    }
  }

  let root: Field
  /// Whether a field is estimated, so that every answer can change the value.
  package let hasNumbers: Bool
  /// Whether there is an enum, a boolean or a set to vote on.
  let hasChoices: Bool

  /// Parses a schema, with bounded work whatever its references.
  package init(_ schema: JSONValue) throws(Fault) {
    var parser = SchemaParser(document: schema)
    root = try parser.root()
    let fields = root.flattened
    hasNumbers = fields.contains(where: \.isNumber)
    hasChoices = fields.contains(where: \.offersChoice)
    guard hasNumbers || hasChoices else {
      throw Fault(
        path: "",
        detail:
          "has nothing to decide: add an enum, a boolean, an array of enum values or a number."
          + " Text and other lists do not vote")
    }
    switch root.shape {
    case .object where !root.isNullable, .set where !root.isNullable: break
    case .object, .set, .choice, .number, .free:
      throw Fault(
        path: "",
        detail: "must be an object or an array of enum values: for one value, set type or choices")
    }
  }

  /// Parses the schema of a question; `nil` if it is invalid, as a faulty node can write it.
  package init?(text: String) {
    // Such a question is never decided, whatever the cause.
    guard !text.isEmpty, let json = try? JSONValue.parse(Array(text.utf8)),
      let schema = try? AnswerSchema(json)
    else { return nil }
    self = schema
  }
}
