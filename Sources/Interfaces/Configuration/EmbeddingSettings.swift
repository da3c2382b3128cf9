internal import JSONText

/// What stands under `embeddings` in `node.json`: a server whose model says what texts mean, beside
/// the table that every node has. It speaks OpenAI's form.
package struct EmbeddingSettings: Hashable, Sendable {
  /// The server, as `ModelAddress` reads it.
  package var url: String
  /// The model's name; all nodes must name the same one.
  package var model: String
  /// The file of the server's key; seen from the node's directory.
  package var keyFile: String?
  /// The number of dimensions to request from a model that can shorten its vectors.
  package var dimensions: Int?
  /// The prefixes of queries and memories, for models that were trained with them.
  package var queryPrefix = ""
  /// See `queryPrefix`.
  package var documentPrefix = ""

  /// The URLs to ask, the likelier first. Programs before 0.8 took any URL with a scheme.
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

  init(_ given: JSONFields) throws {
    var fields = given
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
    var members = [
      JSONMember(key: "url", value: .string(url)), JSONMember(key: "model", value: .string(model)),
    ]
    if let keyFile { members.append(JSONMember(key: "keyFile", value: .string(keyFile))) }
    if let dimensions { members.append(JSONMember(key: "dimensions", value: .number(dimensions))) }
    for (key, prefix) in [("queryPrefix", queryPrefix), ("documentPrefix", documentPrefix)]
    where !prefix.isEmpty {
      members.append(JSONMember(key: key, value: .string(prefix)))
    }
    return .object(members)
  }
}
