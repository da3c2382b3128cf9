import HTTPServer
import JSONText
import Records
import SwarmQueries
import Testing

/// Caching of query results until the rows change.
struct RowCacheTests {
  private let queries = [RowQuery("SELECT text FROM question WHERE question = ?", [.integer(1)])]
  private let rows: [RowSet] = [[[.text("Why?")]]]

  @Test func `an in-flight write batch invalidates earlier reads`() {
    var cache = RowCache()
    let before = cache.generation
    cache.insert(rows, for: queries, readIn: before)
    #expect(cache.rows(for: queries) == rows)
    #expect(cache.rows(for: [RowQuery(queries[0].sql, [.integer(2)])]) == nil)
    cache.invalidate()
    #expect(cache.rows(for: queries) == nil)
    // A concurrent read may have run before or after the commit.
    #expect(cache.generation == nil)
    cache.insert(rows, for: queries, readIn: before)
    cache.insert(rows, for: queries, readIn: cache.generation)
    #expect(cache.rows(for: queries) == nil)
    cache.resume()
    cache.insert(rows, for: queries, readIn: before)
    #expect(cache.rows(for: queries) == nil)
    cache.insert(rows, for: queries, readIn: cache.generation)
    #expect(cache.rows(for: queries) == rows)
  }

  @Test func `the cache stays within its size limits`() {
    var cache = RowCache()
    func insert(_ number: Int64, _ byteCount: Int) -> Bool {
      let query = [RowQuery("SELECT ?", [.integer(number)])]
      let text = String(repeating: "a", count: byteCount)
      cache.insert([[[.text(text)]]], for: query, readIn: cache.generation)
      return cache.rows(for: query) != nil
    }
    #expect(!insert(0, 1 << 20))
    for number in 1...5 { #expect(insert(Int64(number), 1_000_000)) }
    #expect(cache.rows(for: [RowQuery("SELECT ?", [.integer(1)])]) == nil)
    #expect(cache.rows(for: [RowQuery("SELECT ?", [.integer(5)])]) != nil)
  }

  @Test func `an acknowledged write is visible in a previously cached list`() throws {
    let http = TestClient()
    http.node.cachesRows = true
    let ada = http.register("Ada")
    func list() -> [String?] {
      http.get("/v1/questions").json["questions"]?.array?.map { $0["text"]?.string } ?? []
    }
    func ask(_ text: String) {
      let posted = http.post("/v1/questions", token: ada.token, #"{"text":"\#(text)"}"#)
      #expect(posted.status == 201)
      http.node.wallMilliseconds += 1
    }
    ask("Which was the first?")
    #expect(list() == ["Which was the first?"])
    let reads = http.node.calls.queries.count
    #expect(list() == ["Which was the first?"])
    #expect(http.node.calls.queries.count == reads)
    ask("Which is the second?")
    #expect(list() == ["Which is the second?", "Which was the first?"])
    #expect(http.node.calls.queries.count == reads + 1)
  }
}
