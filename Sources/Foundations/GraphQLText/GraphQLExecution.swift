package import JSONText

/// A request to load the data for one field.
package struct GraphQLCall: Sendable {
  /// The loader number from the field's source in the schema.
  package let load: Int
  /// The field's arguments.
  package let arguments: [JSONMember]
  /// The JSON of the object that has the field; `null` at the root.
  package let parent: JSONValue
}

/// A GraphQL executor without I/O: it names the data to load next, and resumes when that arrives.
///
/// ```
/// calls ──► the caller loads ──► resume(_:) ──► calls … none: response
/// ```
///
/// Queries run breadth-first: `calls` covers all objects of one level. The root fields of a
/// mutation run serially, each with its whole subtree.
///
/// Invariants:
/// - **G2** A field that cannot be loaded is null, and has an error with its path. Loaded fields
///   are nullable, so an error never propagates to the parent.
/// - **G3** The response has a size limit, which counts objects, keys, values and errors. Fields
///   beyond it are null, and one error reports that.
package struct GraphQLExecution {
  private typealias Step = GraphQLPlan.Step

  /// The approximate size limit of a response.
  package static let bytesMax = 2 << 20

  /// The fixed charges per load and per object, which cost more time than their size suggests.
  private static let loadBytes = 128
  private static let objectBytes = 64

  private enum Value {
    case json(JSONValue)
    /// An index into `objects`.
    case object(Int)
    case list([Value])
  }

  private struct Object {
    let steps: [Step]
    var values: [Value]
  }

  /// A field that awaits its value.
  private struct PendingField {
    let step: Step
    let object: Int
    let fieldIndex: Int
    let path: [JSONValue]
  }

  /// The loads to perform next; empty when the response is complete.
  package private(set) var calls: [GraphQLCall] = []
  private let schema: GraphQLSchema
  private var objects: [Object] = []
  /// One for each of `calls`.
  private var pending: [PendingField] = []
  private var errors: [GraphQLError] = []
  private var remainingBytes = GraphQLExecution.bytesMax
  /// The number of root fields started.
  private var startedRoots = 0
  private let isSerial: Bool

  /// Starts executing a plan.
  package init(_ plan: GraphQLPlan) {
    schema = plan.schema
    isSerial = plan.kind == .mutation
    objects = [
      Object(steps: plan.steps, values: Array(repeating: .json(.null), count: plan.steps.count))
    ]
    beginRoots()
  }

  /// Resumes with the loaded results, in the order of `calls`.
  package mutating func resume(_ results: [Result<JSONValue, GraphQLError>]) {
    precondition(
      results.count == pending.count, "\(results.count) answers to \(pending.count) calls")
    let completed = pending
    pending = []
    calls = []
    for (slot, result) in zip(completed, results) {
      switch result {
      case .success(let value): fill(slot, with: value)
      case .failure(let error): fail(error, slot)
      }
    }
    if remainingBytes < 0 {
      // Further results would not fit in the response.
      pending = []
      calls = []
    }
    beginRoots()
  }

  /// The complete JSON response.
  package var response: [UInt8] {
    precondition(calls.isEmpty, "\(calls.count) calls have no answer")
    var writer = JSONWriter(capacity: 4_096)
    writer.beginObject()
    if !errors.isEmpty {
      writer.key("errors")
      GraphQLRefusal(errors).write(to: &writer)
    }
    writer.key("data")
    write(.object(0), to: &writer)
    writer.endObject()
    return writer.bytes
  }

  // MARK: Fields

  /// Starts all root fields of a query, or the next one of a mutation once no load is pending.
  private mutating func beginRoots() {
    while startedRoots < objects[0].steps.count, pending.isEmpty || !isSerial {
      let step = objects[0].steps[startedRoots]
      let path = [JSONValue.string(step.key)]
      let slot = PendingField(step: step, object: 0, fieldIndex: startedRoots, path: path)
      startedRoots += 1
      if remainingBytes < 0, isSerial {
        // Its result would not fit in the response.
        errors.append(located(GraphQLError("Not executed: the response is too large."), slot))
      } else if case .load(let load) = step.field.source {
        begin(load, of: .null, slot)
      } else {
        fill(slot, with: localValue(step, of: .null))
      }
    }
  }

  private mutating func begin(_ load: Int, of parent: JSONValue, _ slot: PendingField) {
    spend(GraphQLExecution.loadBytes)
    calls.append(GraphQLCall(load: load, arguments: slot.step.arguments, parent: parent))
    pending.append(slot)
  }

  /// The value of a field that need not be loaded.
  private func localValue(_ step: Step, of parent: JSONValue) -> JSONValue {
    switch step.field.source {
    case .field(let key): parent[key] ?? .null
    case .presence(let key): .bool(parent[key].map { !$0.isNull } ?? false)
    case .parent: parent
    case .constant(let value): value
    case .typeNamed:
      step.arguments.first?.value.string.flatMap { schema[$0] }.map { .string($0.name) } ?? .null
    case .load: preconditionFailure("\(step.field.name) has to be loaded")
    }
  }

  private mutating func fill(_ slot: PendingField, with value: JSONValue) {
    guard remainingBytes >= 0 else { return }
    let count = pending.count
    let path = slot.step.hasNestedLoads ? slot.path : nil
    let value = complete(value, as: slot.step.field.type, slot.step.steps, at: path)
    guard remainingBytes >= 0 else {
      // The field stays null, so cancel the loads below it.
      pending.removeSubrange(count...)
      calls.removeSubrange(count...)
      reportTooLarge(slot)
      return
    }
    objects[slot.object].values[slot.fieldIndex] = value
  }

  private mutating func fail(_ error: GraphQLError, _ slot: PendingField) {
    guard remainingBytes >= 0 else { return }
    spend(100 + error.message.utf8.count + (error.extensions.map(size) ?? 0) + 16 * slot.path.count)
    guard remainingBytes >= 0 else { return reportTooLarge(slot) }
    errors.append(located(error, slot))
  }

  private mutating func reportTooLarge(_ slot: PendingField) {
    let error = GraphQLError(
      "The response would exceed \(GraphQLExecution.bytesMax >> 20) MiB; the remaining "
        + "fields are null. Request fewer objects or fields.")
    errors.append(located(error, slot))
  }

  private func located(_ error: GraphQLError, _ slot: PendingField) -> GraphQLError {
    var error = error
    error.location = slot.step.location
    error.path = slot.path
    return error
  }

  // MARK: Values

  /// Completes a response value. `path` is `nil` when nothing below is loaded, since only loads
  /// need it.
  private mutating func complete(
    _ value: JSONValue, as type: GraphQLTypeReference, _ steps: [Step]?, at path: [JSONValue]?
  ) -> Value {
    // Over the size limit, the value is discarded.
    guard remainingBytes >= 0 else { return .json(.null) }
    switch type {
    case .required(let inner): return complete(value, as: inner, steps, at: path)
    case .list(let inner):
      guard case .array(let elements) = value else { return .json(.null) }
      guard steps != nil else { return leaf(value) }
      return .list(
        elements.enumerated().map { index, element in
          complete(element, as: inner, steps, at: path.map { $0 + [.number(index)] })
        })
    case .named(let name):
      if value.isNull { return .json(.null) }
      guard let steps else { return leaf(value) }
      // Introspection data references types by their type strings.
      let isType = name == "__Type"
      let object = isType ? schema.introspection.type(value.string ?? "") : value
      return object.isNull ? .json(.null) : .object(add(object, steps, at: path))
    }
  }

  private mutating func leaf(_ value: JSONValue) -> Value {
    spend(size(value))
    return .json(value)
  }

  private mutating func add(_ json: JSONValue, _ steps: [Step], at path: [JSONValue]?) -> Int {
    let objectIndex = objects.count
    spend(GraphQLExecution.objectBytes)
    objects.append(
      Object(steps: steps, values: Array(repeating: .json(.null), count: steps.count)))
    for (index, step) in steps.enumerated() {
      spend(step.key.utf8.count + 16)
      guard remainingBytes >= 0 else { break }
      if case .load(let load) = step.field.source {
        guard let path = path.map({ $0 + [.string(step.key)] }) else {
          preconditionFailure("the location of \(step.key) is unknown")
        }
        begin(
          load, of: json,
          PendingField(step: step, object: objectIndex, fieldIndex: index, path: path))
        continue
      }
      let inner = step.hasNestedLoads ? path.map { $0 + [.string(step.key)] } : nil
      let value = complete(localValue(step, of: json), as: step.field.type, step.steps, at: inner)
      objects[objectIndex].values[index] = value
    }
    return objectIndex
  }

  // MARK: Serialization

  private mutating func spend(_ count: Int) { remainingBytes -= count }

  /// Estimates the serialized size of a value.
  private func size(_ value: JSONValue) -> Int {
    switch value {
    case .null, .bool, .integer: 8
    case .decimal(let number): number.text.count
    case .string(let text): text.utf8.count + 3
    case .array(let elements): elements.reduce(2) { $0 + size($1) }
    case .object(let fields): fields.reduce(2) { $0 + $1.key.utf8.count + 4 + size($1.value) }
    }
  }

  private func write(_ value: Value, to writer: inout JSONWriter) {
    switch value {
    case .json(let json):
      if let text = json.embedded {
        var nested = JSONWriter(capacity: text.utf8.count)
        nested.embed(text)
        return writer.raw(nested.bytes)
      }
      switch json {
      case .null, .bool, .integer, .decimal, .string: writer.value(json)
      // Serialized separately, so that its depth does not count toward the writer's nesting.
      case .array, .object: writer.raw(json.compact)
      }
    case .object(let index):
      writer.beginObject()
      for (step, value) in zip(objects[index].steps, objects[index].values) {
        writer.key(step.key)
        write(value, to: &writer)
      }
      writer.endObject()
    case .list(let elements):
      writer.beginArray()
      for element in elements { write(element, to: &writer) }
      writer.endArray()
    }
  }
}
