package import HTTPClient
package import JSONText
internal import Platform
internal import Primitives
package import ProgramKit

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

  /// Members of the request that are not for options.
  package static let ownMembers = ["model", "messages", "stream", "temperature"]

  package init(_ source: Source) { self.source = source }

  /// A connection for one thread; requests end when `isCancelled` says so.
  package func connection(isCancelled: @escaping @Sendable () -> Bool) -> HTTPConnection {
    HTTPConnection(
      responseBytesMax: replyBytesMax, certificateAuthorityPath: certificateAuthorityPath,
      proxies: proxies, isCancelled: isCancelled)
  }

  /// Asks a question and waits for the answer, `timeoutMilliseconds` at most.
  package func ask(
    _ question: AskedQuestion, over connection: HTTPConnection, timeoutMilliseconds: Int
  ) throws(ModelFault) -> ProgramAnswer {
    let now = SystemClock.wallMilliseconds
    let day = CalendarTime.text(milliseconds: now).prefix { $0 != "T" }
    let response: HTTPClientResponse
    do throws(HTTPClientError) {
      response = try connection.send(
        method: "POST", url: source.address.description, headers: headers,
        body: request(question, day: String(day)).compact,
        timeoutMilliseconds: timeoutMilliseconds)
    } catch {
      throw .unreached(error.reason, message: error.message)
    }
    guard (200..<300).contains(response.status) else {
      throw fault(response, now: Int(now))
    }
    let completion = try ChatCompletion(response.body)
    return try ReplyReader(question).read(completion.text, isCutOff: completion.isCutOff)
  }

  /// The body of a request.
  package func request(_ question: AskedQuestion, day: String) -> JSONValue {
    var members = [
      JSONMember(key: "model", value: .string(source.model)),
      JSONMember(
        key: "messages",
        value: .array(ChatPrompt.messages(question, instructions: instructions, day: day))),
      JSONMember(key: "stream", value: .bool(false)),
    ]
    if let temperature { members.append(JSONMember(key: "temperature", value: temperature)) }
    return .object(members + options)
  }

  private var headers: [HTTPField] {
    let common = [
      HTTPField("Content-Type", "application/json"),
      HTTPField("User-Agent", "\(ThisProgram.name)/\(ThisProgram.version)"),
    ]
    return common + (source.key.map { [HTTPField("Authorization", "Bearer \($0)")] } ?? [])
  }

  private func fault(_ response: HTTPClientResponse, now: Int) -> ModelFault {
    var message = ServerMessage.text(response.body)
    if (300..<400).contains(response.status), let place = response.header("Location") {
      message = "redirected to \(ServerMessage.line(place)); use that URL"
    } else if response.status == 401, source.key == nil {
      message += " (no API key was sent: pass --key-file or --key-variable)"
    }
    // A server that repeats the key must not have it printed.
    if let key = source.key, key.count >= 8 { message = message.replacing(key, with: "…") }
    return .refused(
      status: response.status, message: message,
      retryMilliseconds: response.header("Retry-After").flatMap {
        RetryAfter.milliseconds($0, now: now)
      })
  }
}
