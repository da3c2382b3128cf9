internal import AnswerCore
internal import ControlCore
internal import Crypto
internal import JSONText
internal import OperationCore
internal import Primitives
internal import Records

// How the values look that members have.

extension String: Described {
  static var shape: Shape { .text }
  func write(to writer: inout JSONWriter) { writer.string(self) }
}

extension Bool: Described {
  static var shape: Shape { .flag }
  func write(to writer: inout JSONWriter) { writer.bool(self) }
}

extension Int: Described {
  static var shape: Shape { .count }
  func write(to writer: inout JSONWriter) { writer.integer(self) }
}

extension Int64: Described {
  static var shape: Shape { .count }
  func write(to writer: inout JSONWriter) { writer.integer(self) }
}

extension UInt64: Described {
  static var shape: Shape { .count }
  func write(to writer: inout JSONWriter) { writer.unsigned(self) }
}

extension UInt32: Described {
  static var shape: Shape { .count }
  func write(to writer: inout JSONWriter) { writer.unsigned(UInt64(self)) }
}

extension UInt16: Described {
  static var shape: Shape { .count }
  func write(to writer: inout JSONWriter) { writer.unsigned(UInt64(self)) }
}

extension Optional: Described where Wrapped: Described {
  static var shape: Shape { .optional(Wrapped.shape) }
  func write(to writer: inout JSONWriter) {
    if let self { self.write(to: &writer) } else { writer.null() }
  }
}

extension Array: Described where Element: Described {
  static var shape: Shape { .list(Element.shape) }
  func write(to writer: inout JSONWriter) {
    writer.beginArray()
    for element in self { element.write(to: &writer) }
    writer.endArray()
  }
}

/// Milliseconds since 1970.
struct Timestamp: Described {
  let milliseconds: UInt64

  init(_ milliseconds: UInt64) { self.milliseconds = milliseconds }

  static var shape: Shape { .timestamp }
  func write(to writer: inout JSONWriter) { writer.timestamp(milliseconds) }
}

/// A time that may lie before 1970, as answers show it.
struct SignedTimestamp: Described {
  let milliseconds: Int64

  init(_ milliseconds: Int64) { self.milliseconds = milliseconds }

  static var shape: Shape { .timestamp }
  func write(to writer: inout JSONWriter) { writer.string(CalendarTime.text(signed: milliseconds)) }
}

/// A number with six decimals.
struct Millionths: Described, Hashable {
  let number: Int64

  init(_ number: Int64) { self.number = number }

  /// Takes 65,536ths that are not negative and below 2^40, rounded down.
  init(parts: Int64) { number = min(max(parts, 0), 1 << 40) * 1_000_000 / 65_536 }

  static var shape: Shape { .decimal }
  func write(to writer: inout JSONWriter) { writer.fixedPoint(number, scale: 6) }
}

extension RoundedNumber: Described {
  static var shape: Shape { .number }
  func write(to writer: inout JSONWriter) { writer.raw(Array(text.utf8)) }
}

/// Bytes that are shown in hexadecimal digits.
struct Digits: Described {
  let bytes: [UInt8]

  init(_ bytes: [UInt8]) { self.bytes = bytes }

  static var shape: Shape { .hexadecimal(nil) }
  func write(to writer: inout JSONWriter) { writer.hexadecimal(bytes) }
}

/// A JSON text that somebody stored; a string if it is none, as only a dishonest node writes it.
struct StoredJSON: Described {
  let text: String

  init(_ text: String) { self.text = text }

  static var shape: Shape { .json }
  func write(to writer: inout JSONWriter) {
    writer.embed(text)
  }
}

// MARK: Names

extension Identifier: Described {
  static var shape: Shape { .identifier }
  func write(to writer: inout JSONWriter) { writer.identifier(high: high, low: low) }
}

extension Digest: Described {
  static var shape: Shape { .hexadecimal(64) }
  func write(to writer: inout JSONWriter) { writer.digest(self) }
}

extension NodeID: Described {
  static var shape: Shape { Digest.shape }
  func write(to writer: inout JSONWriter) { writer.digest(key) }
}

extension LaneID: Described {
  static var shape: Shape { Digest.shape }
  func write(to writer: inout JSONWriter) { writer.digest(digest) }
}

extension OperationID: Described {
  static var shape: Shape { .operation }
  func write(to writer: inout JSONWriter) { writer.string(description) }
}

extension OperationStamp: Described {
  static var shape: Shape { .operation }
  func write(to writer: inout JSONWriter) { OperationID(self).write(to: &writer) }
}

extension Signature: Described {
  static var shape: Shape { .hexadecimal(128) }
  func write(to writer: inout JSONWriter) { writer.hexadecimal(bytes) }
}

extension LeaseID: Described {
  static var shape: Shape { .count }
  func write(to writer: inout JSONWriter) { writer.unsigned(value) }
}

extension ControlName: Described {
  static var shape: Shape { .text }
  func write(to writer: inout JSONWriter) { writer.string(text) }
}

extension SwarmPosition: Described {
  static var shape: Shape { .text }
  func write(to writer: inout JSONWriter) { writer.string(description) }
}

extension WriteLevel: Described {
  static var shape: Shape { .word(allCases.map(\.rawValue)) }
  func write(to writer: inout JSONWriter) { writer.string(rawValue) }
}

extension Frontier: Described {
  static var shape: Shape { .map(.count) }
  /// Writes lane to number, lanes in ascending order.
  func write(to writer: inout JSONWriter) {
    writer.beginObject()
    for entry in entries {
      writer.key(entry.lane.digest.hexadecimal)
      writer.unsigned(entry.number)
    }
    writer.endObject()
  }
}
