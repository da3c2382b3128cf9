import Configuration
import SwarmRuntime
import Testing

struct EmbeddingTests {
  private func body(_ vectors: [String]) -> [UInt8] {
    let entries = vectors.enumerated().map { #"{"index":\#($0),"embedding":[\#($1)]}"# }
    return Array(#"{"data":[\#(entries.joined(separator: ","))]}"#.utf8)
  }

  @Test func `numbers parse at any precision`() throws {
    let short = try EmbeddingReply.vectors(body(["0.5,-0.25,1e-1"]), count: 1)
    let long = try EmbeddingReply.vectors(
      body(["0.50000000000000001,-0.2500000000000000001,0.10000000149011612"]), count: 1)
    #expect(short == long && short.vectors[0].count == 384 && short.dimensions == 3)
    #expect(short.vectors[0][0] > 0 && short.vectors[0][1] < 0)
  }

  @Test func `a non-numeric vector or a wrong vector count is rejected`() {
    for vector in [#""a""#, "0.5,null", "1e999"] {
      #expect(throws: EmbeddingFault.self) { try EmbeddingReply.vectors(body([vector]), count: 1) }
    }
    #expect(throws: EmbeddingFault.self) { try EmbeddingReply.vectors(body(["0.5"]), count: 2) }
  }

  @Test func `an overlong text is truncated, and a rejected one affects no other`() throws {
    let texts = ["short", String(repeating: "x", count: 1_000), "poison", "last"]
    let batch = try EmbeddingClient.embed(texts) { texts throws(EmbeddingFault) in
      if texts.contains("poison") { throw EmbeddingFault(reason: "poisoned", status: 503) }
      if texts.contains(where: { $0.count > 300 }) { throw EmbeddingFault(reason: "", status: 500) }
      return (texts.map { [Int8($0.count / 2)] }, 1)
    }
    #expect(batch.vectors == [[2], [125], nil, [2]] && batch.refusal == "poisoned")
  }

  @Test(arguments: [(429, 1), (503, 2), (401, 2)])
  func `a failing server is not retried for each text`(status: Int, requests: Int) {
    var count = 0
    #expect(throws: EmbeddingFault.self) {
      try EmbeddingClient.embed(["a", "b", "c"]) { _ throws(EmbeddingFault) in
        count += 1
        throw EmbeddingFault(reason: "", status: status)
      }
    }
    #expect(count == requests)
  }

  @Test(arguments: ["h:1", "http://h:1/", "http://h:1/v1", "http://h:1/v1/", "h:1/v1/embeddings"])
  func `common URL forms resolve to the embeddings endpoint`(url: String) {
    #expect(EmbeddingSettings(url: url, model: "m").endpoints.first == "http://h:1/v1/embeddings")
    let endpoint = EmbeddingSettings(url: url + "?version=2", model: "m").endpoints.first
    #expect(endpoint == "http://h:1/v1/embeddings?version=2")
  }

  @Test func `a server with a batch limit of ten gets few requests`() throws {
    var count = 0
    let batch = try EmbeddingClient.embed((0..<32).map(String.init)) {
      texts throws(EmbeddingFault) in
      count += 1
      guard texts.count <= 10 else { throw EmbeddingFault(reason: "", status: 400) }
      return (texts.map { [Int8($0) ?? -1] }, 1)
    }
    #expect(batch.vectors == (0..<32).map { [$0] } && count == 8)
  }
}
