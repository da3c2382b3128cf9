internal import JSONText

/// The `embeddings` object of `node.json`: an OpenAI-compatible embedding server, used in addition
/// to the built-in static embeddings.
package struct EmbeddingSettings: Hashable, Sendable {
  /// The server's address, in a form that `ModelAddress` parses.
  package var url: String
  /// The model's name, which must be the same on all nodes.
  package var model: String
  /// The API key file, relative to the node's directory.
  package var keyFile: String?
  /// The number of dimensions to request from a model that can shorten its vectors.
  package var dimensions: Int?
  /// The prefixes of queries and memories, for models that were trained with them.
  package var queryPrefix = ""
  /// See `queryPrefix`.
  package var documentPrefix = ""

  /// The URLs to try, most likely first. Any HTTP or HTTPS URL yields at least one.
  package var endpoints: [String] {
    guard let address = ModelAddress(url, endpoint: "/embeddings") else {
      return url.hasPrefix("http://") || url.hasPrefix("https://") ? ["\(url)/embeddings"] : []
    }
    return [address.url, address.unversionedURL].compactMap(\.self)
  }

  package init(url: String, model: String) {
    self.url = url
    self.model = model
  }

  init(_ object: JSONFields) throws {
    var fields = object
    url = try fields.text("url")
    model = try fields.text("model")
    guard !endpoints.isEmpty, url.utf8.count < 2_048,
      url.trimmed.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
    else { throw fields.refusal("url", url, ModelAddress.expectation) }
    guard (1...100).contains(model.utf8.count) else {
      throw fields.refusal("model", model, "expected a model name")
    }
    keyFile = try NodeSettings.file("keyFile", &fields)
    dimensions = try fields.optionalInteger("dimensions", in: 1...16_384)
    queryPrefix = try fields.optionalText("queryPrefix") ?? ""
    documentPrefix = try fields.optionalText("documentPrefix") ?? ""
    try fields.expectNoMore()
  }

  var json: JSONValue {
    var fields = [
      JSONMember(key: "url", value: .string(url)), JSONMember(key: "model", value: .string(model)),
    ]
    if let keyFile { fields.append(JSONMember(key: "keyFile", value: .string(keyFile))) }
    if let dimensions { fields.append(JSONMember(key: "dimensions", value: .number(dimensions))) }
    for (key, prefix) in [("queryPrefix", queryPrefix), ("documentPrefix", documentPrefix)]
    where !prefix.isEmpty {
      fields.append(JSONMember(key: key, value: .string(prefix)))
    }
    return .object(fields)
  }
}
