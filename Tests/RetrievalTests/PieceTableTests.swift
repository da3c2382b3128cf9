import Retrieval
import Testing

struct PieceTableTests {
  private static let names = ["play", "##ing", "##er", "a", "##a", "##in", "京"]

  /// Returns table bytes in which piece `n` has weight 100 + n and value n - 3 at indexes n and n +
  /// 128.
  private static func numbers(_ count: Int) -> [UInt8] {
    var numbers: [UInt8] = []
    for piece in 0..<count { numbers += [UInt8(100 + piece), 0] }
    for piece in 0..<count {
      var row = [UInt8](repeating: 0x88, count: 128)
      row[piece] = UInt8(piece + 5) * 17
      numbers += row
    }
    return numbers
  }

  private func table() throws -> PieceTable {
    let names = Self.names.map { $0 + "\n" }.joined()
    return try #require(PieceTable(embeddings: Self.numbers(7), vocabulary: Array(names.utf8)))
  }

  @Test(arguments: [
    ("Playing player", [0, 1, 0, 2]), ("a aa aaa", [3, 3, 4, 3, 4, 4]), ("playin", [0, 5]),
    ("playx a", [3]), ("ing", []), ("x京a", [3]), ("playPlayer", [0, 0, 2]), ("", []),
  ])
  func `words are split by longest match`(text: String, expected: [Int]) throws {
    #expect(try table().pieces(of: FoldedText(text)) == expected)
  }

  @Test func `a vector is the weighted sum, scaled to 127`() throws {
    let vector = try #require(try table().vector(of: FoldedText("player player 京")))
    var expected = [Int8](repeating: 0, count: PieceTable.dimensionCount)
    for index in [0, 128] {
      expected[index] = -127
      // 2 · 102 · -1, scaled by the largest magnitude, 2 · 100 · -3.
      expected[index + 2] = -43
    }
    #expect(vector == expected)
  }

  @Test func `a text without known pieces has no vector`() throws {
    #expect(try table().vector(of: FoldedText("ing !")) == nil)
  }

  @Test func `sums of very many pieces do not overflow`() throws {
    var numbers = Self.numbers(7)
    numbers[6] = 255
    numbers[7] = 255
    for index in 0..<128 { numbers[14 + 3 * 128 + index] = 0x0f }
    let names = Self.names.map { $0 + "\n" }.joined()
    let table = try #require(PieceTable(embeddings: numbers, vocabulary: Array(names.utf8)))
    let text = FoldedText(String(repeating: "a ", count: 10_000))
    #expect(table.pieces(of: text).count == PieceTable.pieceLimit)
    let vector = try #require(table.vector(of: text))
    #expect(vector[0..<128].allSatisfy { $0 == 111 })
    #expect(vector[128..<256].allSatisfy { $0 == -127 })
  }

  @Test func `a vocabulary that does not match the embeddings is rejected`() {
    let names = Array("a\nb\n".utf8)
    #expect(PieceTable(embeddings: Self.numbers(2), vocabulary: names) != nil)
    #expect(PieceTable(embeddings: Self.numbers(3), vocabulary: names) == nil)
    #expect(PieceTable(embeddings: Self.numbers(2), vocabulary: names.dropLast()) == nil)
    #expect(PieceTable(embeddings: [], vocabulary: []) == nil)
  }
}
