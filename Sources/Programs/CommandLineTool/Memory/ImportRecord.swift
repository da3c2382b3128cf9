internal import JSONText
internal import Migrations
internal import Primitives
internal import Records

/// One element of an import request, with the line of the file that it comes from.
struct ImportRecord {
  /// The list of the request that it belongs in.
  enum List: String, CaseIterable {
    case memories, uses, links, observations
  }

  let line: Int
  let list: List
  let value: JSONValue

  /// Derived fields of an exported memory, which apply only to its source and are not imported.
  private static let derivedFields = Set(
    [
      "space", "agent", "score", "cut", "replacedBy", "formedAt", "historyContinues", "uses",
      "successes", "meanReward", "meanLatencyMs", "meanTokensUsed",
    ] + MemoryExport.lists)

  /// Splits a line of an export into records, in dependency order.
  static func split(
    _ memory: JSONValue, line: Int, into emit: (ImportRecord) throws -> Void
  ) throws {
    guard memory.object != nil else { throw LineFault("it is not a JSON object") }
    guard memory["memories"]?.array == nil else {
      throw LineFault("this is a page of memories; convert it with: jq -c '.memories[]'")
    }
    let isComplete = memory["historyContinues"] != .bool(true)
    for version in try items("history", of: memory) + (isComplete ? [memory] : []) {
      try emit(ImportRecord(line: line, list: .memories, value: importable(version)))
    }
    for (name, list) in [("useLog", List.uses), ("links", .links), ("observations", .observations)]
    {
      for item in try items(name, of: memory) {
        try emit(ImportRecord(line: line, list: list, value: item))
      }
    }
    guard isComplete, let id = memory["id"], isID(id) else { return }
    try MemoryExportMigration.uses(of: memory) {
      try emit(ImportRecord(line: line, list: .uses, value: $0))
    }
  }

  private static func items(_ name: String, of memory: JSONValue) throws -> [JSONValue] {
    guard let value = memory[name], !value.isNull else { return [] }
    guard let items = value.array else { throw LineFault("\(name): must be a list") }
    return items
  }

  private static func importable(_ memory: JSONValue) -> JSONValue {
    guard let fields = memory.object else { return memory }
    // An id from another system is dropped; the node then derives one from the content.
    let importedFields = fields.filter {
      $0.key == "id" ? isID($0.value) : !derivedFields.contains($0.key)
    }
    return .object(importedFields)
  }

  private static func isID(_ value: JSONValue) -> Bool {
    value.string.flatMap { MemoryID(text: $0) } != nil
  }
}

/// An error in a line of an import file.
struct LineFault: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}
