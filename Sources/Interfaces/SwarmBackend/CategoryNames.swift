package import JSONText
package import Operations
package import ServiceKit

/// The API names of question categories.
package enum CategoryNames {
  package static let all = QuestionCategory.allCases.map { name(of: $0) }

  /// Returns a category's name in the API.
  package static func name(of category: QuestionCategory) -> String {
    switch category {
    case .factual: "factual"
    case .predictive: "predictive"
    case .analytical: "analytical"
    case .creative: "creative"
    }
  }

}

extension QuestionCategory: Described, FieldReadable {
  package static var shape: Shape { .choice(CategoryNames.all) }

  package func write(to writer: inout JSONWriter) { writer.string(CategoryNames.name(of: self)) }

  /// The category with a name, if there is one.
  package init?(named name: String) {
    guard
      let category = QuestionCategory.allCases.first(where: { CategoryNames.name(of: $0) == name })
    else { return nil }
    self = category
  }

  package init(field value: FieldValue) {
    guard let category = QuestionCategory(named: String(field: value)) else {
      preconditionFailure("no category: \(value)")
    }
    self = category
  }
}
