extension FinalQuery {
  /// Reads nothing, and returns a value.
  package static func constant(_ value: Value) -> FinalQuery {
    FinalQuery(lookups: []) { _ in value }
  }

  /// Transforms the result.
  package func map<Other>(_ transform: @escaping (Value) -> Other) -> FinalQuery<Other> {
    .init(lookups: lookups) { sets throws(CorruptRow) in transform(try decode(sets)) }
  }
}
