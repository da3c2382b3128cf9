/// A dictionary keyed by object identity. Its values are in insertion order, which unlike the order
/// of addresses is the same in every run.
package struct ObjectMap<Value> {
  private var entries: [ObjectIdentifier: (serial: UInt64, value: Value)] = [:]
  private var lastSerial: UInt64 = 0

  package init() {}

  package var count: Int { entries.count }
  package var isEmpty: Bool { entries.isEmpty }
  /// O(n log n).
  package var values: [Value] { entries.values.sorted { $0.serial < $1.serial }.map { $0.value } }

  /// The value for an object.
  package subscript(key: ObjectIdentifier) -> Value? {
    get { entries[key]?.value }
    set {
      lastSerial += 1
      entries[key] = newValue.map { [lastSerial] in (lastSerial, $0) }
    }
  }
}
