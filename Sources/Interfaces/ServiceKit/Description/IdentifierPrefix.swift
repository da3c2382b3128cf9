internal import Primitives
package import Records

/// The range of identifiers with a given hexadecimal prefix.
package struct IdentifierPrefix {
  /// The minimum prefix length, which selects one identifier in 65,536.
  private static let digitsMin = 4

  /// The digits in lowercase.
  package let digits: String
  /// The first and the last identifier, as the parameters of a `BETWEEN`.
  package let bounds: [ColumnValue]

  /// The query parameter.
  package static func field<Owner>(_ path: any WritableKeyPath<Owner, String?> & Sendable) -> Field<
    Owner
  > {
    Field(
      "idPrefix", .token(digitsMin...36), path,
      "Only results whose ID starts with these hexadecimal digits.")
  }

  /// Reads digits with or without hyphens; `nil` if none were given.
  package init?(_ text: String?) throws(APIProblem) {
    guard let digits = text?.lowercased().filter({ $0 != "-" }) else { return nil }
    let bounds = ["0", "f"].compactMap {
      Hexadecimal.bytes(digits + String(repeating: $0, count: max(0, 32 - digits.utf8.count)))
    }
    guard (Self.digitsMin...32).contains(digits.utf8.count), bounds.count == 2 else {
      throw APIProblem(
        field: "query.idPrefix", rule: "format",
        "must be \(Self.digitsMin) to 32 hexadecimal digits")
    }
    self.digits = digits
    self.bounds = bounds.map { .bytes($0) }
  }
}
