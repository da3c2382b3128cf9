internal import JSONText

/// The reader of the subset of JSON Schema that `AnswerSchema` supports.
struct SchemaParser {
  typealias Fault = AnswerSchema.Fault
  private typealias Shape = AnswerSchema.Shape

  /// The most subschemas to visit, and to nest. References can multiply both.
  private static let visitsMax = 2_048
  private static let depthMax = 32

  /// Keywords that relate fields, so that a value assembled from valid answers may violate them.
  private static let relatingKeywords = [
    "if", "not", "contains", "dependencies", "dependentRequired", "dependentSchemas",
    "minProperties", "maxProperties", "patternProperties", "unevaluatedProperties",
    "unevaluatedItems", "$dynamicRef",
  ]

  /// A subschema and the way to it.
  private struct Node {
    var schema: JSONValue
    var path = ""
    var references: [[UInt8]] = []
    var depth = 0

    /// Returns the node without a keyword, and with the keywords of `other` that it lacks.
    func replacing(_ keyword: String, with other: JSONValue) throws(Fault) -> Node {
      guard let added = other.object else { throw fault("has a \(keyword) that is not a schema") }
      let own = (schema.object ?? []).filter { $0.key != keyword }
      let isShared = { (keyword: String) in
        own.contains { $0.key == keyword } && other[keyword] != nil
      }
      if let shared = ["properties", "items", "$ref", "allOf", "anyOf", "oneOf"].first(
        where: isShared)
      {
        throw fault("has \(shared) both in and beside \(keyword): write it once")
      }
      var node = self
      // A lookup finds the first member with a key.
      node.schema = .object(own + added)
      node.depth += 1
      return node
    }

    func child(_ schema: JSONValue, at path: String) -> Node {
      Node(schema: schema, path: path, references: references, depth: depth + 1)
    }

    func fault(_ detail: String) -> Fault { Fault(path: path, detail: detail) }

    /// The values of its enum or constant.
    var listedValues: [JSONValue]? { schema["const"].map { [$0] } ?? schema["enum"]?.array }
  }

  private let document: JSONValue
  private var visitCount = 0
  private var fieldCount = 0
  private var memberCount = 0
  private var optionCount = 0
  private var contestCount = 0

  init(document: JSONValue) { self.document = document }

  mutating func root() throws(Fault) -> AnswerSchema.Field {
    try field("", Node(schema: document), isRequired: true)
  }

  private mutating func field(_ name: String, _ node: Node, isRequired: Bool) throws(Fault)
    -> AnswerSchema.Field
  {
    let branches = try alternatives(of: node)
    var shapes: [Shape] = []
    for branch in branches where !Self.isNull(branch) { shapes.append(try shape(of: branch)) }
    let shape = try Self.union(of: shapes, at: node)
    var field = AnswerSchema.Field(
      name: name, path: node.path, shape: shape,
      isNullable: branches.contains(where: Self.allowsNull),
      isRequired: isRequired, contest: contestCount)
    contestCount += 1
    if case .set(let members, _, _) = shape { contestCount += members.list.count }
    guard !field.isFree else { return field }
    for branch in branches {
      if let keyword = Self.relatingKeywords.first(where: { branch.schema[$0] != nil }) {
        throw node.fault("uses \(keyword), which a vote on each field cannot satisfy: remove it")
      }
    }
    // Generators write defaults that do not fit, such as null for a boolean.
    if let fallback = branches.first?.schema["default"]?.normalized, field.accepts(fallback) {
      field.fallback = fallback
    }
    return field
  }

  /// Resolves references and wrappers, and splits unions into schemas of one type each.
  private mutating func alternatives(of node: Node) throws(Fault) -> [Node] {
    visitCount += 1
    guard visitCount <= Self.visitsMax, node.depth <= Self.depthMax else {
      throw node.fault("is too complex: use fewer levels, references and alternatives")
    }
    let schema = node.schema
    if let reference = schema["$ref"] { return try alternatives(of: following(reference, node)) }
    if let parts = schema["allOf"] {
      guard let part = parts.array?.first, parts.array?.count == 1 else {
        throw node.fault("has an allOf of several schemas: merge them into one")
      }
      return try alternatives(of: node.replacing("allOf", with: part))
    }
    var keyword = schema["anyOf"] == nil ? "oneOf" : "anyOf"
    var branches = schema[keyword]?.array
    if branches == nil, node.listedValues == nil, let types = schema["type"]?.array {
      keyword = "type"
      branches = types.map { ["type": $0] }
    }
    guard let branches else { return [node] }
    var nodes: [Node] = []
    // Zod writes a schema that nothing satisfies for `undefined`.
    for branch in branches where branch != ["not": [:]] {
      nodes += try alternatives(of: node.replacing(keyword, with: branch))
    }
    return nodes
  }

  private func following(_ reference: JSONValue, _ node: Node) throws(Fault) -> Node {
    guard let text = reference.string, let target = document[reference: text] else {
      throw node.fault("has a $ref that names no part of this schema: nothing is fetched")
    }
    guard !node.references.contains(Array(text.utf8)) else {
      throw node.fault("is recursive, so its fields have no end: use a list")
    }
    var followed = try node.replacing("$ref", with: target)
    followed.references.append(Array(text.utf8))
    return followed
  }

  private mutating func shape(of node: Node) throws(Fault) -> Shape {
    if node.listedValues != nil { return .choice(try options(of: [node])) }
    let impliedType = node.schema["properties"] == nil ? nil : "object"
    switch node.schema["type"]?.string ?? impliedType {
    case "boolean": return .choice(AnswerSchema.Options([.bool(true), .bool(false)]))
    case "integer": return .number(isDiscrete: true)
    case "number": return .number(isDiscrete: node.schema["multipleOf"] != nil)
    case "string": return .free
    case "array": return try list(node)
    case "object": return try object(node)
    // open set: a schema can name any type.
    default:
      throw node.fault(
        "needs a type: boolean, integer, number, string, array or object, or an enum")
    }
  }

  private mutating func list(_ node: Node) throws(Fault) -> Shape {
    guard let items = node.schema["items"], items.object != nil, node.schema["prefixItems"] == nil
    else { return .free }
    // The items are not entered, so they may refer to an enclosing schema.
    let branches = try alternatives(of: Node(schema: items, path: node.path, depth: node.depth + 1))
    let isSet = branches.allSatisfy { $0.listedValues != nil && !Self.allowsNull($0) }
    guard isSet, !branches.isEmpty else { return .free }
    let members = try options(of: branches)
    memberCount += members.list.count
    guard memberCount <= AnswerSchema.membersMax else {
      throw node.fault("exceeds the limit of \(AnswerSchema.membersMax) members of all sets")
    }
    return .set(
      members, minimum: node.schema["minItems"]?.fixedPoint(scale: 0) ?? 0,
      maximum: node.schema["maxItems"]?.fixedPoint(scale: 0) ?? .max)
  }

  private mutating func object(_ node: Node) throws(Fault) -> Shape {
    let required = AnswerSchema.Options(node.schema["required"]?.array ?? [])
    var fields: [AnswerSchema.Field] = []
    for property in node.schema["properties"]?.object ?? [] {
      fieldCount += 1
      guard fieldCount <= AnswerSchema.fieldsMax else {
        throw node.fault("exceeds the limit of \(AnswerSchema.fieldsMax) fields at all levels")
      }
      let path = AnswerSchema.path(to: property.key, below: node.path)
      guard path.utf8.count <= AnswerSchema.labelBytesMax else {
        throw node.fault("has a field whose path exceeds \(AnswerSchema.labelBytesMax) bytes")
      }
      let isRequired = required.index(of: .string(property.key)) != nil
      fields.append(
        try field(property.key, node.child(property.value, at: path), isRequired: isRequired))
    }
    return fields.allSatisfy(\.isFree) ? .free : .object(fields)
  }

  /// Returns the listed values other than `null`.
  private mutating func options(of nodes: [Node]) throws(Fault) -> AnswerSchema.Options {
    var values: [JSONValue] = []
    for node in nodes {
      let listed = (node.listedValues ?? []).filter { !$0.isNull }
      optionCount += listed.count
      guard optionCount <= AnswerSchema.optionsMax else {
        throw node.fault("exceeds the limit of \(AnswerSchema.optionsMax) values of all enums")
      }
      guard !listed.isEmpty, listed.allSatisfy({ $0.depth == 0 }) else {
        throw node.fault("needs an enum of strings, numbers or booleans")
      }
      guard listed.allSatisfy({ $0.compact.count <= AnswerSchema.labelBytesMax }) else {
        throw node.fault("has an enum value of more than \(AnswerSchema.labelBytesMax) bytes")
      }
      values += listed.map(\.normalized)
    }
    return AnswerSchema.Options(values)
  }

  private static func union(of shapes: [Shape], at node: Node) throws(Fault) -> Shape {
    var union = shapes.first ?? .free
    for shape in shapes.dropFirst() {
      switch (union, shape) {
      case (.free, .free): break
      case (.choice(let ours), .choice(let theirs)):
        union = .choice(AnswerSchema.Options(ours.list + theirs.list))
      // The alternatives may leave gaps.
      case (.number, .number): union = .number(isDiscrete: true)
      case (.choice, _), (.set, _), (.number, _), (.object, _), (.free, _):
        throw node.fault(
          "has alternatives that cannot be decided alike: give it one type, which may be nullable")
      }
    }
    return union
  }

  private static func isNull(_ node: Node) -> Bool {
    node.listedValues.map { $0 == [.null] } ?? (node.schema["type"] == "null")
  }

  private static func allowsNull(_ node: Node) -> Bool {
    let listsNull = node.listedValues?.contains(.null) ?? false
    return listsNull || isNull(node) || node.schema["nullable"] == .bool(true)
  }
}
