package import JSONText

/// Something that has to be loaded for an answer.
package struct GraphQLCall: Sendable {
  /// The number that its field's source has in the schema.
  package let load: Int
  /// The field's arguments.
  package let arguments: [JSONMember]
  /// The JSON of the object that has the field; `null` at the root.
  package let parent: JSONValue
}

/// A GraphQL executor without I/O: it names the data to load next, and resumes when that arrives.
///
/// ```
/// calls ──► whoever loads them ──► answer(_:) ──► calls … none: response
/// ```
///
/// Queries go level by level: `calls` are those of all objects of a level. The root fields of a
/// mutation go one after another, each with all that is below it.
///
/// Invariants:
/// - **G2** A field that cannot be loaded is null, and has an error with its path. Those fields may
///   be null by their type, so that no error takes more away than its own field.
/// - **G3** The answer has a bound, which counts objects, keys, values and errors. What goes beyond
///   it is null, with one error that says so.
package struct GraphQLExecution {
  private typealias Step = GraphQLPlan.Step

  /// Bytes of an answer, roughly.
  package static let bytesMax = 2 << 20

  /// What a field counts that is to be loaded, and what an object does, whatever comes of it: they
  /// take more time than their text.
  private static let loadBytes = 128
  private static let objectBytes = 64

  private enum Value {
    case json(JSONValue)
    /// An object by its place.
    case object(Int)
    case list([Value])
  }

  private struct Object {
    let steps: [Step]
    var values: [Value]
  }

  /// A field whose value has yet to come.
  private struct Wait {
    let step: Step
    let object: Int
    let member: Int
    let path: [JSONValue]
  }

  /// What has to be loaded now; none when the answer is complete.
  package private(set) var calls: [GraphQLCall] = []
  private let schema: GraphQLSchema
  private var objects: [Object] = []
  /// One for each of `calls`.
  private var waits: [Wait] = []
  private var errors: [GraphQLError] = []
  private var room = GraphQLExecution.bytesMax
  /// How many root fields have begun.
  private var begun = 0
  private let isSerial: Bool

  /// Begins to carry a plan out.
  package init(_ plan: GraphQLPlan) {
    schema = plan.schema
    isSerial = plan.kind == .mutation
    objects = [
      Object(steps: plan.steps, values: Array(repeating: .json(.null), count: plan.steps.count))
    ]
    beginRoots()
  }

  /// Takes what was loaded, in the order of `calls`.
  package mutating func answer(_ results: [Result<JSONValue, GraphQLError>]) {
    precondition(results.count == waits.count, "\(results.count) answers to \(waits.count) calls")
    let answered = waits
    waits = []
    calls = []
    for (wait, result) in zip(answered, results) {
      switch result {
      case .success(let value): fill(wait, with: value)
      case .failure(let error): fail(error, wait)
      }
    }
    if room < 0 {
      // Whatever else came could not be shown.
      waits = []
      calls = []
    }
    beginRoots()
  }

  /// The complete answer.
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

  /// Begins the root fields: all of a query, and the next of a mutation when nothing is under way.
  private mutating func beginRoots() {
    while begun < objects[0].steps.count, waits.isEmpty || !isSerial {
      let step = objects[0].steps[begun]
      let path = [JSONValue.string(step.key)]
      let wait = Wait(step: step, object: 0, member: begun, path: path)
      begun += 1
      if room < 0, isSerial {
        // Its result could not be shown.
        errors.append(located(GraphQLError("Not executed: the response is too large."), wait))
      } else if case .load(let load) = step.field.source {
        begin(load, of: .null, wait)
      } else {
        fill(wait, with: known(step, of: .null))
      }
    }
  }

  private mutating func begin(_ load: Int, of parent: JSONValue, _ wait: Wait) {
    spend(GraphQLExecution.loadBytes)
    calls.append(GraphQLCall(load: load, arguments: wait.step.arguments, parent: parent))
    waits.append(wait)
  }

  /// The value of a field that need not be loaded.
  private func known(_ step: Step, of parent: JSONValue) -> JSONValue {
    switch step.field.source {
    case .member(let key): parent[key] ?? .null
    case .presence(let key): .bool(parent[key].map { !$0.isNull } ?? false)
    case .whole: parent
    case .constant(let value): value
    case .typeNamed:
      step.arguments.first?.value.string.flatMap { schema[$0] }.map { .string($0.name) } ?? .null
    case .load: preconditionFailure("\(step.field.name) has to be loaded")
    }
  }

  private mutating func fill(_ wait: Wait, with value: JSONValue) {
    guard room >= 0 else { return }
    let count = waits.count
    let path = wait.step.leadsToLoads ? wait.path : nil
    let value = complete(value, as: wait.step.field.type, wait.step.steps, at: path)
    guard room >= 0 else {
      // What is below it would have no place.
      waits.removeSubrange(count...)
      calls.removeSubrange(count...)
      reportLength(wait)
      return
    }
    objects[wait.object].values[wait.member] = value
  }

  private mutating func fail(_ error: GraphQLError, _ wait: Wait) {
    guard room >= 0 else { return }
    spend(100 + error.message.utf8.count + (error.extensions.map(size) ?? 0) + 16 * wait.path.count)
    guard room >= 0 else { return reportLength(wait) }
    errors.append(located(error, wait))
  }

  private mutating func reportLength(_ wait: Wait) {
    let error = GraphQLError(
      "The response would exceed \(GraphQLExecution.bytesMax >> 20) MiB; the remaining "
        + "fields are null. Request fewer objects or fields.")
    errors.append(located(error, wait))
  }

  private func located(_ error: GraphQLError, _ wait: Wait) -> GraphQLError {
    var error = error
    error.place = wait.step.place
    error.path = wait.path
    return error
  }

  // MARK: Values

  /// Makes a value of the answer; its path is `nil` where nothing more is loaded, so that nobody
  /// asks for it.
  private mutating func complete(
    _ value: JSONValue, as type: GraphQLTypeReference, _ steps: [Step]?, at path: [JSONValue]?
  ) -> Value {
    // Nobody will see it.
    guard room >= 0 else { return .json(.null) }
    switch type {
    case .required(let inner): return complete(value, as: inner, steps, at: path)
    case .list(let inner):
      guard case .array(let elements) = value else { return .json(.null) }
      guard steps != nil else { return leaf(value) }
      return .list(
        elements.enumerated().map { place, element in
          complete(element, as: inner, steps, at: path.map { $0 + [.number(place)] })
        })
    case .named(let name):
      if value.isNull { return .json(.null) }
      guard let steps else { return leaf(value) }
      // Types stand as their texts in what a schema says of itself.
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
    let place = objects.count
    spend(GraphQLExecution.objectBytes)
    objects.append(
      Object(steps: steps, values: Array(repeating: .json(.null), count: steps.count)))
    for (index, step) in steps.enumerated() {
      spend(step.key.utf8.count + 16)
      guard room >= 0 else { break }
      if case .load(let load) = step.field.source {
        guard let path = path.map({ $0 + [.string(step.key)] }) else {
          preconditionFailure("nobody knows where \(step.key) is")
        }
        begin(load, of: json, Wait(step: step, object: place, member: index, path: path))
        continue
      }
      let inner = step.leadsToLoads ? path.map { $0 + [.string(step.key)] } : nil
      let value = complete(known(step, of: json), as: step.field.type, step.steps, at: inner)
      objects[place].values[index] = value
    }
    return place
  }

  // MARK: The text

  private mutating func spend(_ count: Int) { room -= count }

  /// About how long a value is as text.
  private func size(_ value: JSONValue) -> Int {
    switch value {
    case .null, .bool, .integer: 8
    case .decimal(let number): number.text.count
    case .string(let text): text.utf8.count + 3
    case .array(let elements): elements.reduce(2) { $0 + size($1) }
    case .object(let members): members.reduce(2) { $0 + $1.key.utf8.count + 4 + size($1.value) }
    }
  }

  private func write(_ value: Value, to writer: inout JSONWriter) {
    switch value {
    case .json(let json):
      if let text = json.embedded {
        var own = JSONWriter(capacity: text.utf8.count)
        own.embed(text)
        return writer.raw(own.bytes)
      }
      switch json {
      case .null, .bool, .integer, .decimal, .string: writer.value(json)
      // A text of its own: what is nested in it does not add to what is nested around it.
      case .array, .object: writer.raw(json.compact)
      }
    case .object(let place):
      writer.beginObject()
      for (step, value) in zip(objects[place].steps, objects[place].values) {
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
