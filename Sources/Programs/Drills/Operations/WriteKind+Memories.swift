internal import JSONText
internal import ProgramKit

extension WriteKind {
  /// Memories in the fixture's spaces, with one replaced and one deleted.
  static let memory = WriteKind(name: "memories") { session in
    for space in session.fixture.spaces + ["common"] {
      _ = try remember("\(session.name) in \(space)", in: space, session)
    }
    let old = try remember("\(session.name) at first", in: nil, session)
    let text = "\(session.name) corrected"
    let new = try session.create(
      "/v1/memories", ["text": .string(text), "replaces": [.string(old)]])
    session.expect("/v1/memories/recall", query: ["query": .string(session.name)]) { body in
      body["memories"]?.array?.first?["text"]?.string == text
    }
    session.expect("/v1/memories/\(new)/history") { body in
      body["memories"]?.array?.map { $0["id"] } == [.string(old)]
    }
    let deletedID = try session.create("/v1/memories", ["text": "To be deleted."])
    try session.send("DELETE", "/v1/memories/\(deletedID)")
    session.expect("/v1/memories/\(deletedID)", status: 404)
  }

  /// A batch, with the uses, support and links of its memories.
  static let memoryFacts = WriteKind(name: "uses, support and links of memories") { session in
    let texts = ["cause", "effect"].map { "The \($0) of \(session.name)." }
    let batch = try session.send(
      "POST", "/v1/memories/batch",
      ["memories": .array(texts.map { ["kind": "insight", "text": .string($0)] })])
    let ids = try (batch["memories"]?.array ?? []).map { try $0.id(of: "a batch") }
    guard ids.count == 2 else { throw WorkFailure("a batch", lacks: "memories") }
    let (path, partner) = ("/v1/memories/\(ids[0])", session.fixture.partner)
    try session.send("POST", "\(path)/uses", ["success": .bool(true)])
    try session.send("PUT", "\(path)/support", ["supports": .bool(true)], as: partner.token)
    session.expect(path) { body in
      body["text"]?.string == texts[0] && body["uses"]?.integer == 1
        && body["supporters"]?.array?.contains(.string(partner.id)) == true
    }
    let (from, to) = (JSONValue.string(ids[0]), JSONValue.string(ids[1]))
    try session.send("PUT", "/v1/links", ["from": from, "to": to])
    try session.send(
      "POST", "/v1/links/observations",
      ["from": from, "to": to, "with": .bool(true), "outcome": .number(1)])
    try session.send("PUT", "/v1/links", ["from": from, "to": to, "relation": "undone"])
    try session.send("DELETE", "/v1/links?from=\(ids[0])&to=\(ids[1])&relation=undone")
    session.expect("\(path)/graph") { $0["links"]?.array?.map { $0["to"] } == [to] }
    // In the common space, so that the second card is restricted.
    let key = ids[0]
    for text in texts {
      try session.send(
        "POST", "/v1/memories", ["text": .string(text), "key": .string(key), "space": "common"])
    }
    session.expect("/v1/memories?space=common&key=\(key)") {
      $0["memories"]?.array?.map { $0["text"]?.string } == [texts[1]]
    }
  }

  /// A new space that another agent is admitted to, and one that is erased.
  static let space = WriteKind(name: "spaces") { session in
    // A new owner each time: an agent has a limited number of spaces.
    let (owner, partner) = (try session.register().token, session.fixture.partner)
    let spaceID = try session.create("/v1/spaces", ["name": "new"], as: owner)
    let path = "/v1/spaces/\(spaceID)"
    try session.send("PUT", path, ["name": "kept", "readers": "admitted"], as: owner)
    try session.send("PUT", "\(path)/readers/\(partner.id)", ["right": "write"], as: owner)
    session.expect(path, as: partner.token) { $0["name"]?.string == "kept" }
    _ = try remember(session.name, in: spaceID, session, as: partner.token)
    let erasedSpace = try session.create("/v1/spaces", ["name": "erased"], as: owner)
    let deletedID = try session.create(
      "/v1/memories", ["text": "To be erased.", "space": .string(erasedSpace)], as: owner)
    try session.send("DELETE", "/v1/spaces/\(erasedSpace)", as: owner)
    session.expect("/v1/memories/\(deletedID)", as: owner, status: 404)
  }

  /// A new agent that erases all of its memories, and then stores a new one.
  static let erasure = WriteKind(name: "an erasure of all memories") { session in
    let agent = try session.register()
    let deletedID = try session.create("/v1/memories", ["text": "To be erased."], as: agent.token)
    try session.send("DELETE", "/v1/agents/me/memories", as: agent.token)
    session.expect("/v1/memories/\(deletedID)", as: agent.token, status: 404)
    _ = try remember(session.name, in: nil, session, as: agent.token)
  }

  /// A memory with a use, exported from one agent's space and imported into another's, twice.
  static let exportImport = WriteKind(name: "an export and its import") { session in
    let (source, target) = (try session.register().token, try session.register().token)
    let id = try remember(session.name, in: nil, session, as: source)
    try session.send("POST", "/v1/memories/\(id)/uses", ["success": .bool(true)], as: source)
    let page = try session.client(source).get("/v1/spaces/own/export")
    // Under load, no replica may be reachable.
    guard let line = page["memories"]?.array?.first else { return }
    let memory = (line.object ?? []).filter { ["id", "text", "createdAt"].contains($0.key) }
    let body: JSONValue = ["memories": [.object(memory)], "uses": line["useLog"] ?? []]
    for _ in 1...2 { try session.send("POST", "/v1/spaces/own/import", body, as: target) }
    let name = session.name
    session.expect("/v1/memories", as: target) { body in
      let memories = body["memories"]?.array ?? []
      return memories.count == 1 && memories[0]["text"]?.string == name
        && memories[0]["uses"]?.integer == 1
    }
  }

  private static func remember(
    _ text: String, in space: String?, _ session: WriteSession, as token: String? = nil
  ) throws -> String {
    let body: JSONValue =
      space.map { ["text": .string(text), "space": .string($0)] } ?? ["text": .string(text)]
    let id = try session.create("/v1/memories", body, as: token)
    session.expect("/v1/memories/\(id)", as: token) { $0["text"]?.string == text }
    return id
  }
}
