internal import AnswerCore
internal import JSONSchema
internal import JSONText
internal import Operations
internal import ServiceKit
internal import SwarmState

/// The checks of schemas and structured values when a node accepts them. `AnswerSchema` knows what
/// the vote needs; `SchemaCheck` enforces every other keyword.
enum StructuredAnswers {
  /// Checks the schema of a new question, and returns its text for the operation.
  static func schemaText(of schema: JSONValue) throws(APIProblem) -> String {
    let text = try operationText(
      of: schema, bytesMax: OperationLimits.schemaBytes.upperBound, field: "schema")
    try check(schema: text)
    return text
  }

  /// Checks the schema of a question.
  static func check(schema text: String) throws(APIProblem) {
    let schema = try parsed(text, depthMax: JSONLimits.schemaDepth, field: "schema")
    do throws(AnswerSchema.Fault) {
      _ = try AnswerSchema(schema)
    } catch {
      throw APIProblem(field: "schema", rule: "schema", error.text)
    }
    if let obstacle = SchemaCheck(schema, isStrict: true).unsupportedPart() {
      throw APIProblem(field: "schema", rule: "schema", "cannot be checked: \(obstacle)")
    }
  }

  fileprivate static func parsed(_ text: String, depthMax: Int, field: String) throws(APIProblem)
    -> JSONValue
  {
    var limits = JSONLimits.request
    limits.depth = depthMax
    do throws(JSONError) {
      return try JSONValue.parse(Array(text.utf8), limits: limits)
    } catch {
      throw APIProblem(field: field, rule: "type", "is not valid JSON: \(error)")
    }
  }

  /// Returns compact JSON without the control characters that operations exclude.
  fileprivate static func operationText(of json: JSONValue, bytesMax: Int, field: String)
    throws(APIProblem) -> String
  {
    var text = ""
    for scalar in json.compactText.unicodeScalars {
      if (0x7f...0x9f).contains(scalar.value) {
        text += "\\u00" + String(scalar.value, radix: 16)
      } else {
        text.unicodeScalars.append(scalar)
      }
    }
    guard text.utf8.count <= bytesMax else {
      throw APIProblem(
        field: field, rule: "maxLength",
        "has \(text.utf8.count) bytes as compact JSON, but the limit is \(bytesMax)")
    }
    return text
  }
}

extension QuestionSummary {
  /// Checks an answer, a revision or a ground truth against the question's schema. A string is read
  /// as JSON text. Returns what is compared, and the whole JSON.
  func structuredAnswer(_ given: JSONValue, field: String) throws(APIProblem)
    -> (value: String, content: String)
  {
    guard let terms, let document = JSONValue(parsing: terms.schema),
      let schema = AnswerSchema(text: terms.schema)
    else {
      throw APIProblem(field: field, rule: "schema", "cannot fit: the question has no valid schema")
    }
    let text = { (json: JSONValue) throws(APIProblem) in
      try StructuredAnswers.operationText(
        of: json, bytesMax: OperationLimits.structuredBytesMax, field: field)
    }
    let answer = try StructuredAnswers.parsed(
      given.string ?? given.compactText, depthMax: JSONLimits.valueDepth, field: field)
    // Its size bounds the cost of the checks.
    _ = try text(answer)
    let projection: JSONValue
    do throws(AnswerSchema.Fault) {
      projection = try schema.projection(of: answer)
    } catch {
      throw APIProblem(field: field, rule: "schema", error.text)
    }
    var check = SchemaCheck(document, isStrict: true)
    check.acceptsLocalTimes = true
    // An undeclared field could qualify the answer, and would reach the value without a vote.
    check.closesObjects = true
    if let violation = check.violation(by: answer) {
      throw APIProblem(field: field, rule: "schema", violation)
    }
    let content = try text(schema.completed(answer))
    return (
      try text(terms.form.isByField ? projection : answer.normalized),
      content.paddedScalars(to: OperationLimits.content.lowerBound)
    )
  }
}
