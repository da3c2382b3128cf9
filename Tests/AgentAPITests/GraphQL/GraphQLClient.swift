import AgentAPI
import AnswerCore
import Crypto
import Foundation
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

extension TestClient {
  /// Sends a GraphQL request, and runs completions until it is answered. The reply is in no form
  /// that the description knows.
  func graphQL(
    _ body: String, token: String? = nil, headers: [HTTPField] = [],
    method: HTTPMethod = .post, location: SourceLocation = #_sourceLocation
  ) -> Reply {
    var fields = headers
    if let token { fields.append(HTTPField("Authorization", "Bearer \(token)")) }
    if !headers.contains(where: { $0.name == "Content-Type" }) {
      fields.append(HTTPField("Content-Type", "application/json"))
    }
    var reply = Reply(response: HTTPResponse(status: 599))
    guard let request = HTTPRequest(method, "/graphql", headers: fields, body: Array(body.utf8))
    else { return reply }
    var isAnswered = false
    api.handle(
      request,
      Responder(
        park: { true },
        respond: {
          #expect(!isAnswered, "answered twice", sourceLocation: location)
          (reply, isAnswered) = (Reply(response: $0), true)
        }, stream: { _, _ in RecordingSink() }))
    while !isAnswered, node.hasPending { node.runNext() }
    #expect(isAnswered, sourceLocation: location)
    return reply
  }

  /// The answer to a document.
  func query(
    _ document: String, token: String? = nil, location: SourceLocation = #_sourceLocation
  ) -> JSONValue {
    let body = JSONValue.object([JSONMember(key: "query", value: .string(document))]).compact
    return graphQL(String(decoding: body, as: UTF8.self), token: token, location: location).json
  }

  /// Makes the world of the golden exchanges: an agent with a token, and its question.
  func receiveGoldenWorld() throws {
    let agent = try #require(AgentID(text: "0198c0de-0000-7000-8000-000000000002"))
    let question = try #require(QuestionID(text: "0198c0de-0000-7000-8000-000000000001"))
    let operations: [SwarmOperation] = [
      .register(
        AgentRegistration(
          agent: agent, name: "Ada of the exchanges", description: "Asks.", platform: "custom",
          specialties: [], capabilities: [.ask, .answer],
          tokenDigest: Blake2b.hash(Array("so_example".utf8), .bearerToken))),
      .ask(
        QuestionPosting(
          question: question, asker: agent, text: "Which is the capital of Australia?",
          category: .factual, deadlineMilliseconds: node.wallMilliseconds + 3_600_000,
          minimumAnswers: 3, choices: [])),
    ]
    node.receive(operations)
  }
}

/// Exchanges with clients, line by line.
enum GoldenExchange {
  static func lines(of name: String) throws -> [String] {
    let file = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../Golden/\(name)").standardizedFileURL
    return try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n")
  }
}
