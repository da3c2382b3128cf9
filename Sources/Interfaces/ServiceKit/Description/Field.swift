package import ControlCore
package import JSONText
package import Primitives

/// One member of a request, listed once: how it is read, described, and named in problems; and how
/// it is written where an answer shows it again.
package struct Field<Root>: Sendable {
  /// The check that a value must pass.
  package let rule: FieldRule
  let set: @Sendable (inout Root, FieldValue) -> Void
  /// The member of answers; `nil` for what no answer shows.
  package let shown: Property<Root>?

  /// The rule's parameters are those of `FieldRule`; the value's type must fit the kind.
  package init<Value: FieldReadable>(
    _ name: String, _ kind: FieldRule.Kind, _ path: any WritableKeyPath<Root, Value> & Sendable,
    isRequired: Bool = false, fallback: String? = nil, _ note: String
  ) {
    rule = FieldRule(name, kind, isRequired: isRequired, fallback: fallback, note)
    set = { $0[keyPath: path] = Value(field: $1) }
    shown = nil
  }

  /// The same for a member that answers show, too.
  package init<Value: FieldReadable & Described>(
    _ name: String, _ kind: FieldRule.Kind,
    shown path: any WritableKeyPath<Root, Value> & Sendable, as shape: Shape? = nil,
    isRequired: Bool = false, fallback: String? = nil, _ note: String
  ) {
    rule = FieldRule(name, kind, isRequired: isRequired, fallback: fallback, note)
    set = { $0[keyPath: path] = Value(field: $1) }
    shown = Property(name, as: shape) { $0[keyPath: path] }
  }

  private init<Part>(_ field: Field<Part>, in path: any WritableKeyPath<Root, Part> & Sendable) {
    rule = field.rule
    set = { field.set(&$0[keyPath: path], $1) }
    shown = field.shown.map { shown in Property(all: [shown]) { $0[keyPath: path] } }
  }

  /// The members of a part, as members of the whole.
  package static func all<Part>(
    _ fields: [Field<Part>], in path: any WritableKeyPath<Root, Part> & Sendable
  ) -> [Field] {
    fields.map { Field($0, in: path) }
  }
}

/// What a request says, as a value with a default for everything that may be left out.
package protocol Request: SendableMetatype {
  init()
  /// The name of its object in the description; `nil`: its members are parameters of the request.
  static var title: String? { get }
  /// See `ObjectRule.takesNull`.
  static var takesNull: Bool { get }
  /// Its members in their order.
  static var fields: [Field<Self>] { get }
}

extension Request {
  package static var title: String? { nil }
  package static var takesNull: Bool { false }

  /// What is checked of it before it is read.
  package static func makeRule() -> ObjectRule {
    ObjectRule(title ?? "", takesNull: takesNull, fields.map(\.rule))
  }

  /// Takes the values that were given.
  package init(_ values: FieldValues) {
    self.init()
    for field in Self.fields {
      if let value = values[field.rule.name] { field.set(&self, value) }
    }
  }
}

/// A value that a field can have. The kind of its rule fixes which case it comes in: another one is
/// a programmer error.
package protocol FieldReadable: SendableMetatype {
  init(field value: FieldValue)
}

extension FieldValue {
  /// A whole number, whichever way it was written.
  fileprivate var number: Int64 {
    switch self {
    case .integer(let number): number
    case .millionths(let number), .milliseconds(let number): Int64(clamping: number)
    case .text, .bytes, .texts, .json, .flag, .identifier, .objects:
      preconditionFailure("no number: \(self)")
    }
  }
}

extension Optional: FieldReadable where Wrapped: FieldReadable {
  package init(field value: FieldValue) { self = Wrapped(field: value) }
}

extension String: FieldReadable {
  package init(field value: FieldValue) {
    switch value {
    case .text(let text), .json(let text): self = text
    case .bytes, .texts, .integer, .millionths, .flag, .identifier, .milliseconds, .objects:
      preconditionFailure("no text: \(value)")
    }
  }
}

extension Int64: FieldReadable {
  package init(field value: FieldValue) { self = value.number }
}

extension Int: FieldReadable {
  package init(field value: FieldValue) { self = Int(value.number) }
}

extension UInt64: FieldReadable {
  package init(field value: FieldValue) { self = UInt64(value.number) }
}

extension UInt32: FieldReadable {
  package init(field value: FieldValue) { self = UInt32(value.number) }
}

extension Millionths: FieldReadable {
  package init(field value: FieldValue) { self.init(value.number) }
}

extension LeaseID: FieldReadable {
  package init(field value: FieldValue) {
    guard let lease = LeaseID(UInt64(value.number)) else {
      preconditionFailure("no lease: \(value)")
    }
    self = lease
  }
}

extension Bool: FieldReadable {
  package init(field value: FieldValue) {
    guard case .flag(let truth) = value else { preconditionFailure("no flag: \(value)") }
    self = truth
  }
}

extension Identifier: FieldReadable {
  package init(field value: FieldValue) {
    guard case .identifier(let value) = value else { preconditionFailure("no name: \(value)") }
    self.init(high: value.high, low: value.low)
  }
}

extension Array: FieldReadable where Element: FieldElement {
  package init(field value: FieldValue) {
    guard let elements = Element.list(value) else { preconditionFailure("no such list: \(value)") }
    self = elements
  }
}

/// What a list in a request can hold.
package protocol FieldElement: SendableMetatype {
  /// Returns the elements; `nil` if the value is no list of them.
  static func list(_ value: FieldValue) -> [Self]?
}

extension String: FieldElement {
  package static func list(_ value: FieldValue) -> [String]? {
    if case .texts(let texts) = value { texts } else { nil }
  }
}

extension UInt8: FieldElement {
  package static func list(_ value: FieldValue) -> [UInt8]? {
    if case .bytes(let bytes) = value { bytes } else { nil }
  }
}

extension JSONValue: FieldElement {
  package static func list(_ value: FieldValue) -> [JSONValue]? {
    if case .objects(let objects) = value { objects } else { nil }
  }
}
