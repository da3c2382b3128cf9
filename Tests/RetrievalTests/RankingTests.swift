import Retrieval
import Testing

struct RankingTests {
  @Test func `the lexical score weighs twice the semantic score, and is used alone without it`() {
    #expect(Ranking.relevance(coverage: 600_000, cosine: 300_000) == 500_000)
    #expect(Ranking.relevance(coverage: 600_000, cosine: -5) == 400_000)
    #expect(Ranking.relevance(coverage: 600_000, cosine: nil) == 600_000)
    #expect(Ranking.relevance(coverage: 0, cosine: 900_000) == 300_000)
  }

  @Test func `scores increase with relevance and stay below one`() {
    let scores = stride(from: 0, through: 5_000_000, by: 10_000).map { Ranking.score(Int64($0)) }
    #expect(zip(scores, scores.dropFirst()).allSatisfy { $0 < $1 && $1 < Ranking.unit })
    #expect([0, 500_000, 1_000_000].map(Ranking.score) == [0, 500_000, 900_000])
  }
}
