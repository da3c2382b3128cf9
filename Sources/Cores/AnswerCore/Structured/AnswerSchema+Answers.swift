package import JSONText

/// The part of an answer that is decided, and the way back from it to a whole value.
extension AnswerSchema {
  /// An answer's position in one vote.
  struct Mark: Hashable {
    enum Option: Hashable {
      case omitted
      case null
      /// An object, a set or a number is there; or a member is in its set.
      case present
      /// The index of an enum value.
      case listed(Int)
    }

    let contest: Int
    let option: Option
  }

  /// An answer as the vote reads it.
  package struct Ballot: Sendable {
    /// The marks of objects. They come first, since an object's free text needs an answer that has
    /// the object.
    fileprivate var objectMarks: [Mark] = []
    fileprivate var fieldMarks: [Mark] = []
    /// The numbers, by contest. Used only for lookup.
    fileprivate(set) var numbers: [Int: JSONValue] = [:]

    var marks: [Mark] { objectMarks + fieldMarks }

    package var stance: Stance { Stance(marks: marks) }
  }

  /// A ballot without its numbers, which is equal for ballots that agree in every vote.
  package struct Stance: Hashable {
    fileprivate let marks: [Mark]
  }

  /// Returns the canonical value of an answer's voted and numeric fields. Defaults are filled in,
  /// an omitted nullable field is `null`, and sets are in the schema's order.
  package func projection(of answer: JSONValue) throws(Fault) -> JSONValue {
    var ballot = Ballot()
    return try root.read(answer.normalized, into: &ballot)?.normalized ?? .null
  }

  /// Reads a stored value; `nil` if it does not fit, as a faulty node can write it.
  package func ballot(of text: String) -> Ballot? {
    var ballot = Ballot()
    // Such an answer supports nothing, whatever its fault.
    guard let value = try? StructuredText.value(of: text),
      (try? root.read(value, into: &ballot)) != nil
    else { return nil }
    return ballot
  }

  /// Whether an answer is correct. Numbers are estimates, so they count only if nothing else votes.
  func matches(_ answer: Ballot, truth: Ballot) -> Bool {
    answer.stance == truth.stance && (hasChoices || answer.numbers == truth.numbers)
  }

  /// Returns an answer with the defaults of the objects that it omits, which may hold free text.
  package func completed(_ answer: JSONValue) -> JSONValue { root.completed(answer) }

  /// Returns a question's whole value: the decided part, with the free text of the answer that
  /// represents it. `content` and `value` are that answer's. It needs no schema, so that offline
  /// verifiers can do the same. An erased answer adds nothing.
  package static func wholeValue(content: String, value: String, decided: String) -> JSONValue? {
    JSONValue(parsing: decided).map {
      overlay(JSONValue(parsing: content), own: JSONValue(parsing: value), with: $0)
    }
  }

  private static func overlay(_ content: JSONValue?, own: JSONValue?, with decided: JSONValue)
    -> JSONValue
  {
    guard let given = content?.object, let voted = decided.object else { return decided }
    let merged = { (key: String) in
      decided[key].map { overlay(content?[key], own: own?[key], with: $0) }
    }
    let kept = given.compactMap { member -> JSONMember? in
      if let value = merged(member.key) { return JSONMember(key: member.key, value: value) }
      // The answer voted for a field that the result omits.
      return own?[member.key] == nil ? member : nil
    }
    return .object(kept + voted.filter { content?[$0.key] == nil })
  }

  static func path(to name: String, below parent: String) -> String {
    parent.isEmpty ? name : "\(parent).\(name)"
  }
}

extension AnswerSchema.Field {
  fileprivate typealias Mark = AnswerSchema.Mark

  /// Whether a normalized value fits.
  func accepts(_ value: JSONValue) -> Bool {
    var ballot = AnswerSchema.Ballot()
    // The fault itself does not matter.
    return (try? read(value, into: &ballot)) != nil
  }

  /// Adds the marks of a normalized value to a ballot. Returns its projection; `nil` if omitted.
  fileprivate func read(_ given: JSONValue?, into ballot: inout AnswerSchema.Ballot)
    throws(AnswerSchema.Fault) -> JSONValue?
  {
    if given == nil, isRequired, fallback == nil { throw fault("is required") }
    guard let value = given ?? fallback ?? (isNullable ? JSONValue.null : nil) else {
      ballot.fieldMarks.append(Mark(contest: contest, option: .omitted))
      return nil
    }
    if value.isNull, isNullable {
      ballot.fieldMarks.append(Mark(contest: contest, option: .null))
      return value
    }
    let presence = Mark(contest: contest, option: .present)
    switch shape {
    case .choice(let options):
      guard let index = options.index(of: value) else {
        throw fault("must be one of \(options.text)")
      }
      ballot.fieldMarks.append(Mark(contest: contest, option: .listed(index)))
      return value
    case .set(let members, let minimum, let maximum):
      let chosen = try indices(of: value, among: members)
      guard minimum <= chosen.count, chosen.count <= maximum else {
        throw fault("has too few or too many different members")
      }
      ballot.fieldMarks.append(presence)
      ballot.fieldMarks += members.list.indices.map {
        Mark(contest: contest + 1 + $0, option: chosen.contains($0) ? .present : .omitted)
      }
      return .array(chosen.sorted().map { members.list[$0] })
    case .number:
      guard RoundedNumber(json: value) != nil else { throw fault("is not a number within range") }
      ballot.fieldMarks.append(presence)
      ballot.numbers[contest] = value
      return value
    case .object(let fields):
      guard value.object != nil else { throw fault("is not an object") }
      ballot.objectMarks.append(presence)
      var members: [JSONMember] = []
      for field in fields where !field.isFree {
        guard let part = try field.read(value[field.name], into: &ballot) else { continue }
        members.append(JSONMember(key: field.name, value: part))
      }
      return .object(members)
    case .free: return nil
    }
  }

  fileprivate func completed(_ value: JSONValue) -> JSONValue {
    guard case .object(let fields) = shape, var members = value.object else { return value }
    for field in fields {
      guard case .object = field.shape, let part = value[field.name] ?? field.fallback else {
        continue
      }
      let member = JSONMember(key: field.name, value: field.completed(part))
      if let index = members.firstIndex(where: { $0.key.utf8.elementsEqual(field.name.utf8) }) {
        members[index] = member
      } else {
        members.append(member)
      }
    }
    return .object(members)
  }

  private func indices(of value: JSONValue, among members: AnswerSchema.Options)
    throws(AnswerSchema.Fault) -> Set<Int>
  {
    guard let items = value.array else { throw fault("is not an array") }
    let indices = items.compactMap(members.index)
    guard indices.count == items.count else { throw fault("may contain only \(members.text)") }
    return Set(indices)
  }

  private func fault(_ detail: String) -> AnswerSchema.Fault {
    AnswerSchema.Fault(path: path, detail: detail)
  }
}
