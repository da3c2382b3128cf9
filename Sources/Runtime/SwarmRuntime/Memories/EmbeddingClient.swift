internal import Configuration
internal import HTTPClient
internal import JSONText
internal import Platform
internal import Primitives

/// Requests to an embedding server, over one connection. Used by one thread.
package final class EmbeddingClient {
  /// The vectors of a batch of texts; `nil` for each text that the server rejects.
  package struct Batch: Sendable {
    /// In the order of the texts.
    package var vectors: [[Int8]?] = []
    /// The dimension of the server's vectors; 0 if it has returned none.
    package var dimensions = 0
    /// The reason why the last rejected text has no vector.
    package var refusal: String?
  }

  /// Sends one request, and returns a vector for each text and their original dimension.
  package typealias Send = ([String]) throws(EmbeddingFault) -> (vectors: [[Int8]], dimensions: Int)

  /// The maximum number of characters sent per text; most models accept fewer.
  private static let lengthMax = 8_000
  /// A text that the server rejects is halved down to this length.
  private static let lengthMin = 64
  /// Statuses with which servers reject a text for its length.
  private static let lengthStatuses: Set = [400, 413, 422, 500]

  private let settings: EmbeddingSettings
  private let connection: HTTPConnection
  private var headers = [HTTPField("Content-Type", "application/json")]
  private var endpoints: [String]

  init(_ settings: EmbeddingSettings, key: String?, isCancelled: @escaping @Sendable () -> Bool) {
    (self.settings, endpoints) = (settings, settings.endpoints)
    connection = HTTPConnection(
      responseBytesMax: 16 << 20, proxies: HTTPProxies { System.processes.variable($0) },
      isCancelled: isCancelled)
    if let key { headers.append(HTTPField("Authorization", "Bearer \(key)")) }
  }

  /// Embeds texts, isolating the ones that fail. After a failed request, a probe checks the server:
  /// if it is down, this throws; if it only rejected a text or the batch size, the request is
  /// split.
  package static func embed(_ texts: [String], by send: Send) throws(EmbeddingFault) -> Batch {
    let texts = texts.map { String($0.unicodeScalars.prefix(lengthMax)) }
    do {
      let reply = try send(texts)
      return Batch(vectors: reply.vectors, dimensions: reply.dimensions)
    } catch {
      guard error.status != 429 else { throw error }
    }
    var batch = Batch(dimensions: try send(["probe"]).dimensions)
    var parts = [texts[(texts.count / 2)...], texts[..<(texts.count / 2)]].filter { !$0.isEmpty }
    while let part = parts.popLast() {
      do throws(EmbeddingFault) {
        let reply =
          try part.count == 1 ? sendTruncating(part[part.startIndex], by: send) : send(Array(part))
        batch.vectors += reply.vectors.map { reply.dimensions == batch.dimensions ? $0 : nil }
      } catch {
        // The server may have gone down meanwhile.
        if !lengthStatuses.contains(error.status ?? 0) || part.count == 1 {
          _ = try send(["probe"])
        }
        if part.count > 1 {
          parts += [part.dropFirst(part.count / 2), part.prefix(part.count / 2)]
        } else {
          batch.vectors.append(nil)
          batch.refusal = error.reason
        }
      }
    }
    return batch
  }

  private static func sendTruncating(
    _ text: String, by send: Send
  ) throws(EmbeddingFault) -> (vectors: [[Int8]], dimensions: Int) {
    do {
      return try send([text])
    } catch {
      let half = text.unicodeScalars.count / 2
      guard half >= lengthMin, lengthStatuses.contains(error.status ?? 0) else { throw error }
      return try sendTruncating(String(text.unicodeScalars.prefix(half)), by: send)
    }
  }

  /// Sends one request.
  func send(
    _ texts: [String], timeoutMilliseconds: Int
  ) throws(EmbeddingFault) -> (vectors: [[Int8]], dimensions: Int) {
    let fields: [(String, JSONValue?)] = [
      ("model", .string(settings.model)), ("input", .strings(texts)), ("encoding_format", "float"),
      ("dimensions", settings.dimensions.map { .number($0) }),
    ]
    let body = JSONValue.object(
      fields.compactMap { key, value in value.map { JSONMember(key: key, value: $0) } })
    do {
      let response = try post(body.compact, timeoutMilliseconds)
      guard response.status == 200 else {
        throw EmbeddingFault(response, hasKey: settings.keyFile != nil)
      }
      return try EmbeddingReply.vectors(response.body, count: texts.count)
    } catch let error as HTTPClientError {
      // Without the URL, whose query may hold a key.
      throw EmbeddingFault(reason: error.message)
    } catch {
      throw error as? EmbeddingFault
        ?? EmbeddingFault(reason: "the response is not valid JSON: \(error)")
    }
  }

  private func post(_ body: [UInt8], _ timeout: Int) throws -> HTTPClientResponse {
    func post(to url: String) throws -> HTTPClientResponse {
      try connection.send(
        method: "POST", url: url, headers: headers, body: body, timeoutMilliseconds: timeout)
    }
    let response = try post(to: endpoints[0])
    guard response.status == 404, endpoints.count > 1 else { return response }
    let fallback = try post(to: endpoints[1])
    guard fallback.status == 200 else { return response }
    endpoints.reverse()
    return fallback
  }
}

extension EmbeddingFault {
  /// The fault of a response, with the server's own message.
  fileprivate init(_ response: HTTPClientResponse, hasKey: Bool) {
    // A proxy's error page adds nothing to its status.
    let body = try? JSONValue.parse(response.body)
    let error = body?["error"] ?? body?["detail"] ?? body
    let message = (error?["message"] ?? error)?.string.map { ": \($0.prefix(200))" } ?? ""
    let lacksKey = response.status == 401 && !hasKey
    let advice = lacksKey ? " (no API key was sent: set embeddings.keyFile in node.json)" : ""
    self.init(
      reason: "status \(response.status)\(message)\(advice)", status: response.status,
      retryAfterSeconds: response.header("Retry-After").flatMap { UInt64($0) })
  }
}
