/// Parameters or response fields that occur together, and that the reference lists once.
struct FieldGroup {
  /// A title, and the names of the fields.
  typealias Outline = (title: String, names: [String])

  /// The groups of parameters. A field belongs to the first group that matches.
  static let ofParameters: [Outline] = [
    (everyEndpoint, ["X-Position"]),
    ("Write parameters", ["consistency", "timeout", "Idempotency-Key", "X-Consistency"]),
    ("Read parameters", ["consistency", "X-Consistency"]),
    ("Command parameters", ["timeout", "Idempotency-Key"]),
    ("Control read parameters", ["consistency", "timeout"]),
    ("Page parameters", ["limit", "cursor"]),
    ("Stream parameters", ["after", "Last-Event-ID"]),
  ]

  /// The groups of response fields.
  static let ofResponses: [Outline] = [
    ("Write fields", ["replayed", "operations", "receipts", "consistency", "position"]),
    ("Command fields", ["revision", "consistency", "position"]),
    ("Control read fields", ["revision", "consistency", "staleMilliseconds", "leader"]),
    ("Phase fields", ["phase", "round", "endsAt"]),
    (
      "Question terms",
      [
        "type", "unit", "tolerance", "mode", "rounds", "reward", "forfeit", "closeAfterAnswers",
        "limitNewcomers", "delegates",
      ]
    ),
  ]

  private static let everyEndpoint = "Every endpoint under /v1"

  let title: String
  let fields: [ReferenceField]

  /// Whether the title says where the group applies, so that endpoints need not name it.
  var isImplied: Bool { title == FieldGroup.everyEndpoint }

  var link: String { MarkdownPage.link(title, text: title.lowercased()) }

  /// Defines each group by the most frequent variant of its fields, if that occurs more than once.
  /// Fields that differ from that variant, even only in a default, are listed separately.
  static func find(_ outlines: [Outline], in lists: [[ReferenceField]]) -> [FieldGroup] {
    var groups: [FieldGroup] = []
    for (title, names) in outlines {
      let forms = lists.map { list in
        let rest = split(list, by: groups).rest
        return names.compactMap { name in rest.first { $0.name == name } }
      }.filter { $0.count == names.count }
      let counts = forms.map { form in forms.count { $0 == form } }
      if let maximum = counts.max(), maximum > 1, let index = counts.firstIndex(of: maximum) {
        groups.append(FieldGroup(title: title, fields: forms[index]))
      }
    }
    return groups
  }

  /// The groups that a list contains in full, and its other fields.
  static func split(
    _ fields: [ReferenceField], by groups: [FieldGroup]
  ) -> (groups: [FieldGroup], rest: [ReferenceField]) {
    var matches: [FieldGroup] = []
    var rest = fields
    for group in groups where group.fields.allSatisfy(rest.contains) {
      matches.append(group)
      rest.removeAll(where: group.fields.contains)
    }
    return (matches, rest)
  }
}
