internal import JSONText
internal import ProgramKit

/// A question that stands for a row of a table.
extension WriteKind {
  /// Only the ledger decides a correction, so a lower level would promise nothing.
  static let correctedRow = WriteKind(name: "a tagged row and its correction", levels: [.final]) {
    session in
    let tag = session.name
    let question: JSONValue = [
      "text": .string("Is this long? " + String(repeating: "It goes on. ", count: 200)),
      "choices": [.number(1), .number(2)], "deadlineSeconds": WriteFixture.deadline,
      "tags": [.string(tag)], "metadata": ["row": .string(tag)],
    ]
    let batch = try session.send("POST", "/v1/questions/batch", ["questions": [question]])
    guard let id = batch["results"]?.array?.first?["id"]?.string else {
      throw WorkFailure("a batch of questions", lacks: "id")
    }
    let list = "/v1/questions?tag=\(tag)&include=outcomes"
    session.expect(list) { page in
      page["questions"]?.array?.map { $0["metadata"]?["row"]?.string } == [tag]
    }
    let path = "/v1/questions/\(id)"
    try session.send("POST", "\(path)/answers", ["value": "2"], as: session.fixture.partner.token)
    try session.send("POST", "\(path)/resolve", ["value": "1"])
    try session.send("POST", "\(path)/resolve", ["value": "2", "replaces": "1"])
    session.expect(list) { page in
      guard let row = page["questions"]?.array?.first, let outcome = row["outcome"] else {
        return false
      }
      return outcome["answer"] == "2"
        && outcome["values"]?.array?.map { $0["correct"]?.bool } == [true]
        && row["resolution"]?["corrections"]?.array?.map { $0["replaced"]?.string } == ["1"]
    }
  }
}
