internal import Configuration
internal import Platform
internal import Crypto
package import JSONText
internal import Primitives

/// What an agent says of itself to be registered, its token among it: so a repetition is the same
/// registration.
package struct AgentRegistration: Sendable {
  /// What the agent is called.
  package var name: String
  /// What it does.
  package var summary: String
  /// What it runs on.
  package var platform = "custom"
  /// What it may do; with none named, ask and answer.
  package var capabilities: [String] = []
  package var isReadOnly = false
  /// The agent's secret: a new one, unless it has one already.
  package var token = AgentRegistration.freshToken()

  /// Makes an API key of 256 random bits.
  package static func freshToken() -> String { "so_" + Entropy.digest().hexadecimal }

  package init(_ name: String, _ summary: String, _ capabilities: String...) {
    self.name = name
    self.summary = summary
    self.capabilities = capabilities
  }

  /// The same with the token in a file, which is created if it is missing.
  package func keeping(tokenIn path: String) throws -> (registration: Self, isNew: Bool) {
    guard Files.exists(path) else {
      try Files.makeDirectory(Files.parent(of: path), mode: 0o700)
      try Files.create(path, Array("\(token)\n".utf8), mode: 0o600)
      return (self, true)
    }
    var known = self
    known.token = try APIOptions.word(SecretFile.read(path), from: path)
    return (known, false)
  }

  /// The body of the request.
  package var body: JSONValue {
    var members = [
      JSONMember(key: "name", value: .string(name)),
      JSONMember(key: "description", value: .string(summary)),
      JSONMember(key: "platform", value: .string(platform)),
    ]
    if !capabilities.isEmpty {
      members.append(JSONMember(key: "capabilities", value: .strings(capabilities)))
    }
    if isReadOnly { members.append(JSONMember(key: "readOnly", value: .bool(true))) }
    members.append(JSONMember(key: "apiKey", value: .string(token)))
    return .object(members)
  }
}

extension APIClient {
  /// Registers an agent; returns its id once the registration has reached a level.
  package func register(_ agent: AgentRegistration, level: String = "quorum") throws -> String {
    try post("/v1/agents/register?consistency=\(level)", agent.body).id(of: "the registration")
  }
}

extension JSONValue {
  /// The member `id` of an answer, or an error that says what lacks it.
  package func id(of request: String) throws(WorkFailure) -> String {
    guard let id = self["id"]?.string else { throw WorkFailure(request, lacks: "id") }
    return id
  }
}
