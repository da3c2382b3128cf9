package import HTTPClient
package import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// A model behind a server, and how one agent asks it.
package struct ChatModel: Sendable {
  /// What agents share when it fails.
  package struct Source: Hashable, Sendable {
    /// Where it is.
    package let address: ChatAddress
    /// What the server calls it.
    package let model: String
    /// The secret that the server wants to see, if any.
    package let key: String?

    package init(address: ChatAddress, model: String, key: String? = nil) {
      self.address = address
      self.model = model
      self.key = key
    }
  }

  /// Where the model is.
  package let source: Source
  /// How much chance there is in its replies; the server's choice when it is missing.
  package var temperature: JSONValue?
  /// What it is told before every question.
  package var instructions: String?
  /// Further members of the request, as its server knows them.
  package var options: [JSONMember] = []
  /// How long one reply may take.
  package var timeoutMilliseconds = 120_000
  /// How long one reply may be, thoughts included.
  package var replyBytesMax = 1 << 20
  /// What stands between this host and the server.
  package var proxies = HTTPProxies.none
  /// The certificates to trust in place of the system's.
  package var certificateAuthorityPath: String?
  /// The header that carries the bare key, in place of `Authorization`.
  package var keyHeader: String?
  /// The agent's daily limits.
  package var budget: ModelBudget?
  /// The deviations that the server has asked for, shared by all copies.
  let dialect = Monitor(ServerDialect())

  /// Members of the request that are not for options.
  package static let ownMembers = ["model", "messages", "stream", "temperature"]

  package init(_ source: Source) { self.source = source }

  /// A connection for one thread; requests end when `isCancelled` says so.
  package func connection(isCancelled: @escaping @Sendable () -> Bool) -> HTTPConnection {
    HTTPConnection(
      responseBytesMax: replyBytesMax, certificateAuthorityPath: certificateAuthorityPath,
      proxies: proxies, isCancelled: isCancelled)
  }

  /// Asks a question, or for the agent's move in its debate; `notes` join the system prompt.
  package func ask(
    _ question: AskedQuestion, notes: String? = nil, over connection: HTTPConnection,
    timeoutMilliseconds: Int
  ) throws(ModelFault) -> ModelAgent.Move {
    var request = question.debate?.request(question) ?? ChatPrompt.answer(question)
    request.instruct(notes)
    return try ModelSession(self, over: connection, timeoutMilliseconds: timeoutMilliseconds).ask(
      request
    ) { reply throws(ModelFault) in
      let answer = try ReplyReader(question).read(reply.text, isCutOff: reply.isCutOff)
      let first = [ModelAgent.Write(list: "answers", body: answer.body)]
      return ModelAgent.Move(
        answer: answer, writes: question.debate?.writes(answer, reply) ?? first)
    }
  }

  var headers: [HTTPField] {
    let common = [
      HTTPField("Content-Type", "application/json"),
      HTTPField("User-Agent", "\(ThisProgram.name)/\(ThisProgram.version)"),
    ]
    guard let key = source.key else { return common }
    return common + [
      keyHeader.map { HTTPField($0, key) } ?? HTTPField("Authorization", "Bearer \(key)")
    ]
  }

}
