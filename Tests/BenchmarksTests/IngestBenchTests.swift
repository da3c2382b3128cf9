import Benchmarks
import Database
import JSONText
import LoadKit
import ProgramKit
import ProgramTestKit
import Testing

struct IngestBenchTests {
  @Test(arguments: [(1, 1), (500, 50), (990, 99), (999, 100), (1_000, 100)])
  func `a percentile is the nearest rank`(permille: Int, value: UInt32) {
    #expect(Statistics.percentile(permille, of: Array(1...100 as ClosedRange<UInt32>)) == value)
    #expect(Statistics.percentile(permille, of: [UInt32]()) == nil)
  }

  @Test func `the SQLite baseline writes the rows that it counts`() throws {
    let directory = try TestDirectory()
    #expect(try SQLiteBaseline.rate(rows: 100, bytes: 300, groupSize: 16, in: directory.path) > 0)
    let connection = try SQLiteFile(path: directory.file("bench.db")).open(.writer)
    #expect(try connection.integer("SELECT count(*) FROM bundles") == 100)
  }

  @Test func `the median is the middle value, or the mean of the middle two`() {
    #expect(Statistics.median([]) == 0)
    #expect(Statistics.median([3]) == 3)
    #expect(Statistics.median([9, 1, 4]) == 4)
    #expect(Statistics.median([4, 1, 9, 2]) == 3)
  }

  @Test func `the accepted count is read from a batch's summary`() throws {
    let body =
      #"{"results":[{"index":0,"status":"accepted","operation":"x"}],"accepted":17,"refused":2}"#
    #expect(try IngestClient.accepted(in: Array(body.utf8)) == 17)
    for malformed in ["", "{}", #"{"results":[]}"#, #"{"accepted":}"#] {
      #expect(throws: (any Error).self) { try IngestClient.accepted(in: Array(malformed.utf8)) }
    }
  }

  @Test(arguments: ["node", "a) b (c", "(()"])
  func `CPU time is parsed whatever the command name contains`(name: String) {
    let text = "42 (\(name)) S 1 2 3 4 5 6 7 8 9 10 250 130 0 0 20 0 9 0 777 0 0"
    #expect(ProcessUsage.ticks(inStat: text) == 380)
    #expect(ProcessUsage.ticks(inStat: "42 (\(name)) S 1") == nil)
  }

  @Test func `a batch holds exactly the answers in its index range`() throws {
    let questions = (10..<20).map { "question-\($0)" }
    let workload = IngestWorkload(questions: questions, bytes: 256)
    for indices in [0..<1, 3..<7, 0..<10, 9..<10] {
      let batch = try JSONValue.parse(workload.batchBody(indices))
      let answers = try #require(batch["answers"]?.array)
      #expect(answers.map { $0["question"]?.string } == questions[indices].map { $0 })
      let contents = Set(answers.compactMap { $0["content"]?.string })
      #expect(contents.count == indices.count && contents.allSatisfy { Set($0).count > 24 })
    }
    let single = try JSONValue.parse(workload.singleBody())
    #expect(single["question"] == nil)
    let texts = ["content", "reasoning"].compactMap { single[$0]?.string?.utf8.count }
    #expect(texts.reduce(0, +) == 256)
  }
}
