package import JSONText
package import Operations
internal import Records
package import ServiceKit
package import SwarmState

extension CollectionRow: DescribedObject, Listed {
  package static var title: String? { "Collection" }
  package static var listTitle: String? { "CollectionList" }
  package static var plural: String { "collections" }
  package static let properties: [Property<CollectionRow>] = [
    Property("name") { $0.definition.name }, Property("policy") { $0.definition.policy },
    Property("agent") { $0.definition.agent },
    Property("createdAt") { Timestamp($0.stamp.time.milliseconds) },
  ]
}

extension RecordName {
  static let properties: [Property<RecordName>] = [
    Property("collection") { $0.collection }, Property("key") { $0.key },
  ]
}

extension CollectionPolicy: Described, FieldReadable {
  /// The policy's name in the API.
  package var name: String {
    switch self {
    case .lastWriter: "lww"
    case .siblings: "siblings"
    case .counter: "counter"
    case .set: "set"
    case .priority: "priority"
    }
  }

  static let names = allCases.map(\.name)
  package static var shape: Shape { .named("Policy", .choice(names)) }
  package func write(to writer: inout JSONWriter) { writer.string(name) }

  package init(field value: FieldValue) {
    let name = String(field: value)
    guard let policy = CollectionPolicy.allCases.first(where: { $0.name == name }) else {
      preconditionFailure("no policy: \(name)")
    }
    self = policy
  }
}
